/** `range a[*].b` is shorthand for a loop over `a` with a loop over each element's `b` inside it. */
import { SyntaxFault } from "./problems.ts";
import type { Expression, Statement } from "./tree.ts";

/** The parser represents `[*]` as an index with this name. */
export const WILDCARD = "[*]";

type Range = Statement & { kind: "range" };

export function expandWildcards(loop: Range): Range {
  const element: Expression = { kind: "name", name: "$element", at: loop.at };
  let outer: Expression | undefined;
  const replaceLast = (x: Expression): Expression => {
    if (x.kind === "index" && x.index.kind === "name" && x.index.name === WILDCARD) {
      outer = x.x;
      return element;
    }
    return x.kind === "index" || x.kind === "selector" ? { ...x, x: replaceLast(x.x) } : x;
  };
  const subject = replaceLast(loop.subject);
  if (outer === undefined) return loop;
  if (subject === element) return expandWildcards({ ...loop, subject: outer });
  if (loop.otherwise !== undefined) {
    throw new SyntaxFault(loop.at, "a range with [*] cannot have an else branch", "flatten the list with flat_map()");
  }
  const body = [{ ...loop, label: undefined, subject }];
  return expandWildcards({ ...loop, key: undefined, value: element, define: true, subject: outer, body });
}
