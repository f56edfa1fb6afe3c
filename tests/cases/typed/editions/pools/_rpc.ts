// For type checking only: the case replaces this file with the module.
export * from "../../../../scripts/rpc.ts";
