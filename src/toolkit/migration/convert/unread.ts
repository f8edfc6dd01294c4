/** Decides whether an annotation that no enabled library reads prevents a conversion. */
import { readCatalog } from "../../../engine/config/index.ts";
import type { UnreadAnnotation } from "./types.ts";

function enable(library: string): string {
  const values = readCatalog()
    .filter(({ name }) => library.split(" or ").includes(name))
    .map(({ valuesKey }) => `controller.templateLibraries.${valuesKey}.enabled`);
  return (
    `the library ${library} is not enabled. Set the Helm value ${values.join(" or ")}, ` +
    "as haptic migrate-check -o values does, or remove the annotation."
  );
}

/**
 * The old controller may enforce such an annotation, and the comparison cannot show that.
 * `isStrict` means that it was ingress-nginx, which ignored the annotations of other controllers.
 */
export function reasonsForUnread(unread: readonly UnreadAnnotation[], foreign: RegExp, isStrict: boolean): string[] {
  return unread.flatMap(({ key, library }) => {
    if (isStrict && library !== "nginx-ingress") return [];
    if (library !== undefined) return `${key}: ${enable(library)}`;
    if (!foreign.test(key)) return [];
    return `${key}: no enabled library reads it. Replace it with a haproxy-haptic.org/ annotation first.`;
  });
}
