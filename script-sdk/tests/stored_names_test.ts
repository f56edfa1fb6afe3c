// deno-lint-ignore-file no-explicit-any
import { deepEqual } from "node:assert/strict";
import { z } from "@zod/zod";
import { resource } from "../mod.ts";
import { call } from "../testing.ts";

const labels = { costCentre: "a", on_call: "b" };
const TERRAFORM = { size_gb: 1, base_url: "u", values: [{ a_b: 2 }], labels };
const PULUMI = { sizeGb: 1, baseURL: "u", valuesValue: [{ aB: 2 }], labels };

async function migrate(
  disk: object,
  convert: (disk: any) => unknown,
): Promise<any> {
  const provider = resource(z.object({})).methods({
    create() {},
    migrateState: ({ attributes }) => ({
      attributes: { result: convert(attributes.disk) },
    }),
  });

  const params = { attributes: structuredClone({ disk }), fromVersion: 0 };
  const response: any = await call(provider, "migrateState", params);
  return response.attributes.result;
}

for (const [tool, stored] of Object.entries({ TERRAFORM, PULUMI })) {
  Deno.test(`a migration reads both spellings: ${tool}`, async () => {
    const camel = (disk: any) => [disk.sizeGb, disk.baseURL, disk.values[0].aB];
    deepEqual(await migrate(stored, camel), [1, "u", 2]);

    const snake = ({ size_gb, base_url }: any) => [size_gb, base_url];
    deepEqual(await migrate(stored, snake), [1, "u"]);
  });

  Deno.test(`a migration sees only the stored keys: ${tool}`, async () => {
    deepEqual(await migrate(stored, (disk) => disk), stored);
    deepEqual(await migrate(stored, (disk) => structuredClone(disk)), stored);

    const keys = await migrate(stored, (disk) => Object.keys(disk.labels));
    deepEqual(keys, Object.keys(labels));
  });

  Deno.test(`a migration can rename keys itself: ${tool}`, async () => {
    const migrated = await migrate(stored, (disk) => {
      disk.sizeGb ??= disk.size_gb;
      delete disk.size_gb;
      disk.labels.onCall = disk.labels.on_call;
      delete disk.labels.on_call;
      return disk;
    });

    deepEqual(migrated.sizeGb, 1);
    deepEqual(migrated.labels, { costCentre: "a", onCall: "b" });
  });
}
