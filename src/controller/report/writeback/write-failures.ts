/**
 * Reports the failed writes of one writer as faults, and those that the user has to fix as Events on the object's
 * owner.
 */
import { ControllerError, KubeError } from "../../../common/errors.ts";
import type { EventSubject } from "../../../adapters/kube/index.ts";
import type { KubeObject } from "../../../engine/stores/types.ts";
import type { FaultReporter } from "../../faults/fault-reporter.ts";
import type { FaultScope } from "../../faults/fault-scope.ts";
import { OWNER_CONDITION, type OwnerConditions } from "./owner-conditions.ts";
import { asList, getPath } from "../../../common/json.ts";

/** One missing RBAC rule fails every object of a kind; a few examples are enough. */
const MAX_EXAMPLES = 20;
/** The API server rejected the request itself, as with RBAC, a quota, a webhook or validation. */
const PERSISTENT_STATUSES: ReadonlySet<number | undefined> = new Set([400, 403, 413, 422]);

const isPersistent = (error: Error): boolean =>
  error instanceof ControllerError || (error instanceof KubeError && PERSISTENT_STATUSES.has(error.status));

/** The object's controller, or else its first owner, apart from the configuration. */
function ownerOf(object: KubeObject | undefined): EventSubject | undefined {
  const owners = asList(object?.metadata["ownerReferences"]).filter(
    (each) => getPath(each, "kind") !== "HAProxyTemplateConfig",
  );
  const owner = owners.find((each) => getPath(each, "controller") === true) ?? owners[0];
  const [apiVersion, kind, name, uid] = ["apiVersion", "kind", "name", "uid"].map((field) => getPath(owner, field));
  if (typeof apiVersion !== "string" || typeof kind !== "string" || typeof name !== "string") return undefined;
  return {
    apiVersion,
    kind,
    name,
    namespace: object?.metadata.namespace ?? "",
    uid: typeof uid === "string" ? uid : "",
  };
}

export class WriteFailures {
  readonly #reporter: FaultReporter;
  readonly #term: FaultScope;
  readonly #conditions: OwnerConditions;
  readonly #source: string;
  readonly #reason: string;
  readonly #errors = new Map<string, string>();
  /** Keys that are reported on the configuration, for lack of another owner. */
  readonly #unowned = new Set<string>();

  constructor(reporter: FaultReporter, conditions: OwnerConditions, source: string, reason: string) {
    this.#reporter = reporter;
    this.#term = reporter.term;
    this.#conditions = conditions;
    this.#source = source;
    this.#reason = reason;
  }

  get size(): number {
    return this.#errors.size;
  }

  /** Without an error, resolves the key's failure. */
  set(key: string, error: Error | undefined, written?: KubeObject): void {
    const { faults, events } = this.#term;
    const reason = this.#reason;
    const source = `${this.#source}:${key}`;
    if (error === undefined) {
      this.#errors.delete(key);
      this.#unowned.delete(key);
      this.#conditions.resolve(source);
      events.state(source, []);
    } else {
      const owner = ownerOf(written);
      const message = `${key}: ${error.message}`;
      const type = written?.metadata.annotations?.[OWNER_CONDITION];
      // A single timeout or server error does not change a status.
      if (owner !== undefined && type !== undefined && (isPersistent(error) || this.#errors.has(key))) {
        this.#conditions.set(source, owner, { type, reason, message });
      }
      this.#errors.set(key, error.message);
      if (isPersistent(error) && owner === undefined && this.#unowned.size < MAX_EXAMPLES) this.#unowned.add(key);
      const object = owner ?? (this.#unowned.has(key) ? this.#reporter.configSubject : undefined);
      if (isPersistent(error) && object !== undefined) events.state(source, [{ object, reason, message }]);
    }
    const examples = this.#errors.entries().take(MAX_EXAMPLES);
    faults.state(this.#source, examples.map(([object, message]) => ({ object, reason, message })).toArray());
  }

  clear(): void {
    for (const key of this.#errors.keys()) {
      this.#term.events.state(`${this.#source}:${key}`, []);
      this.#conditions.resolve(`${this.#source}:${key}`);
    }
    this.#errors.clear();
    this.#unowned.clear();
    this.#term.faults.state(this.#source, []);
  }
}
