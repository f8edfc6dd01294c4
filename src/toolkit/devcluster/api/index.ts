/**
 * The embedded Kubernetes API: an in-process API server for `haptic dev` and fast tests. It works with kubectl,
 * Helm-like clients and informers. docs/development/tool-internals.md lists its features and where it is more lenient
 * than a cluster.
 */
import { once } from "node:events";
import type { AddressInfo, Socket } from "node:net";
import { Counters } from "./counters.ts";
import type { FaultHook } from "./http/faults.ts";
import { createApiServer } from "./http/server.ts";
import { Watches } from "./http/watch.ts";
import { ManifestsFolder, type ManifestTransform } from "./manifests.ts";
import type { ApiObject } from "../../../engine/schema/index.ts";
import { ObjectsApi } from "./objects-api.ts";
import { newState } from "./state.ts";
import type { Database } from "./storage/database.ts";

export type { ManifestTransform };
export type { ApiObject } from "../../../engine/schema/index.ts";
export type { ObjectsApi } from "./objects-api.ts";
export type { Counters } from "./counters.ts";

export interface EmbeddedApiOptions {
  /** Loopback address; default 127.0.0.1. */
  readonly host?: string;
  /** Default 0: a free port. */
  readonly port?: number;
  /** A folder of YAML files to apply and watch. */
  readonly manifests?: string;
  /** Milliseconds since 1970; default Date.now. */
  readonly now?: () => number;
  /** The source of generateName suffixes; default Math.random. */
  readonly random?: () => number;
  readonly log?: (text: string) => void;
  /** The number of changes kept per resource for resuming watches; default 10,000. */
  readonly history?: number;
}

export interface EmbeddedApi {
  /** `http://127.0.0.1:PORT`. */
  readonly url: string;
  /** A kubeconfig as YAML text. */
  readonly kubeconfig: string;
  readonly counters: Counters;
  /** What tests need to inject faults. */
  readonly internals: { readonly faultHook: FaultHook; readonly watches: Watches; readonly database: Database };
  /** Direct access to the objects, without HTTP. */
  readonly objects: ObjectsApi;
  /** Calls `listener` synchronously for each stored change. `resource` is the plural name. */
  onChange(listener: (resource: string, object: ApiObject, deleted: boolean) => void): void;
  /** The number of open watches. */
  readonly watches: number;
  /** Applies a folder of YAML files and watches it until the API is closed. Resolves after the first apply. */
  follow(folder: string, transform?: ManifestTransform): Promise<void>;
  /** Closes all connections and refuses new ones for `ms`. Stored objects are kept. */
  outage(ms: number): Promise<void>;
  /** Stops the server and closes all connections, including watches. */
  close(): Promise<void>;
}

const kubeconfigOf = (url: string): string => `apiVersion: v1
kind: Config
clusters: [{name: haptic-dev, cluster: {server: "${url}"}}]
users: [{name: haptic-dev, user: {}}]
contexts: [{name: haptic-dev, context: {cluster: haptic-dev, user: haptic-dev, namespace: default}}]
current-context: haptic-dev
`;

/** Starts the API, and resolves when it is ready. Rejects if the address is in use. */
export async function startEmbeddedApi(options: EmbeddedApiOptions = {}): Promise<EmbeddedApi> {
  const log = options.log ?? (() => undefined);
  const state = newState({
    now: options.now ?? Date.now,
    random: options.random ?? Math.random,
    history: options.history ?? 10_000,
  });
  const watches = new Watches();
  const faultHook: FaultHook = {};
  const counters = new Counters();
  const server = createApiServer({ state, watches, faultHook, counters, log });
  const sockets = new Set<Socket>();
  server.on("connection", (socket: Socket) => {
    sockets.add(socket);
    socket.once("close", () => sockets.delete(socket));
  });
  const host = options.host ?? "127.0.0.1";
  const listen = async (port: number): Promise<void> => {
    server.listen(port, host);
    await once(server, "listening");
  };
  const closeServer = async (): Promise<void> => {
    const closed = new Promise<void>((resolve) => server.close(() => resolve()));
    for (const socket of sockets) socket.destroy();
    await closed;
  };
  await listen(options.port ?? 0);
  const { port } = server.address() as AddressInfo;
  const url = `http://${host}:${port}`;
  const objects = new ObjectsApi(state, "haptic-dev");
  const folders: ManifestsFolder[] = [];
  let closed = false;
  const follow = async (path: string, transform?: ManifestTransform): Promise<void> => {
    // The caller may not know yet that the API is closed. A new file watcher would keep the process alive forever.
    if (closed) return;
    const folder = new ManifestsFolder(path, objects, log, transform);
    folders.push(folder);
    await folder.start();
  };
  if (options.manifests !== undefined) await follow(options.manifests);
  return {
    url,
    kubeconfig: kubeconfigOf(url),
    counters,
    internals: { faultHook, watches, database: state.database },
    objects,
    get watches() {
      return watches.size;
    },
    follow,
    onChange: (listener) =>
      state.database.listen((resource, change) => listener(resource.plural, change.after.object, change.deleted)),
    outage: async (ms) => {
      await closeServer();
      await new Promise((resolve) => setTimeout(resolve, ms));
      await listen(port);
    },
    close: async () => {
      closed = true;
      for (const folder of folders) folder.close();
      await closeServer();
    },
  };
}
