/** Reads and writes the published objects. Every update of the HAProxyCfg is conditional on its resourceVersion. */
import { mapConcurrently } from "../../common/concurrency.ts";
import type { HAProxyCfg, HAProxyCfgStatus } from "../../engine/config/index.ts";
import { KubeError, PublishError } from "../../common/errors.ts";
import type { KubeClient, ResourceTarget } from "../kube/types.ts";
import type { KubeObject } from "../../engine/stores/types.ts";
import type { Bundle } from "./bundles.ts";
import { storedContent } from "./content.ts";
import { bodyOf, SECRET_TYPES } from "./file-body.ts";
import {
  API_VERSION,
  CFG_LABEL,
  cfgName,
  CONFIG_LABEL,
  FILE_RESOURCES,
  labelValue,
  FILES_ANNOTATION,
  PLAN_ANNOTATION,
  SET_ANNOTATION,
  TYPE_LABEL,
} from "./names.ts";
import { type FileStatus, statusKeyOf, type ReportedFile } from "./file-status.ts";
import { type FileObject, type PublishedSet, referencesOf } from "./published-set.ts";

/** The metadata of one published file's object. */
export interface Held {
  readonly target: ResourceTarget;
  readonly kind: string;
  readonly name: string;
  readonly uid: string;
  /** The object is unmodified since its creation, and is owned by the current HAProxyCfg. */
  readonly intact: boolean;
  readonly version: string;
  /** The file's path, checksum and status. Undefined for a Secret, which has no status. */
  reported: Reported | undefined;
}

export interface Reported extends ReportedFile {
  /** The comparison key of the status, from `statusKeyOf`. */
  readonly key: string;
}

/** The published objects, as last read or written. */
export interface Found {
  /** The HAProxyCfg, with `spec.content` emptied. */
  cfg: HAProxyCfg | undefined;
  /** By `resource/name`. */
  readonly files: Map<string, Held>;
}

export interface Owner {
  readonly name: string;
  readonly uid: string;
}

/** Maximum number of concurrent API requests during a publication. */
const CONCURRENCY = 2;
/** All annotations of an object may have 256 KiB, and haproxy.cfg needs most of the object. */
const MAX_FILES_ANNOTATION = 65_536;

const isStatus = (error: unknown, status: number): boolean => error instanceof KubeError && error.status === status;
const keyOf = (resource: string, name: string): string => `${resource}/${name}`;

function withoutContent(object: KubeObject): HAProxyCfg {
  const cfg = object as HAProxyCfg;
  return { ...cfg, spec: { ...cfg.spec, content: "" } };
}

const reportedOf = (file: ReportedFile): Reported => ({ ...file, key: statusKeyOf(file) });

const WITHHELD = {
  content:
    "# haproxy.cfg contains a private key. It is published as a Secret: see status.auxiliaryFiles.generalFiles.\n",
  compressed: false,
};

interface Reference {
  readonly uid?: string;
}
const ownersOf = (object: KubeObject): readonly Reference[] =>
  (object.metadata["ownerReferences"] as readonly Reference[] | undefined) ?? [];

export class PublishedObjects {
  readonly #client: KubeClient;
  readonly #namespace: string;
  readonly #target: ResourceTarget;
  readonly name: string;
  readonly #configName: string;

  constructor(client: KubeClient, namespace: string, configName: string) {
    this.#client = client;
    this.#namespace = namespace;
    this.#configName = configName;
    this.#target = { apiVersion: API_VERSION, resource: "haproxycfgs", namespace };
    this.name = cfgName(configName);
  }

  /** Reads the published objects. A file is not fetched again if `before` has it at the same resourceVersion. */
  async find(signal: AbortSignal, before?: Found): Promise<Found> {
    const cfg = await this.#client.get(this.#target, this.name, signal).then(withoutContent, (error: unknown) => {
      if (isStatus(error, 404)) return undefined;
      throw error;
    });
    const files = new Map<string, Held>();
    for (const { apiVersion, kind, resource } of FILE_RESOURCES) {
      const target: ResourceTarget = { apiVersion, resource, namespace: this.#namespace };
      const labelSelector = `${CFG_LABEL}=${labelValue(this.name)}`;
      const { items } = await this.#client.list(target, { labelSelector, metadataOnly: true }, signal);
      for (const object of items) {
        const { name, uid = "", generation = 1, resourceVersion: version = "" } = object.metadata;
        const isOurs = cfg !== undefined && ownersOf(object).some((owner) => owner.uid === cfg.metadata.uid);
        const known = before?.files.get(keyOf(resource, name));
        const reported = known?.uid === uid && known.version === version ? known.reported : undefined;
        files.set(keyOf(resource, name), {
          target,
          kind,
          name,
          uid,
          intact: isOurs && generation === 1,
          version,
          reported,
        });
      }
    }
    const unread = [...files].filter(([, { kind, reported }]) => kind !== "Secret" && reported === undefined);
    await mapConcurrently(unread, CONCURRENCY, async ([key, held]) => {
      signal.throwIfAborted();
      const object = await this.#client.get(held.target, held.name, signal).catch((error: unknown) => {
        if (isStatus(error, 404)) return undefined;
        throw error;
      });
      if (object === undefined) return void files.delete(key);
      const { path, checksum } = object["spec"] as { path: string; checksum: string };
      held.reported = reportedOf({ path, checksum, status: object["status"] as FileStatus | undefined });
    });
    return { cfg, files };
  }

  /** Returns the id of the published plan; "" if there is none, or its objects are incomplete or were modified. */
  planOf({ cfg, files }: Found, owner: Owner): string {
    const annotations = cfg?.metadata.annotations ?? {};
    const { auxiliaryFiles: lists, observedGeneration } = cfg?.status ?? {};
    if (cfg === undefined || !ownersOf(cfg).some(({ uid }) => uid === owner.uid)) return "";
    if (observedGeneration !== cfg.metadata.generation || lists?.setID !== annotations[SET_ANNOTATION]) return "";
    const named = [lists?.mapFiles, lists?.generalFiles, lists?.crtListFiles, lists?.sslCertificates, lists?.sslCaFiles]
      .flatMap((list) => list ?? [])
      .map(({ kind, name }) => keyOf(`${kind.toLowerCase()}s`, name));
    const whole = named.length === files.size && named.every((key) => files.get(key)?.intact === true);
    return whole ? (annotations[PLAN_ANNOTATION] ?? "") : "";
  }

  /** Whether the HAProxyCfg holds this set's haproxy.cfg and names its files. */
  holds({ cfg }: Found, set: PublishedSet, owner: Owner): boolean {
    return (
      cfg !== undefined &&
      ownersOf(cfg).some(({ uid }) => uid === owner.uid) &&
      cfg.spec.checksum === set.checksum &&
      cfg.spec.path === set.cfg.path &&
      cfg.metadata.annotations?.[SET_ANNOTATION] === set.setId &&
      (cfg.status === undefined || cfg.status.observedGeneration === cfg.metadata.generation)
    );
  }

  async writeCfg(found: Found, set: PublishedSet, owner: Owner, threshold: number, signal: AbortSignal): Promise<void> {
    const { content, compressed } = set.cfg.secret ? WITHHELD : await storedContent(set.cfg, threshold);
    signal.throwIfAborted();
    // The status lists the files too, but a leader may stop before it has written that.
    const files = JSON.stringify(referencesOf(set, this.#namespace));
    const object: KubeObject = {
      apiVersion: API_VERSION,
      kind: "HAProxyCfg",
      metadata: {
        ...this.#identity(found),
        labels: { [CONFIG_LABEL]: labelValue(this.#configName) },
        annotations: {
          [SET_ANNOTATION]: set.setId,
          [PLAN_ANNOTATION]: set.planId,
          ...(files.length <= MAX_FILES_ANNOTATION && { [FILES_ANNOTATION]: files }),
        },
        ownerReferences: [
          {
            apiVersion: API_VERSION,
            kind: "HAProxyTemplateConfig",
            name: owner.name,
            uid: owner.uid,
            controller: true,
          },
        ],
      },
      spec: { path: set.cfg.path, content, checksum: set.checksum, compressed },
    };
    found.cfg = withoutContent(await this.#client.apply(this.#target, object, { force: true, signal }));
  }

  async writeStatus(found: Found, status: HAProxyCfgStatus, signal: AbortSignal): Promise<void> {
    const object: KubeObject = { apiVersion: API_VERSION, kind: "HAProxyCfg", metadata: this.#identity(found), status };
    found.cfg = withoutContent(
      await this.#client.apply(this.#target, object, { subresource: "status", force: true, signal }),
    );
  }

  /** Writes the given file statuses, and returns their number. */
  async writeFileStatuses(
    found: Found,
    lacking: ReadonlyMap<string, FileStatus>,
    signal: AbortSignal,
  ): Promise<number> {
    await mapConcurrently([...lacking], CONCURRENCY, async ([key, status]) => {
      signal.throwIfAborted();
      const held = found.files.get(key);
      if (held?.reported === undefined) return;
      const { target, kind, name, uid, reported } = held;
      const metadata = { name, namespace: this.#namespace, ...(uid !== "" && { uid }) };
      const object: KubeObject = { apiVersion: API_VERSION, kind, metadata, status };
      const written = await this.#client.apply(target, object, { subresource: "status", force: true, signal });
      const version = written.metadata.resourceVersion ?? "";
      found.files.set(key, { ...held, version, reported: reportedOf({ ...reported, status }) });
    });
    return lacking.size;
  }

  /** Creates missing file objects and replaces modified ones. Returns their number. */
  async createFiles(
    found: Found,
    set: PublishedSet,
    threshold: number,
    pause: () => Promise<void>,
    signal: AbortSignal,
  ): Promise<number> {
    const missing = set.files.filter(
      ({ carrier, name }) => found.files.get(keyOf(carrier.resource, name))?.intact !== true,
    );
    await mapConcurrently(missing, CONCURRENCY, async (file) => {
      await pause();
      signal.throwIfAborted();
      await this.#createFile(found, file, threshold, signal);
    });
    return missing.length;
  }

  /** Deletes the objects that are not part of the set, and returns their number. */
  async prune(found: Found, set: PublishedSet, signal: AbortSignal): Promise<number> {
    const wanted = new Set(set.files.map(({ carrier, name }) => keyOf(carrier.resource, name)));
    const orphans = [...found.files].filter(([key]) => !wanted.has(key));
    await mapConcurrently(orphans, CONCURRENCY, async ([key, held]) => {
      signal.throwIfAborted();
      await this.#remove(held, signal);
      found.files.delete(key);
    });
    return orphans.length;
  }

  async #createFile(found: Found, file: FileObject | Bundle, threshold: number, signal: AbortSignal): Promise<void> {
    const { carrier, name, checksum } = file;
    const { apiVersion, kind, resource } = carrier;
    const target: ResourceTarget = { apiVersion, resource, namespace: this.#namespace };
    const key = keyOf(resource, name);
    const changed = found.files.get(key);
    if (changed !== undefined) await this.#remove(changed, signal);
    found.files.delete(key);
    const { cfg } = found;
    const metadata = {
      name,
      namespace: this.#namespace,
      labels: {
        [CFG_LABEL]: labelValue(this.name),
        ...(kind === "Secret" && { [TYPE_LABEL]: SECRET_TYPES[carrier.list] }),
      },
      ownerReferences: [
        {
          apiVersion: API_VERSION,
          kind: "HAProxyCfg",
          name: this.name,
          uid: cfg?.metadata.uid ?? "",
          controller: true,
        },
      ],
    };
    const object = { apiVersion, kind, ...(await bodyOf(file, metadata, threshold)) } as KubeObject;
    const made = await this.#client.create(target, object, { signal }).catch((error: unknown) => {
      if (!isStatus(error, 409)) throw error;
      const what = `${kind} ${this.#namespace}/${name}`;
      throw new PublishError("Conflict", `${what} already exists`, `delete it if nobody else needs it`, error);
    });
    const { uid = "", resourceVersion: version = "" } = made.metadata;
    const reported =
      kind === "Secret" || "members" in file ? undefined : reportedOf({ path: file.path, checksum, status: undefined });
    found.files.set(key, { target, kind, name, uid, intact: true, version, reported });
  }

  async #remove({ target, name, uid }: Held, signal: AbortSignal): Promise<void> {
    await this.#client.delete(target, name, { ...(uid !== "" && { uid }), signal }).catch((error: unknown) => {
      // The object is already deleted (404), or was replaced by one with another UID (409).
      if (!isStatus(error, 404) && !isStatus(error, 409)) throw error;
    });
  }

  #identity({ cfg }: Found): KubeObject["metadata"] {
    const version = cfg?.metadata.resourceVersion;
    return {
      name: this.name,
      namespace: this.#namespace,
      ...(version !== undefined && { resourceVersion: version }),
    };
  }
}
