/** Finds out whether objects are used from another namespace, without knowing their kinds. */
import { objectId } from "../../engine/stores/index.ts";
import type { AliasView, KubeObject } from "../../engine/stores/types.ts";

const references = new WeakMap<KubeObject, readonly string[]>();
const usersByReference = new WeakMap<AliasView, ReadonlyMap<string, readonly { readonly user: KubeObject }[]>>();

/** Each `name` counts as a reference. One to another namespace always states that namespace. */
function findReferences(value: unknown, ownNamespace: string | undefined): string[] {
  if (typeof value !== "object" || value === null) return [];
  const { name, namespace = ownNamespace } = value as Partial<KubeObject["metadata"]>;
  const nested = Object.values(value).flatMap((child) => findReferences(child, ownNamespace));
  return name === undefined ? nested : [`${namespace}/${name}`, ...nested];
}

function listUsers(view: AliasView, id: string): KubeObject[] {
  if (!usersByReference.has(view)) {
    const uses = view.list().flatMap((user) => {
      if (!references.has(user)) references.set(user, findReferences(user["spec"], user.metadata.namespace));
      return references.get(user)!.map((used) => ({ used, user }));
    });
    usersByReference.set(
      view,
      Map.groupBy(uses, ({ used }) => used),
    );
  }
  return (usersByReference.get(view)!.get(id) ?? []).map(({ user }) => user);
}

/** Whether an object of another namespace names one of `names`, directly or through objects of `namespace`. */
export function hasForeignUsers(views: readonly AliasView[], namespace: string, names: readonly unknown[]): boolean {
  const used = new Set(names.map((name) => `${namespace}/${String(name)}`));
  for (const id of used) {
    for (const user of views.flatMap((view) => listUsers(view, id))) {
      if (user.metadata.namespace !== namespace) return true;
      used.add(objectId(user));
    }
  }
  return false;
}
