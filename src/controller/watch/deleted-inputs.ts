/**
 * Lets a deleted policy that is still kept go on with the Secrets and ConfigMaps that were deleted with it. It gets
 * copies under other names, so that every other user loses them at once.
 */
import { isRecord } from "../../common/json.ts";
import { sameJson } from "../../engine/stores/index.ts";
import type { KubeObject, OverlayEntry, StoreSnapshot } from "../../engine/stores/types.ts";

/** A Secret that was deleted longer before its policy was a revocation, and stays one. */
const TOGETHER_MS = 60_000;
const INPUT_KINDS = ["Secret", "ConfigMap"];

interface DeletedInput {
  readonly alias: string;
  readonly id: string;
  readonly object: KubeObject;
  readonly deletedAt: number;
}

const nameOfCopy = ({ metadata }: KubeObject): string => `deleted-${metadata.uid}`;

/** Renames the references to the input. One may state its kind in `kind`, or in its field's name, as `secretRef` does. */
function redirect(value: unknown, input: KubeObject, name: string, field = ""): unknown {
  if (Array.isArray(value)) return value.map((item) => redirect(item, input, name, field));
  if (!isRecord(value)) return value;
  const kind = value["kind"] ?? INPUT_KINDS.find((each) => field.toLowerCase().includes(each.toLowerCase()));
  const isReference = /Refs?$/.test(field) && (kind === undefined || kind === input.kind);
  if (isReference && value["name"] === input.metadata.name) return { ...value, name };
  return Object.fromEntries(Object.entries(value).map(([key, child]) => [key, redirect(child, input, name, key)]));
}

const isUsedBy = (policy: KubeObject, input: KubeObject): boolean =>
  policy.metadata.namespace === input.metadata.namespace &&
  !sameJson(redirect(policy["spec"], input, ""), policy["spec"]);

/** Only those whose content has been read. */
function listDeleted(previous: StoreSnapshot, watched: StoreSnapshot, deletedAt: number): DeletedInput[] {
  const views = previous.aliases().map((alias) => previous.alias(alias)!);
  return views
    .filter(({ apiVersion }) => apiVersion === "v1")
    .flatMap((view) => {
      const deletions = watched.alias(view.alias)?.changesSince(view) ?? [];
      return deletions.flatMap(({ alias, id, after }) => {
        const stored = after === undefined ? view.get(id) : undefined;
        const object = stored && view.loader ? view.loader.peek(stored) : stored;
        return object !== undefined && INPUT_KINDS.includes(object.kind) ? [{ alias, id, object, deletedAt }] : [];
      });
    });
}

export class DeletedInputs {
  readonly #now: () => number;
  #inputs: readonly DeletedInput[] = [];

  constructor(now: () => number) {
    this.#now = now;
  }

  /** Remembers the deleted objects that a policy names, and forgets those that were recreated or are not needed. The policies are those of `previous`. */
  follow(
    previous: StoreSnapshot,
    watched: StoreSnapshot,
    kept: readonly KubeObject[],
    listLive: () => readonly KubeObject[],
  ): void {
    const now = this.#now();
    const inputs = [...this.#inputs, ...listDeleted(previous, watched, now)];
    const live = inputs.length === 0 ? [] : listLive();
    this.#inputs = inputs.filter(({ alias, id, object, deletedAt }) => {
      const users = now - deletedAt < TOGETHER_MS ? [...kept, ...live] : kept;
      return watched.alias(alias)?.get(id) === undefined && users.some((policy) => isUsedBy(policy, object));
    });
  }

  /** The copies that a deleted policy needs, and its `spec` with their names. */
  restoreFor(policy: KubeObject): { readonly spec: unknown; readonly copies: readonly OverlayEntry[] } {
    const inputs = this.#inputs.filter(({ object }) => isUsedBy(policy, object));
    const copies = inputs.map(({ alias, object }) => {
      const metadata = { ...object.metadata, name: nameOfCopy(object) };
      return { alias, id: `${metadata.namespace}/${metadata.name}`, object: { ...object, metadata }, stored: true };
    });
    return {
      spec: inputs.reduce((spec, { object }) => redirect(spec, object, nameOfCopy(object)), policy["spec"]),
      copies,
    };
  }
}
