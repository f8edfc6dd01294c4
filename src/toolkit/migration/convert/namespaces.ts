/** Reads and writes `allowedRoutes` and `allowedListeners`. */
import type { JsonMap } from "../../../engine/config/index.ts";

const NAME_LABEL = "kubernetes.io/metadata.name";
export const EVERY_NAMESPACE = { namespaces: { from: "All" } };

interface Namespaces {
  readonly from?: string;
  readonly selector?: {
    readonly matchLabels?: Readonly<Record<string, string>>;
    readonly matchExpressions?: readonly { key: string; operator: string; values?: string[] }[];
  };
}

/** The namespaces that a selector lists, or undefined if it selects by other labels. */
function namesIn({ selector }: Namespaces): string[] | undefined {
  const [only, other] = [
    ...Object.entries(selector?.matchLabels ?? {}).map(([key, value]) => ({ key, operator: "In", values: [value] })),
    ...(selector?.matchExpressions ?? []),
  ];
  return other === undefined && only?.key === NAME_LABEL && only.operator === "In" ? only.values : undefined;
}

export function selectsByLabel(allowed: JsonMap | undefined): boolean {
  const namespaces = (allowed?.["namespaces"] ?? {}) as Namespaces;
  return namespaces.from === "Selector" && namesIn(namespaces) === undefined;
}

/**
 * Lets `users` attach to an object in the namespace `own`. Returns `allowed` itself if they already may, or if labels
 * decide. `unset` is the field's default.
 */
export function allowNamespaces(
  allowed: JsonMap | undefined,
  unset: "Same" | "None",
  own: string,
  users: Iterable<string>,
): JsonMap | undefined {
  const namespaces = (allowed?.["namespaces"] ?? {}) as Namespaces;
  const { from = unset } = namespaces;
  if (from === "All" || selectsByLabel(allowed)) return allowed;
  const before = new Set({ Same: [own], Selector: namesIn(namespaces) }[from]);
  const after = new Set(users);
  if (after.isSubsetOf(before)) return allowed;
  const values = [...after.union(before)].sort();
  const selector = { matchExpressions: [{ key: NAME_LABEL, operator: "In", values }] };
  const isSame = values.every((each) => each === own);
  return { ...allowed, namespaces: isSame ? { from: "Same" } : { from: "Selector", selector } };
}

/** The comparison knows no labels of namespaces, so it takes a selector by labels to match. */
export function assumeLabelsMatch<T>(object: T): T {
  const replace = (key: string, value: JsonMap): JsonMap =>
    /^allowed(Routes|Listeners)$/.test(key) && selectsByLabel(value) ? { ...value, ...EVERY_NAMESPACE } : value;
  return JSON.parse(JSON.stringify(object, replace)) as T;
}
