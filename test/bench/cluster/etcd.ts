/**
 * Writes copies of routes 0 and 1 directly to the benchmark's etcd, which costs a fraction of a request to the API server. The API server
 * has stored the originals, so the copies have its defaults and managed fields. Replacements keep their length, and with it the
 * protobuf encoding.
 */
import { Pool } from "undici";
import { create, kubeconfig, readCached } from "./api.ts";
import { addressOf, certificateFor, gateway, nameOf, range, routeObjects, SIZE } from "./objects.ts";
import { options } from "./options.ts";
import { timeUntil } from "./timing.ts";

/** etcd's limit. */
const PUTS_PER_TRANSACTION = 128;
const pool = new Pool(`http://${new URL(kubeconfig.clusters[0].cluster.server).hostname}:2379`, { connections: 32 });

async function call(method: string, request: object) {
  const { statusCode, body } = await pool.request({
    method: "POST",
    path: `/v3/kv/${method}`,
    body: JSON.stringify(request),
  });
  if (statusCode !== 200) throw new Error(`etcd ${method}: ${await body.text()}`);
  return body.json();
}

/** The stored objects of routes 0 and 1, in the order of `routeObjects`. Their certificates differ in type. */
let originals;

async function createOriginals(id: number) {
  const created = await Promise.all(routeObjects(id).map(create));
  const { kvs } = await call("range", { key: btoa("/registry/"), range_end: btoa("/registry0"), keys_only: true });
  const entries = [];
  for (const { key } of kvs.filter(({ key }) => atob(key).includes(`/${nameOf(id)}`))) {
    entries.push({ key: atob(key), value: atob((await call("range", { key })).kvs[0].value) });
  }
  const { certificate } = certificateFor(id);
  const stored = (uid) => ({ uid, certificate, ...entries.find(({ value }) => value.includes(uid)) });
  return created.map(({ kind, metadata }) => ({ kind, ...stored(metadata.uid) }));
}

function copy(position: number, id: number, address = addressOf(id)) {
  const source = id % 2;
  const { key, value, uid, certificate } = originals[source][position];
  const changed = value
    .replace(certificate, () => certificateFor(id).certificate)
    .replaceAll(nameOf(source), nameOf(id))
    .replace(addressOf(source), address)
    .replace(uid, uid.slice(0, -6) + nameOf(id).slice(-6));
  return { key: btoa(key.replace(nameOf(source), nameOf(id))), value: btoa(changed) };
}

/** Must run before any proxy watches: the objects of a transaction share a resource version, at which a watch cannot resume. */
export async function fillCluster(): Promise<void> {
  if (options.gateway) await create(gateway);
  originals = [await createOriginals(0), await createOriginals(1)];
  for (const position of originals[0].keys()) {
    for (let first = 2; first < SIZE; first += PUTS_PER_TRANSACTION) {
      const ids = range(Math.min(PUTS_PER_TRANSACTION, SIZE - first), first);
      await call("txn", { success: ids.map((id) => ({ request_put: copy(position, id) })) });
    }
  }
  for (const object of routeObjects(SIZE - 1)) await timeUntil("the API server's cache", () => readCached(object));
}

/** Causes one watch event for the EndpointSlice of a route other than 0. */
export function storeEndpoint(id: number, address: string) {
  const position = originals[0].findIndex(({ kind }) => kind === "EndpointSlice");
  return call("put", copy(position, id, address));
}
