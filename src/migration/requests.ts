/** The requests with which `convert` and `migrate-check --compare` try a path. */

export interface Request {
  readonly method: string;
  readonly target: string;
  readonly headers: Readonly<Record<string, string>>;
  /** An unusual spelling of a path. It counts only if it gets past a guard. */
  readonly guardOnly?: boolean;
}

/** Marks invented hosts, paths and values in logs. */
export const WORD = "haptic-check";
const MAX_EXAMPLES = 32;
const MAX_EXPANSIONS = 500;

/** A location, or a condition on the path. The groups are its operator and its operand. */
const SNIPPET_PATH = /(?:\blocation\s+|(\$)(?:request_|document_)?uri\s+!?)(=|\^~|~\*?|)\s*("[^"]*"|'[^']*'|[^\s{]+)/g;

/** Encodes the characters that a request's path cannot contain. */
export const encodePath = (path: string): string => path.toWellFormed().replaceAll(/[^!-~]+|[#?]/g, encodeURIComponent);

/** A name that the host of a rule matches, which may be a wildcard or absent. */
export function exampleHost(host: string): string {
  const name = host.replace("*", WORD);
  return /^[-.\w]+$/.test(name) ? name : `${WORD}.invalid`;
}

/** An origin that the first entry of a list of allowed origins matches. */
export const exampleOrigin = (allowed = ""): string =>
  /^https?:\/\/[!-~]+$/.test(allowed) ? allowed.replace("*", WORD) : `https://${WORD}.invalid`;

/** For an expression without groups. */
function exampleOf(pattern: string): string {
  const text = pattern
    .replaceAll(/(\\d|\[0-9\])([*+]|\{[\d,]+\})?/g, "1")
    .replaceAll("[.]", String.raw`\.`)
    .replaceAll(/(\\w|\[[^\]]*\])([*+]|\{[\d,]+\})?|(?<!\\)\.[*+]/g, "a")
    .replaceAll(/[\\^$()[\]{}|?*+]/g, "");
  return `/${text.replace(/^\//, "")}`;
}

/** Paths that are likely to match the expression: one for each alternative, up to a limit. */
export function examplePaths(pattern: string): string[] {
  const plain = pattern.replaceAll(/\(\?(:|P?<\w+>)/g, "(");
  const pending = [`(${plain})`];
  const paths = new Set<string>();
  for (let step = 0; step < MAX_EXPANSIONS && pending.length > 0 && paths.size < MAX_EXAMPLES; step++) {
    const text = pending.pop()!;
    const [, before, group, after] = /^(.*?)\(([^()]*)\)(.*)$/.exec(text) ?? [];
    if (group === undefined) paths.add(exampleOf(text));
    else {
      const choices = group.startsWith("?") ? [""] : group.split("|");
      pending.push(...choices.map((choice) => before + choice + after).reverse());
    }
  }
  return paths.size > 0 ? [...paths] : [exampleOf(plain)];
}

/** The paths that an NGINX snippet treats specially. */
export function snippetPaths(snippet: string): string[] {
  return [...snippet.matchAll(SNIPPET_PATH)].flatMap(([, isCondition, operator = "", word = ""]) => {
    const operand = /^["']/.test(word)
      ? word.replaceAll(/^.|["']$/g, "")
      : isCondition
        ? word.replace(/\)$/, "")
        : word;
    if (operator.startsWith("~")) return examplePaths(operand);
    return operand.startsWith("/") ? [operand] : [];
  });
}

/** Requests that change nothing in an application and need no credentials. */
export function requestsFor(path: string, origin: string): Request[] {
  const target = encodePath(path);
  const base = target.replace(/\/$/, "");
  const spellings = [`${base}.html`, `${base};a=1`, `${base}%2F${WORD}`, `/${target}`, target.toUpperCase()];
  return [
    { method: "GET", target, headers: {} },
    { method: "GET", target: `${base}/${WORD}`, headers: {} },
    { method: "HEAD", target, headers: { origin } },
    { method: "OPTIONS", target, headers: { origin, "access-control-request-method": "GET" } },
    ...(base === "" ? [] : spellings).map((each) => ({ method: "GET", target: each, headers: {}, guardOnly: true })),
  ];
}
