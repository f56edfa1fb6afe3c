// Registers the resources in resources.json with the classes of the generated SDK.
import * as aws from "@pulumi/aws";
import * as pulumi from "@pulumi/pulumi";
import { readFileSync } from "fs";

type Resource = Record<string, pulumi.Output<string>>;
type Classes = Record<string, new (name: string, args: unknown) => Resource>;
type Entries = Record<string, { type: string; properties: unknown }>;

const resources: Record<string, Resource> = {};

/** Replaces each `${resource.property}` with that output. */
function resolve(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(resolve);
  if (typeof value === "object" && value !== null) {
    const entries = Object.entries(value);
    return Object.fromEntries(entries.map(([key, it]) => [key, resolve(it)]));
  }
  if (typeof value !== "string" || !value.includes("${")) return value;
  const parts = value.split(/\$\{(\w+\.\w+)\}/).map((part, index) => {
    const [resource, name] = part.split(".");
    return index % 2 === 0 ? part : resources[resource][name];
  });
  return pulumi.concat(...parts);
}

const entries: Entries = JSON.parse(readFileSync("resources.json", "utf8"));
const modules = aws as unknown as Record<string, Classes>;
for (const [name, { type, properties }] of Object.entries(entries)) {
  const [, module, className] = type.split(/\/\w+:|:/);
  const classes = module === "index" ? aws as unknown : modules[module];
  resources[name] = new (classes as Classes)[className](
    name,
    resolve(properties),
  );
}
