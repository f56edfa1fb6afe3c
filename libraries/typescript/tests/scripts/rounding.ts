// A data source that returns its props, without `exactIntegers`.
import { DatasourceProvider } from "../../mod.ts";

export default new DatasourceProvider<unknown, unknown>({
  read: (props) => props,
});
