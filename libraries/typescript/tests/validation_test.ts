// The schema library decides which values are valid.
import {
  deepEqual,
  doesNotMatch,
  equal,
  match,
  rejects,
} from "node:assert/strict";
import { toStandardJsonSchema } from "@valibot/to-json-schema";
import { z } from "@zod/zod";
import { type } from "arktype";
import * as v from "valibot";
import {
  FunctionProvider,
  type Provider,
  ResourceProvider,
  type Schema,
  ZodResourceProvider,
} from "../mod.ts";
import { call, OperationFailed } from "../testing.ts";

type Params = Record<string, unknown>;

const methods = { create: () => ({ id: "a" }) };

function define(schema: Schema): Provider {
  return new ZodResourceProvider(schema, methods);
}

/** Returns the paths of the issues that `validate` reports. */
async function validate(provider: Provider, params: Params): Promise<string[]> {
  const { issues } = await call(provider, "validate", params);
  return (issues as { path: string[] }[]).map(({ path }) => path.join("."));
}

/** Returns the paths of the issues in the plan of a create. */
async function plan(
  schema: Schema,
  nextProps: Params,
  ...unknown: string[]
): Promise<string[]> {
  const unknownPaths = unknown.map((path) => ["nextProps", ...path.split(".")]);

  try {
    await call(define(schema), "modifyPlan", {
      planType: "create",
      nextProps,
      unknownPaths,
    });
    return [];
  } catch (error) {
    if (!(error instanceof OperationFailed)) throw error;
    return error.diagnostics.map(({ propPath = [] }) =>
      propPath.slice(1).join(".")
    );
  }
}

const isName = (name: string): boolean => name !== "reserved";
const hasZone = (rule: { zone: string | null }): boolean => rule.zone === "a";

// Each library has a rule for `name` alone, and one that depends on `zone`.
const zodRule = z.object({
  name: z.string().refine(isName),
  zone: z.string().nullable(),
}).refine(hasZone, { path: ["name"] });
const valibotRule = v.pipe(
  v.object({
    name: v.pipe(v.string(), v.check(isName)),
    zone: v.nullable(v.string()),
  }),
  v.forward(v.check((rule) => hasZone(rule)), ["name"]),
);
const arkRule = type({
  name: type.string.narrow(isName),
  zone: "string | null",
})
  .narrow((rule, context) =>
    hasZone(rule) ||
    context.reject({ expected: "in a zone", relativePath: ["name"] })
  );

const NESTED: Record<string, Schema> = {
  zod: z.object({ rules: z.array(zodRule).optional() }),
  valibot: toStandardJsonSchema(v.object({ rules: v.array(valibotRule) })),
  arktype: type({ rules: arkRule.array() }),
};

for (const [library, schema] of Object.entries(NESTED)) {
  Deno.test(`${library} validates beside a nested unknown`, async () => {
    const props = (name: string): Params => ({ rules: [{ name, zone: null }] });

    deepEqual(await plan(schema, props("reserved"), "rules.0.zone"), [
      "rules.0.name",
    ]);
    deepEqual(await plan(schema, props("free"), "rules.0.zone"), []);
    deepEqual(await plan(schema, props("free")), ["rules.0.name"]);
  });
}

Deno.test("a rule of the whole object fails the plan", async () => {
  const schema = type({ zone: "string | null" }).narrow(hasZone);

  deepEqual(await plan(schema, { zone: "b" }), [""]);
  deepEqual(await plan(schema, { zone: "a" }), []);
  deepEqual(await plan(schema, { zone: null }, "zone"), []);
});

Deno.test("a field that throws hides no other issue", async () => {
  const schema = z.object({
    url: z.string().transform((url) => new URL(url)),
    size: z.number().min(1),
    note: z.string().exactOptional(),
  });
  const props = { url: "", size: 0 };

  deepEqual(await plan(schema, props), ["size"]);
  deepEqual((await call(define(schema), "validate", { props })).unchecked, [
    { path: ["url"], shallow: false },
    { path: [], shallow: true },
  ]);
});

Deno.test("a missing permission fails the call", async () => {
  const path = z.string().refine(() => {
    throw new Deno.errors.NotCapable("Requires read access");
  });

  await rejects(
    validate(define(z.object({ path })), { props: { path: "a" } }),
    /Requires read/,
  );
});

Deno.test("validates write-only props", async () => {
  const name = z.string().refine(isName);
  const provider = define(z.object({ name, writeOnly: z.object({ name }) }));
  const props = { name: "reserved" };
  const params = { props, currentProps: props };

  deepEqual(await validate(provider, { ...params, writeOnlyProps: props }), [
    "writeOnly.name",
  ]);
  deepEqual(
    await validate(provider, { ...params, writeOnlyProps: { name: "a" } }),
    [],
  );
});

Deno.test("validates search criteria and arguments", async () => {
  const name = z.string().regex(/^[a-z]+$/i);
  const resource = new ResourceProvider({ ...methods, list: () => [] }, {
    schema: { list: z.object({ name }) },
  });
  const functions = new FunctionProvider({
    join: (...names: string[]) => names.join(),
  }, {
    schema: {
      join: {
        parameters: [],
        variadic: { name: "names", schema: name },
        returns: true,
      },
    },
  });

  for (const [name, count] of [["A", 0], ["1", 1]] as const) {
    const criteria = { list: true, props: { name } };
    equal((await validate(resource, criteria)).length, count);

    const argument = { function: "join", position: 1, props: name };
    equal((await validate(functions, argument)).length, count);
  }
});

Deno.test("messages omit the value", async () => {
  const schemas: Schema[] = [
    v.object({
      key: v.pipe(v.string(), v.toLowerCase(), v.regex(/^k/), v.email()),
    }),
    type({ key: /^k/ }),
    type({ key: "'a' | 'b'" }),
    type({ key: "/^k/ & string.email & string > 20" }),
  ];

  for (const schema of schemas) {
    const response = await call(define(schema), "validate", {
      props: { key: "Canary" },
    });
    doesNotMatch(JSON.stringify(response), /canary|"issues":\[\]/i);
  }
});

Deno.test("explains why a union does not match", async () => {
  const site = z.union([z.string(), z.object({ index: z.string() })]);
  const provider = define(z.object({ site }));

  deepEqual(await validate(provider, { props: { site: { index: 7 } } }), [
    "site.index",
  ]);

  const response = await call(provider, "validate", { props: { site: 7 } });
  match(JSON.stringify(response), /expected string.*expected object/);
});

const Page = z.object({
  id: z.string().optional(),
  size: z.number().default(1),
  ttl: z.string().transform(Number).optional(),
  note: z.string().exactOptional(),
  owner: z.object({ id: z.string().optional(), team: z.string() }).optional(),
  tags: z.array(z.string()).optional(),
});
type Page = z.infer<typeof Page>;

const PAGE = {
  id: null,
  ttl: "5",
  owner: { id: null, team: "a" },
  tags: [null],
};

/** Returns the paths of the issues of a page with three unknown values. */
function planPage(schema: Schema): Promise<string[]> {
  return plan(schema, PAGE, "id", "owner.id", "tags.0");
}

Deno.test("a rule that reads known values runs in the plan", async () => {
  const rules: ((page: Page) => boolean)[] = [
    (page) => page.size === 1,
    (page) => page.ttl === 5,
    (page) => !("note" in page),
    (page) => page.owner?.team === "a",
  ];

  for (const rule of rules) {
    const inverse = (page: Page): boolean => !rule(page);
    const asyncInverse = (page: Page) => Promise.resolve(page).then(inverse);

    deepEqual(await planPage(Page.refine(rule)), []);
    deepEqual(await planPage(Page.refine(inverse)), [""]);
    deepEqual(await planPage(Page.refine(asyncInverse).transform(String)), [
      "",
    ]);
    deepEqual(await planPage(Page.readonly().refine(inverse)), [""]);
  }
});

Deno.test("a rule that touches an unknown value waits", async () => {
  const reads: ((page: Page) => unknown)[] = [
    (page) => typeof page.id,
    (page) => "id" in page,
    (page) => Object.hasOwn(page, "id"),
    (page) => Object.keys(page),
    (page) => ({ ...page }),
    (page) => JSON.stringify(page.owner),
    (page) => structuredClone(page),
    (page) => page.owner?.id,
    (page) => page.tags?.length,
    (page) => Promise.resolve().then(() => page.id).catch(() => {}),
    () => Promise.reject(new Error("The file does not exist yet")),
  ];

  for (const read of reads) {
    const schema = Page.superRefine(async (page, context) => {
      context.addIssue("Invalid");
      await read(page);
    });
    const withSecondRule = schema.refine(() => false, { path: ["size"] });

    deepEqual(await planPage(withSecondRule), ["size"], String(read));
  }
});

Deno.test("a rule never sees a value before its transform", async () => {
  const hasTeamB = (page: Page): boolean => page.owner?.team === "b";
  const setTeam = <T>(owner: T) => ({ ...owner, team: "b" });
  const setOwner = (page: Page): Page => ({ ...page, owner: { team: "b" } });
  const Owner = Page.shape.owner.unwrap();

  const schemas = [
    Page.transform(setOwner).refine(hasTeamB),
    Page.overwrite(setOwner).refine(hasTeamB),
    Page.check((context) => {
      context.value = { size: 1, owner: { team: "b" } };
    }).refine(hasTeamB),
    Page.extend({ owner: Owner.transform(setTeam) }).refine(hasTeamB),
    Page.extend({ owner: Owner.overwrite(setTeam) }).refine(hasTeamB),
    Page.refine(hasTeamB, { when: ({ value }) => !(value as Page).id }),
  ];

  for (const schema of schemas) deepEqual(await planPage(schema), []);
});

Deno.test("a nested rule reports its path and message", async () => {
  const item = Page.strict().refine((page) => page.size > 1, "Too small");
  const response = await call(
    define(z.object({ pages: item.array() })),
    "validate",
    {
      props: { pages: [{ id: null }] },
      unknownPaths: [["pages", 0, "id"]],
    },
  );

  const message =
    "Too small\n\nhint: `pages.0.id` is unknown until the apply. " +
    "A rule of the schema waits for the apply when it reads that prop";
  deepEqual(response.issues, [{ path: ["pages", "0"], message }]);
});

Deno.test("a rule waits for write-only props that the plan lacks", async () => {
  const writeOnly = z.object({ key: z.string() }).optional();
  const schema = Page.extend({ writeOnly }).refine((page) => page.writeOnly);

  deepEqual(await planPage(schema), []);
  deepEqual(
    await validate(define(schema), {
      props: PAGE,
      unknownPaths: [["id"], ["owner", "id"], ["tags"]],
    }),
    [""],
  );
});

Deno.test("an unknown write-only prop may be unset", async () => {
  const key = z.string().optional();
  const writeOnly = z.object({ key, user: key }).optional();
  const schema = z.object({ writeOnly }).refine((props) => !props.writeOnly);
  const check = (writeOnlyProps: Params): Promise<string[]> =>
    validate(define(schema), {
      writeOnlyProps,
      unknownPaths: [["writeOnly", "key"]],
    });

  deepEqual(await check({ key: null }), []);
  deepEqual(await check({ key: null, user: "a" }), [""]);
});

Deno.test("a rule runs in the selected branch of a union", async () => {
  const source = z.object({
    kind: z.literal("git"),
    ref: z.string(),
    url: z.string(),
  }).refine(({ ref }) => ref !== "", { path: ["ref"] });
  const other = z.object({ kind: z.literal("file") });
  const schema = z.object({
    from: z.discriminatedUnion("kind", [other, source]),
  });

  const planRef = (kind: string | null, ref: string, ...unknown: string[]) =>
    plan(schema, { from: { kind, ref, url: null } }, "from.url", ...unknown);

  deepEqual(await planRef("git", ""), ["from.ref"]);
  deepEqual(await planRef("git", "main"), []);
  deepEqual(await planRef(null, "", "from.kind"), []);
});
