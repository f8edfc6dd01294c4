/**
 * Keeps the leader's quarantine in one Secret: the rejected objects, and the earlier revisions that are served in their
 * place. See docs/adr/0025-rejected-objects-fail-closed.md. The Secret also has the last good key sets and the state
 * of the watches, which a new leader needs at the same moment.
 */
import { promisify } from "node:util";
import { gunzip, gzip } from "node:zlib";
import { API_VERSION, CONFIG_KIND } from "../../engine/config/index.ts";
import { KubeError } from "../../common/errors.ts";
import { isRecord } from "../../common/json.ts";
import { summarizeRejection, usesAwsLc } from "../../adapters/haproxy/index.ts";
import type { KubeClient, ResourceTarget } from "../../adapters/kube/types.ts";
import { sha256 } from "../../engine/plan/index.ts";
import type { WatchRecord } from "../watch/watch-record.ts";
import type { QuarantineRecord } from "./records.ts";
import type { HttpBody } from "../../engine/render/index.ts";

/** The last good result of `http.KeySet` or `http.AddressList`. */
export interface StoredContent {
  readonly source: string;
  readonly url: string;
  readonly body: HttpBody;
}

export interface StoredQuarantine {
  /** Identifies the configuration that was validated (see `QuarantineStore.markOf`); "" when nothing is stored. */
  readonly validated: string;
  readonly records: readonly QuarantineRecord[];
  /** Absent if there are none. */
  readonly keySets?: readonly StoredContent[] | undefined;
  /** Absent if a release before 0.5.0 wrote the Secret. */
  readonly watches?: WatchRecord | undefined;
  /** The objects whose content the leader lacks, as `resource/namespace/name`. Absent if there are none. */
  readonly unreadable?: readonly string[] | undefined;
}

export interface StorePorts {
  readonly kube: KubeClient;
  readonly namespace: string;
  readonly configName: string;
  readonly version?: string;
  readonly haproxyVersion: string;
  readonly haproxyFeatures?: readonly string[] | undefined;
  readonly log: { warn(fields: object, message: string): void };
}

const FORMAT = 1;
const KEY = "quarantine.json.gz";
/** A Secret holds 1 MiB. */
const MAX_BYTES = 1_000_000;
/** The share of the key sets, before compression. */
const MAX_KEY_SET_BYTES = 500_000;
const NOTHING: StoredQuarantine = { validated: "", records: [] };

const unlessEmpty = <T>(items: readonly T[] | undefined): typeof items => (items?.length === 0 ? undefined : items);

const serialize = ({ validated, records, keySets, watches, unreadable }: StoredQuarantine): string =>
  JSON.stringify({
    format: FORMAT,
    validated,
    records,
    watches,
    keySets: unlessEmpty(keySets),
    unreadable: unlessEmpty(unreadable),
  });

/** Small items go first, so that a large one cannot displace the others. */
const sortBySize = <T>(items: readonly T[]): { item: T; size: number }[] =>
  items.map((item) => ({ item, size: Buffer.byteLength(JSON.stringify(item)) })).sort((a, b) => a.size - b.size);

function fittingKeySets(keySets: readonly StoredContent[]): StoredContent[] {
  const kept: StoredContent[] = [];
  let totalBytes = 0;
  for (const { item, size } of sortBySize(keySets)) {
    totalBytes += size;
    if (totalBytes <= MAX_KEY_SET_BYTES) kept.push(item);
  }
  return kept;
}

/** Earlier releases stored HAProxy's messages with the input that they quote. */
const maskRecord = (record: QuarantineRecord): QuarantineRecord =>
  record.reason === "HAProxyValidationFailed"
    ? { ...record, message: summarizeRejection(record.message).message }
    : record;

export const quarantineSecretName = (configName: string): string => `${configName.slice(0, 240)}-quarantine`;

export class QuarantineStore {
  readonly #ports: StorePorts;
  readonly #target: ResourceTarget;
  readonly #name: string;
  /** Digest of the content that was last read or written. */
  #storedDigest = "";

  constructor(ports: StorePorts) {
    this.#ports = ports;
    this.#target = { apiVersion: "v1", resource: "secrets", namespace: ports.namespace };
    this.#name = quarantineSecretName(ports.configName);
  }

  /**
   * Identifies a configuration together with the programs that validated it: an upgrade of either can break valid
   * objects.
   */
  markOf(configVersion: string): string {
    const { version = "", haproxyVersion, haproxyFeatures } = this.#ports;
    return sha256(`${version} ${haproxyVersion}${usesAwsLc(haproxyFeatures) ? "-aws-lc" : ""} ${configVersion}`);
  }

  /** A missing, forbidden or damaged Secret counts as empty. Rejects when the API server cannot be reached. */
  async read(signal: AbortSignal): Promise<StoredQuarantine> {
    this.#storedDigest = "";
    try {
      const { data } = await this.#ports.kube.get(this.#target, this.#name, signal);
      const packed = Buffer.from(isRecord(data) ? String(data[KEY]) : "", "base64");
      const text = (await promisify(gunzip)(packed)).toString();
      const stored = JSON.parse(text) as StoredQuarantine & { readonly format: unknown };
      if (stored.format !== FORMAT || !Array.isArray(stored.records)) throw new TypeError("unknown format");
      this.#storedDigest = sha256(text);
      return { ...stored, records: stored.records.map(maskRecord) };
    } catch (error) {
      signal.throwIfAborted();
      if (error instanceof KubeError && error.status === 404) return NOTHING;
      if (error instanceof KubeError && error.status !== 403) throw error;
      // Log no parser's message, because it can quote the Secret's content.
      const cause = error instanceof KubeError ? error.message : "its content is damaged or of a newer format";
      this.#ports.log.warn(
        { event: "quarantine.read_failed", secret: this.#name, cause },
        "Failed to read the stored quarantine; rejected objects lose their earlier revisions",
      );
      return NOTHING;
    }
  }

  /** Writes the Secret unless it is unchanged. Returns how many records and key sets did not fit. */
  async write(
    { validated, records, keySets = [], watches, unreadable }: StoredQuarantine,
    configUid: string,
    signal: AbortSignal,
  ): Promise<number> {
    const smallestFirst = sortBySize(records).map(({ item }) => item);
    const keptKeySets = fittingKeySets(keySets);
    // The size is known only after compression, so drop the largest quarter of the records until the rest fits.
    for (let keptCount = smallestFirst.length; ; keptCount = Math.floor(keptCount * 0.75)) {
      const text = serialize({
        validated,
        records: smallestFirst.slice(0, keptCount),
        keySets: keptKeySets,
        watches,
        unreadable,
      });
      if (sha256(text) !== this.#storedDigest) {
        const packed = await promisify(gzip)(text);
        if (packed.length > MAX_BYTES) {
          if (keptCount > 0) continue;
          throw new RangeError(`the state of the watches needs ${packed.length} bytes, more than a Secret holds`);
        }
        await this.#apply(packed, configUid, signal);
        this.#storedDigest = sha256(text);
      }
      return smallestFirst.length - keptCount + keySets.length - keptKeySets.length;
    }
  }

  async #apply(packed: Buffer, uid: string, signal: AbortSignal): Promise<void> {
    const { kube, namespace, configName } = this.#ports;
    const ownerReferences = [{ apiVersion: API_VERSION, kind: CONFIG_KIND, name: configName, uid }];
    const secret = {
      apiVersion: "v1",
      kind: "Secret",
      metadata: { name: this.#name, namespace, ownerReferences },
      type: "haproxy-haptic.org/quarantine",
      data: { [KEY]: packed.toString("base64") },
    };
    await kube.apply(this.#target, secret, { force: true, signal });
  }
}
