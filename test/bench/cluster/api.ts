/** A minimal client of the benchmark's API server, independent of the client under test. */
import { readFileSync } from "node:fs";
import { Pool } from "undici";
import { parse } from "yaml";

const { cluster } = parse(readFileSync(process.env.KUBECONFIG, "utf8")).clusters[0];
const pool = new Pool(cluster.server, { allowH2: false, connect: { ca: atob(cluster["certificate-authority-data"]) } });

function collectionPath({ apiVersion, kind, metadata }) {
  const plural = `${kind.toLowerCase().replace(/s$/, "se").replace(/ry$/, "rie")}s`;
  const scope = metadata.namespace ? `/namespaces/${metadata.namespace}` : "";
  return `/${apiVersion === "v1" ? "api" : "apis"}/${apiVersion}${scope}/${plural}`;
}

async function open(method, path, object) {
  const headers = { authorization: "Bearer admin-token", "content-type": "application/json" };
  const { statusCode, body } = await pool.request({ method, path, headers, body: JSON.stringify(object) });
  if (statusCode >= 300) throw new Error(`${method} ${path}: ${await body.text()}`);
  return body;
}

const send = async (...request) => (await open(...request)).json();
const objectPath = (object) => `${collectionPath(object)}/${object.metadata.name}`;

export const create = (object) => send("POST", collectionPath(object), object);
export const read = (object) => send("GET", objectPath(object));
export const dryRun = (object) => send("POST", `${collectionPath(object)}?dryRun=All`, object);
export const replace = (object, subresource = "") => send("PUT", objectPath(object) + subresource, object);
export const remove = (object) => send("DELETE", objectPath(object));
/** A stream with one line for each later change of the object's collection. */
export const watchAfter = (object) =>
  open("GET", `${collectionPath(object)}?watch=1&resourceVersion=${object.metadata.resourceVersion}`);

export async function createAll(objects) {
  const queue = objects.values();
  const drain = async () => {
    for (const object of queue) await create(object);
  };
  await Promise.all(Array.from({ length: 32 }, drain));
}
