// A search of a collection starts again while other calls change that collection.
import { equal, ok, rejects } from "node:assert/strict";
import type { Json } from "../rest.ts";
import { fakeApi } from "./fake_api.ts";
import { reply, thing } from "./rest_support.ts";

const PAGE_SIZE = 4;
const PAGED = { paging: { style: "page", items: "data" } };
const UNIQUE = { unique: ["name"] };

/** Serves 20 things. `onPage` can change them before a page is sent. */
function collection(
  onPage: (page: number, items: Json[]) => void,
  describe = (items: Json[], _: Json[]): Json => ({ total: items.length }),
) {
  const items = Array.from({ length: 20 }, (_, id) => ({ id, name: `n${id}` }));

  return fakeApi(({ method, path, text }) => {
    if (method === "POST") return { id: 99, ...JSON.parse(text) };

    const page = Number(path.split("page=")[1]);
    if (!page) return { id: 99, name: "a" };

    onPage(page, items);
    const data = items.slice((page - 1) * PAGE_SIZE, page * PAGE_SIZE);
    return reply(200, { data, ...describe(items, data) });
  });
}

/** Deletes the first item during each of the first four listings. */
function deleteRepeatedly(page: number, items: Json[]): void {
  if (page === 2 && items.length > 16) items.shift();
}

function countListings({ requests }: Json): number {
  return requests.filter(({ path }: Json) => path.endsWith("page=1")).length;
}

Deno.test("a create waits for deletes in its collection", async () => {
  await using server = collection(deleteRepeatedly);
  equal((await thing(server, UNIQUE, PAGED).create()).id, "99");
  equal(countListings(server), 5);
});

Deno.test("a read waits for deletes in its collection", async () => {
  await using server = collection(deleteRepeatedly);
  const resource = thing(server, { read: "collection" }, PAGED);
  equal((await resource.read("99")).exists, false);
});

Deno.test("a later create does not hide a moved item", async () => {
  await using server = collection((page, items) => {
    if (page === 2 && items[0].id === 0) items.shift();
    if (page === 4 && items.length < 20) items.push({ id: 20, name: "new" });
  });

  // The delete moves this item to the first page.
  const create = thing(server, UNIQUE, PAGED).create({ name: "n4" });
  await rejects(create, /already has the object "4"/);
});

Deno.test("a steady total that no listing reaches fails", async () => {
  await using server = collection(() => {}, () => ({ total: 21 }));
  await rejects(thing(server, UNIQUE, PAGED).create(), /20 of 21 items/);

  equal(countListings(server), 3);
  ok(server.requests.every(({ method }) => method === "GET"));
});

Deno.test("counts of a page or of the rest end a search", async () => {
  const rest = (items: Json[], [first]: Json[]) =>
    first ? items.length - first.id : 0;
  const pageSize = (_: Json[], page: Json[]) => page.length;

  for (const [count, listings] of [[pageSize, 1], [rest, 2]] as const) {
    await using server = collection(
      (_, items) => items.length = 18,
      (items, page) => ({ count: count(items, page) }),
    );
    await thing(server, UNIQUE, PAGED).create();
    equal(countListings(server), listings);
  }
});
