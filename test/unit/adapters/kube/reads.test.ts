import { gzipSync } from "node:zlib";
import { firstValueFrom, takeWhile, toArray } from "rxjs";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { createKubeClient, directConnection, listIfCheaper } from "../../../../src/adapters/kube/index.ts";
import { type Exchange, scriptedServer } from "./scripted-server.ts";

const target = { apiVersion: "v1", resource: "things" };
const thing = (name: string) => ({ apiVersion: "v1", kind: "Thing", metadata: { name } });
const page = (items: object[], next = "") => ({ items, metadata: { resourceVersion: "1", continue: next } });
const throttle = (exchange: Exchange) => exchange.json(429, {}, { "retry-after": "0.001" });
const open: { close(): Promise<void> }[] = [];
test.after(async () => {
  for (const each of open) await each.close();
});

async function setUp(script: (exchange: Exchange, index: number) => void) {
  const server = await scriptedServer(script);
  const client = createKubeClient(directConnection({ server: server.url }));
  open.push(client, server);
  return { client, server, sent: (parameter: string) => server.seen.map(({ url }) => url.searchParams.get(parameter)) };
}

test("a list page that gets 429 is retried with the same continue token, at most ten times", async () => {
  const { client, sent } = await setUp((exchange, index) =>
    index === 0 || index === 2
      ? exchange.json(200, page([thing(`t${index}`)], index === 0 ? "next" : ""))
      : throttle(exchange),
  );
  assert.is((await client.list(target)).items.length, 2);
  assert.equal(sent("continue"), [null, "next", "next"]);
  assert.is(await client.list(target).catch((error) => error.status), 429);
  assert.is(sent("continue").length, 3 + 11);
});

test("the Kubernetes client requests gzip for list responses and decompresses them", async () => {
  const { client } = await setUp(({ headers, response }) =>
    response
      .writeHead(200, { "content-encoding": headers["accept-encoding"] })
      .end(gzipSync(JSON.stringify(page([thing("a")])))),
  );
  assert.equal((await client.list(target)).items, [thing("a")]);
});

test("a list is retried without an optional field selector that the server rejects, and reports no error", async () => {
  const { client, sent } = await setUp((exchange, index) => exchange.json(index === 0 ? 400 : 200, page([])));
  const stream = client.listWatch(target, { fieldSelector: "a=b", fieldSelectorOptional: true });
  const signals = await firstValueFrom(
    stream.pipe(
      takeWhile(({ type }) => type !== "SYNCED"),
      toArray(),
    ),
  );
  assert.not.ok(signals.some(({ type }) => type === "FAULT"));
  assert.equal(sent("fieldSelector"), ["a=b", null]);
});

test("many objects are read with a single LIST, but a few are not", async () => {
  const all = Array.from({ length: 100 }, (_, index) => thing(`t${index}`));
  const { client } = await setUp((exchange) => exchange.json(200, page(all)));
  const read = (wanted) => listIfCheaper(client, { target, labelSelector: "", size: 100 }, wanted, () => {});
  assert.is((await read(all.slice(0, 2))).size, 0);
  assert.equal([...(await read([...all.slice(1), thing("gone")])).values()], all.slice(1));
  assert.equal(client.counters.requests, { list: 1 });
});

test("API discovery treats a 404 as an API group version without resources, but a 503 as an error", async () => {
  const { client } = await setUp((exchange, index) => exchange.json(index === 0 ? 404 : 503, {}));
  assert.equal(await client.resources("example.com/v1"), []);
  assert.is(await client.resources("example.com/v1").catch((error) => error.status), 503);
});

test.run();
