// Resolves the import for type checking. steps.sh replaces this file with a copy of the module.
export { serve } from "../../../../scripts/rpc.ts";
