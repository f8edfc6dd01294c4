/** Keeps the last good answer of each source of each list in a Secret of its own, for the next leader. */
import { hash } from "node:crypto";
import { promisify } from "node:util";
import { zstdCompress, zstdDecompress } from "node:zlib";
import { NO_LIST } from "../../adapters/httpcontent/index.ts";
import { ignoreNotFound } from "../../adapters/kube/index.ts";
import type { ResourceTarget } from "../../adapters/kube/types.ts";
import { CFG_LABEL } from "../../adapters/publish/index.ts";
import { API_VERSION, CONFIG_KIND } from "../../engine/config/index.ts";
import type { Answer } from "../../engine/render/index.ts";
import type { KubeObject } from "../../engine/stores/types.ts";
import type { StorePorts } from "../isolation/quarantine-store.ts";
import type { ListState } from "./address-lists.ts";
import { answerKey, type HttpSources } from "./sources.ts";
import { forgetOlderDownload, mentionsAddressList, restoreContent } from "./stored-content.ts";

/** The JSON in `META_KEY`. The list itself is apart, because it compresses better without escapes. */
interface Meta extends Omit<Answer, "body"> {
  readonly format: number;
  /** Absent for `http.AddressList`, which client lists used in 0.8.0. */
  readonly listId?: string | undefined;
  readonly digest: string;
  readonly fetchedAt: number;
  readonly answeredAt: number;
}

type StoredAnswer = Answer & Pick<Meta, "listId" | "answeredAt">;

const FORMAT = 1;
const META_KEY = "source.json";
const LIST_KEY = "addresses.zst";
/** Watches leave out objects with `CFG_LABEL`, so a write causes no render. */
const LABEL_VALUE = "address-lists";
const HOUR_MS = 3_600_000;

/** An unchanged list is written again each hour, and when its source fails, so that the next leader knows its age. */
export function revisionOf({ content, answeredAt = 0, error }: ListState): string {
  const age = error === undefined ? Math.floor(answeredAt / HOUR_MS) : answeredAt;
  return `${content?.body.digest} ${content?.isOnlySource} ${age}`;
}

/** The stored answers are those that the pods enforce, so they replace this replica's. */
function adoptAnswers(sources: HttpSources, stored: readonly StoredAnswer[]): void {
  for (const { source, body, answeredAt } of stored) {
    forgetOlderDownload(sources, source, body);
    const key = answerKey(source, body);
    if (answeredAt > (sources.answeredAt.get(key) ?? 0)) sources.answeredAt.set(key, answeredAt);
  }
  const byList = Map.groupBy(stored, ({ listId = NO_LIST }) => listId);
  const isNotStored = (own: Answer): boolean => stored.every(({ source }) => source !== own.source);
  for (const { lists } of sources.stores) {
    const own = lists.answers.entries().map(([id, answers]) => [id, answers.filter(isNotStored)] as const);
    lists.adopt(new Map([...own, ...byList]));
  }
}

export class AddressListStore {
  readonly #ports: StorePorts;
  readonly #target: ResourceTarget;
  /** The revision in each Secret, by its name. */
  readonly #stored = new Map<string, string>();

  constructor(ports: StorePorts) {
    this.#ports = ports;
    this.#target = { apiVersion: "v1", resource: "secrets", namespace: ports.namespace };
  }

  /** Asks the API server only if the configuration has lists. Rejects when it cannot be reached. */
  async restore(sources: HttpSources, spec: object | undefined, signal: AbortSignal): Promise<void> {
    if (spec === undefined || !/http\.(Address|Client)List/.test(JSON.stringify(spec))) return;
    const answers = await this.read(signal);
    adoptAnswers(sources, answers);
    if (mentionsAddressList(spec)) restoreContent(sources, answers);
  }

  /** Rejects when the API server cannot be reached. */
  async read(signal: AbortSignal): Promise<StoredAnswer[]> {
    const labelSelector = `${CFG_LABEL}=${LABEL_VALUE}`;
    const { items } = await this.#ports.kube.list(this.#target, { labelSelector }, signal);
    this.#stored.clear();
    const answers: StoredAnswer[] = [];
    for (const secret of items.filter(({ metadata }) => metadata.name === this.#nameOf(metadata.name))) {
      const { name } = secret.metadata;
      this.#stored.set(name, "");
      try {
        answers.push(await decode(secret));
      } catch {
        this.#ports.log.warn(
          { event: "address_list.read_failed", secret: name },
          "A stored address list is damaged or of a newer format; it waits for its source",
        );
      }
    }
    return answers;
  }

  /** Writes the lists that have changed, and deletes the Secrets of those that are gone. */
  async write(lists: readonly ListState[], configUid: string, signal: AbortSignal): Promise<void> {
    const { kube, namespace, configName } = this.#ports;
    const digestOf = ({ listId, content, source }: ListState): string =>
      listId === undefined ? source : hash("sha256", `${listId} ${content?.source}`);
    const byName = new Map(lists.map((list) => [this.#nameOf(digestOf(list)), list]));
    for (const [name, list] of byName) {
      if (list.content === undefined || this.#stored.get(name) === revisionOf(list)) continue;
      const ownerReferences = [{ apiVersion: API_VERSION, kind: CONFIG_KIND, name: configName, uid: configUid }];
      const secret = {
        apiVersion: "v1",
        kind: "Secret",
        metadata: { name, namespace, labels: { [CFG_LABEL]: LABEL_VALUE }, ownerReferences },
        type: "haproxy-haptic.org/address-list",
        data: await encode({ ...list.content, listId: list.listId, answeredAt: list.answeredAt ?? 0 }),
      };
      await kube.apply(this.#target, secret, { force: true, signal });
      this.#stored.set(name, revisionOf(list));
    }
    for (const name of this.#stored.keys().filter((each) => !byName.has(each))) {
      await ignoreNotFound(kube.delete(this.#target, name, { signal }));
      this.#stored.delete(name);
    }
  }

  /** Takes a source's digest, or a name that ends with a part of it. */
  #nameOf(source: string): string {
    return `${this.#ports.configName.slice(0, 200)}-address-list-${source.slice(-12)}`;
  }
}

async function encode({ body, ...fields }: StoredAnswer): Promise<Record<string, string>> {
  const meta: Meta = { format: FORMAT, ...fields, digest: body.digest, fetchedAt: body.fetchedAt ?? 0 };
  const packed = await promisify(zstdCompress)(body.data);
  return { [META_KEY]: Buffer.from(JSON.stringify(meta)).toString("base64"), [LIST_KEY]: packed.toString("base64") };
}

async function decode(secret: KubeObject): Promise<StoredAnswer> {
  const read = (key: string): Buffer => Buffer.from((secret["data"] as Record<string, string>)[key]!, "base64");
  const { format, digest, fetchedAt, ...fields } = JSON.parse(read(META_KEY).toString()) as Meta;
  const data = (await promisify(zstdDecompress)(read(LIST_KEY))).toString();
  if (format !== FORMAT || hash("sha256", data) !== digest) throw new TypeError("unknown format");
  return { ...fields, body: { digest, data, fetchedAt } };
}
