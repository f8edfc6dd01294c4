/** A minimal client of the benchmark's API server, independent of the client under test. */
import { readFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { Pool } from "undici";
import { parse } from "yaml";

export const kubeconfig = parse(readFileSync(process.env.KUBECONFIG, "utf8"));
const { cluster } = kubeconfig.clusters[0];
const pool = new Pool(cluster.server, { allowH2: false, connect: { ca: atob(cluster["certificate-authority-data"]) } });

function collectionPath({ apiVersion, kind, metadata }) {
  const plural = `${kind.toLowerCase().replace(/s$/, "se").replace(/ry$/, "rie")}s`;
  const scope = metadata.namespace ? `/namespaces/${metadata.namespace}` : "";
  return `/${apiVersion === "v1" ? "api" : "apis"}/${apiVersion}${scope}/${plural}`;
}

async function open(method, path, object) {
  const type = method === "PATCH" ? "application/merge-patch+json" : "application/json";
  const headers = { authorization: "Bearer admin-token", "content-type": type };
  const { statusCode, body } = await pool.request({
    method,
    path,
    headers,
    body: JSON.stringify(object),
    bodyTimeout: 0,
  });
  if (statusCode >= 300) throw new Error(`${method} ${path}: ${await body.text()}`);
  return body;
}

const send = async (...request) => (await open(...request)).json();
const objectPath = (object) => `${collectionPath(object)}/${object.metadata.name}`;

export const create = (object) => send("POST", collectionPath(object), object);
export const read = (object) => send("GET", objectPath(object));
export const dryRun = (object) => send("POST", `${collectionPath(object)}?dryRun=All`, object);
export const replace = (object, subresource = "") => send("PUT", objectPath(object) + subresource, object);
export const patch = (object, changes, subresource = "") => send("PATCH", objectPath(object) + subresource, changes);
export const remove = (object) => send("DELETE", objectPath(object));

export const createToken = async (account) =>
  (await send("POST", `${objectPath(account)}/token`, { spec: { expirationSeconds: 86_400 } })).status.token;

/** The writes to objects of this API group, by the API server's metrics. */
export async function countWrites(group: string): Promise<number> {
  const series = (await (await open("GET", "/metrics")).text()).match(/^apiserver_request_total\{.*/gm);
  return series
    .filter((line) => line.includes(`group="${group}"`) && /verb="(APPLY|POST|PUT|PATCH|DELETE)"/.test(line))
    .reduce((total, line) => total + Number(line.split(" ").at(-1)), 0);
}

/** The object as the API server's watch cache has it, or undefined. */
export const readCached = async (object) =>
  (await send("GET", `${collectionPath(object)}?resourceVersion=0&fieldSelector=metadata.name=${object.metadata.name}`))
    .items[0];

/** Calls `onChange` for each later change in the object's collection, or of the object alone. Returns a function that stops. */
export async function watch(object, onChange, { alone = false } = {}) {
  const collection = `${collectionPath(object)}?${alone ? `fieldSelector=metadata.name=${object.metadata.name}` : ""}`;
  let version = (await send("GET", `${collection}&limit=1`)).metadata.resourceVersion;
  let body;
  let isStopped = false;
  const connect = async () => {
    body = await open("GET", `${collection}&watch=1&resourceVersion=${version}`);
    createInterface({ input: body })
      .on("line", (line) => {
        const { type, object: changed } = JSON.parse(line);
        if (type === "ERROR") throw new Error(`watch of ${object.kind}: ${changed.message}`);
        version = changed.metadata.resourceVersion;
        onChange(changed);
      })
      .on("error", () => {})
      // The API server ends a watch that falls behind.
      .on("close", () => isStopped || connect());
  };
  await connect();
  return () => {
    isStopped = true;
    body.on("error", () => {}).destroy();
  };
}

/** Runs `task` for all items, 32 at a time. */
export async function forAll(items, task) {
  const queue = items.values();
  const drain = async () => {
    for (const item of queue) await task(item);
  };
  await Promise.all(Array.from({ length: 32 }, drain));
}
