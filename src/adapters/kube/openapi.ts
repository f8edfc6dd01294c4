/**
 * Fetches the server's OpenAPI v3 documents, one per group version. A document is cached by its URL, which contains a
 * content hash and comes from the `/openapi/v3` index. The ClusterRole `system:discovery` lets every authenticated
 * client read them.
 */
import { messageOf } from "../../common/errors.ts";
import { isRecord } from "../../common/json.ts";
import type { KubeTransport } from "./http/transport.ts";
import type { OpenApiResult } from "./types.ts";

const INDEX = "/openapi/v3";
/** A short timeout, because the documents are optional. */
const LIMIT_MS = 5_000;

interface IndexBody {
  readonly paths?: Readonly<Record<string, { readonly serverRelativeURL?: unknown }>>;
}

interface Held {
  readonly address: string;
  readonly document: unknown;
}

const KIND = "x-kubernetes-group-version-kind";

/** Removes four fifths of a document in place: the descriptions, and all of each operation except its kind. */
function compact(document: unknown): unknown {
  const { paths, components } = (isRecord(document) ? document : {}) as Record<string, unknown>;
  for (const item of Object.values(isRecord(paths) ? paths : {}).filter(isRecord)) {
    for (const [method, operation] of Object.entries(item)) {
      (item as Record<string, unknown>)[method] = isRecord(operation) ? { [KIND]: operation[KIND] } : undefined;
    }
  }
  const pending = [components];
  while (pending.length > 0) {
    const node = pending.pop();
    if (typeof node !== "object" || node === null) continue;
    // A field that is named "description" has a schema here, not a string.
    if ("description" in node && typeof node.description === "string") node.description = undefined;
    for (const child of Object.values(node)) pending.push(child);
  }
  return document;
}

export class OpenApiReader {
  readonly #transport: KubeTransport;
  readonly #counted: () => void;
  readonly #isCompact: boolean;
  /** The documents of the last `read`, by group version. */
  #held: ReadonlyMap<string, Held> = new Map();

  constructor(transport: KubeTransport, counted: () => void, isCompact = false) {
    this.#transport = transport;
    this.#counted = counted;
    this.#isCompact = isCompact;
  }

  /** Rejects only if aborted. If a request fails or the index omits a version, the earlier document is used. */
  async read(apiVersions: readonly string[], signal?: AbortSignal): Promise<ReadonlyMap<string, OpenApiResult>> {
    const before = this.#held;
    const held = new Map<string, Held>();
    const results = new Map<string, OpenApiResult>();
    let paths: IndexBody["paths"];
    let fault = "";
    try {
      paths = ((await this.#json(INDEX, signal)) as IndexBody | null)?.paths ?? {};
    } catch (error) {
      signal?.throwIfAborted();
      fault = messageOf(error);
    }
    const resolveVersion = async (apiVersion: string): Promise<void> => {
      const old = before.get(apiVersion);
      const key = apiVersion.includes("/") ? `apis/${apiVersion}` : `api/${apiVersion}`;
      const listed = paths !== undefined && Object.hasOwn(paths, key) ? paths[key]?.serverRelativeURL : undefined;
      const address = listed ?? old?.address;
      // Accept only paths on this server.
      if (typeof address !== "string" || !/^\/(?!\/)/.test(address)) {
        results.set(apiVersion, { missing: fault === "" ? `${INDEX} lists no ${key}` : fault });
        return;
      }
      let found = old?.address === address ? old : undefined;
      if (found === undefined) {
        try {
          const document = await this.#json(address, signal);
          found = { address, document: this.#isCompact ? compact(document) : document };
        } catch (error) {
          if (signal?.aborted === true) return;
          fault = messageOf(error);
          found = old;
        }
      }
      if (found === undefined) return void results.set(apiVersion, { missing: fault });
      held.set(apiVersion, found);
      results.set(apiVersion, { document: found.document });
    };
    await Promise.all([...new Set(apiVersions)].map(resolveVersion));
    signal?.throwIfAborted();
    this.#held = held;
    return results;
  }

  async #json(address: string, signal: AbortSignal | undefined): Promise<unknown> {
    this.#counted();
    const [path = "", search] = address.split("?");
    const query = Object.fromEntries(new URLSearchParams(search));
    const request = { method: "GET", path, query, signal, what: `read ${path}`, limitMs: LIMIT_MS } as const;
    return (await this.#transport.json(request)).body;
  }
}
