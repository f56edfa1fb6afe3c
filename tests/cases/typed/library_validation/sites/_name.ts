import { z } from "npm:zod@4";

/** The exported JSON Schema lacks the flag and the refinement. */
export const Name = z.string()
  .regex(/^[a-z][\w-.]*$/i, "must start with a letter")
  .refine((name) => name !== "admin", "is reserved");
