/**
 * The record of passed validation tests, which all replicas read and write: a Secret with the digests of the last
 * inputs that passed. It only saves work, so no failure to read or write it is a fault.
 * See docs/adr/0011-run-validation-tests-in-a-child-process.md.
 */
import { createActor, toPromise } from "xstate";
import { retryMachine } from "../../../machines/retry.ts";
import { ignoreNotFound } from "../../adapters/kube/index.ts";
import type { ResourceTarget } from "../../adapters/kube/types.ts";
import { CFG_LABEL } from "../../adapters/publish/index.ts";
import { KubeError, messageOf } from "../../common/errors.ts";
import { isRecord } from "../../common/json.ts";
import { API_VERSION, CONFIG_KIND } from "../../engine/config/index.ts";
import type { KubeObject } from "../../engine/stores/types.ts";
import type { ControllerPorts } from "../ports.ts";

type Ports = Pick<ControllerPorts, "kube" | "namespace" | "configName" | "log">;

const TYPE = "haproxy-haptic.org/passed-tests";
/** One SHA-256 digest on each line, the newest first. */
const KEY = "digests";
/** Enough for the old and new images and configurations of a few upgrades. */
const MAX_DIGESTS = 16;
/** A longer wait would cost more than the tests do. */
const READ_LIMIT_MS = 3_000;
const WRITE_ATTEMPTS = 3;

function parseDigests(secret: KubeObject | undefined): string[] {
  if (secret?.["type"] !== TYPE || !isRecord(secret["data"])) return [];
  const text = Buffer.from(String(secret["data"][KEY]), "base64").toString();
  return text.split("\n").filter((line) => /^[0-9a-f]{64}$/.test(line));
}

export class PassedTests {
  readonly #ports: Ports;
  readonly #target: ResourceTarget;
  readonly #name: string;

  constructor(ports: Ports) {
    this.#ports = ports;
    this.#target = { apiVersion: "v1", resource: "secrets", namespace: ports.namespace };
    this.#name = `${ports.configName.slice(0, 240)}-passed-tests`;
  }

  /** A record that cannot be read counts as empty. Never rejects. */
  async read(signal: AbortSignal): Promise<readonly string[]> {
    try {
      return parseDigests(await this.#get(AbortSignal.any([signal, AbortSignal.timeout(READ_LIMIT_MS)])));
    } catch (error) {
      this.#logFailure(error);
      return [];
    }
  }

  /** Never rejects. */
  async add(digest: string): Promise<void> {
    const attempt = async (): Promise<boolean> => {
      try {
        await this.#write(digest);
        return true;
      } catch (error) {
        this.#logFailure(error);
        const wasOtherReplicaFirst = error instanceof KubeError && error.status === 409;
        return !wasOtherReplicaFirst;
      }
    };
    const input = { attempt, mayRetry: (attempts: number) => attempts < WRITE_ATTEMPTS, delayMs: 0 };
    await toPromise(createActor(retryMachine, { input }).start());
  }

  #get(signal?: AbortSignal): Promise<KubeObject | undefined> {
    return ignoreNotFound(this.#ports.kube.get(this.#target, this.#name, signal));
  }

  /** Uses only the verbs that the quarantine's Secret needs too: get, create and patch. */
  async #write(digest: string): Promise<void> {
    const { kube, namespace, configName } = this.#ports;
    const stored = await this.#get();
    if (stored !== undefined && stored["type"] !== TYPE) throw new TypeError("a Secret of another type has this name");
    const digests = parseDigests(stored);
    if (digests.includes(digest)) return;
    const data = { [KEY]: Buffer.from([digest, ...digests].slice(0, MAX_DIGESTS).join("\n")).toString("base64") };
    const configs = { apiVersion: API_VERSION, resource: "haproxytemplateconfigs", namespace };
    const { uid = "" } = (await kube.get(configs, configName)).metadata;
    const metadata = {
      name: this.#name,
      // Watches leave out objects with this label, so a write causes no render. The value names no HAProxyCfg, so
      // the publisher does not take the Secret for one of its files.
      labels: { [CFG_LABEL]: "passed-tests" },
      ownerReferences: [{ apiVersion: API_VERSION, kind: CONFIG_KIND, name: configName, uid }],
    };
    if (stored === undefined) {
      await kube.create(this.#target, { apiVersion: "v1", kind: "Secret", metadata, type: TYPE, data });
    } else {
      const { resourceVersion } = stored.metadata;
      await kube.mergePatch(this.#target, this.#name, { metadata: { ...metadata, resourceVersion }, data });
    }
  }

  #logFailure(error: unknown): void {
    this.#ports.log.debug(
      { event: "validation.record_failed", secret: this.#name, cause: messageOf(error) },
      "Failed to read or write the list of passed tests",
    );
  }
}
