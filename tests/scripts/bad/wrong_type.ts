// Diagnostics must be an array.
import { serve } from "../rpc.ts";

await serve({ create: () => ({ id: "42", diagnostics: 1 }) });
