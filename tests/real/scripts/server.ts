// The simulated API of the property test: one JSON file per object, rewritten
// by the behaviours that the generator combines for each schema.

// deno-lint-ignore no-explicit-any
type Value = any;
type Behaviour = (value: Value) => Value;

export const keep: Behaviour = (value) => value;
export const lowerCase: Behaviour = (text) => text.toLowerCase();
export const utc: Behaviour = (text) => new Date(text).toISOString();
export const qualify: Behaviour = (name) => name.replace(/\.?$/, ".");
export const reformat: Behaviour = (text) =>
  JSON.stringify(Object.fromEntries(Object.entries(JSON.parse(text)).sort()));

export const optional = (inner: Behaviour): Behaviour => (value) =>
  value == null ? value : inner(value);

export const fill = (fallback: Value, inner: Behaviour): Behaviour => (value) =>
  value == null ? fallback : inner(value);

export const dropEmpty = (inner: Behaviour): Behaviour => (value) =>
  Object.keys(value ?? {}).length > 0 ? inner(value) : undefined;

export const array = (item: Behaviour): Behaviour => (items) => items.map(item);

export const reversed = (item: Behaviour): Behaviour => (items) =>
  items.map(item).reverse();

export const tuple = (...items: Behaviour[]): Behaviour => (values) =>
  items.map((item, index) => item(values[index]));

export const record = (item: Behaviour): Behaviour => (entries) =>
  Object.fromEntries(
    Object.keys(entries).map((key) => [key, item(entries[key])]),
  );

export const object =
  (fields: Record<string, Behaviour>): Behaviour => (value) =>
    Object.fromEntries(
      Object.keys(fields).map((key) => [key, fields[key](value[key])]),
    );

export const extraField = (inner: Behaviour): Behaviour => (value) => ({
  ...inner(value),
  etag: "undeclared",
});

export const byType =
  (scalar: Behaviour, other: Behaviour): Behaviour => (value) =>
    typeof value === "object" ? other(value) : scalar(value);

export const byKind =
  (first: Behaviour, second: Behaviour): Behaviour => (value) =>
    value.kind === "first" ? first(value) : second(value);

/** Resource methods that pass the API's responses on unchanged. */
export function methods(directory: string, behaviour: Behaviour) {
  const file = (id: string) => `${directory}/${id}.json`;
  const load = (id: string) => JSON.parse(Deno.readTextFileSync(file(id)));
  const state = (id: string) => ({ serial: id, revision: load(id).revision });
  const save = (id: string, given: Value, revision: number) => {
    const { label, note, writeOnly } = given;
    const props = { ...behaviour(given), label, note };
    Deno.writeTextFileSync(
      file(id),
      JSON.stringify({ id, props, revision, ...writeOnly }),
    );
    return state(id);
  };
  return {
    async create(props: Value, context: Value) {
      const id = crypto.randomUUID();
      const created = save(id, props, 1);
      if (props.note !== "fail") return { id, state: created };
      // Resources with write-only props fail in one way, the rest in the other.
      if (props.writeOnly) {
        await context.reportId(id);
        throw new Error("Not ready");
      }
      return {
        id,
        diagnostics: [{ severity: "error", summary: "Not ready", detail: "" }],
      };
    },
    read: (id: string) => ({ props: load(id).props, state: state(id) }),
    update: (id: string, props: Value) =>
      save(id, props, load(id).revision + 1),
    delete: (id: string) => Deno.removeSync(file(id)),
  };
}
