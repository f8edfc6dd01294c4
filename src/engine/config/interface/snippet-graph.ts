/** Follows the links between the snippets of a merged configuration, and finds the settings that they name. */
import { type Expression, globMatcher } from "../../templating/index.ts";
import { type Link, Outline, type SyntaxNode } from "./outline.ts";

type Snippets = Readonly<Record<string, { readonly template?: string }>>;

/** A whole snippet, or the code of one export. */
export interface Code {
  readonly snippet: string;
  readonly nodes: readonly SyntaxNode[];
  readonly links: readonly Link[];
}

const SETTINGS_VARIABLE = /^(s|[sS]ettings)$/;

export const linkKey = ({ snippet, member, isGlob }: Link): string => `${snippet} ${isGlob ? "*" : (member ?? "")}`;

const listTerms = (x: Expression): Expression[] =>
  x.kind === "binary" && x.op === "+" ? [...listTerms(x.left), x.right] : [x];

const holdsSettings = (x: SyntaxNode): boolean =>
  (x.kind === "name" || x.kind === "selector") && SETTINGS_VARIABLE.test(x.name);

/** Whether the code has a route's settings at hand, or the context `a` that holds them. */
export const seesSettings = ({ nodes }: Code): boolean =>
  nodes.some((node) => holdsSettings(node) || (node.kind === "name" && node.name === "a"));

/** The keys of `extraContext.a["b"]`, or undefined for another expression. */
function readPath(x: SyntaxNode): string[] | undefined {
  if (x.kind === "name") return x.name === "extraContext" ? [] : undefined;
  if (x.kind === "selector") return readPath(x.x)?.concat(x.name);
  if (x.kind === "index") return x.index.kind === "string" ? readPath(x.x)?.concat(x.index.text) : undefined;
  if (x.kind !== "call" || x.fn.kind !== "name" || !x.fn.name.startsWith("dig") || x.args.length === 0) {
    return undefined;
  }
  const keys = x.args.slice(x.fn.name === "dig" ? 1 : 2).map((key) => (key.kind === "string" ? key.text : "*"));
  return readPath(x.args[0]!)?.concat(keys);
}

/** The longest paths below `extraContext` that the code reads. */
export function findContextPaths({ nodes }: Code): string[] {
  const reads = nodes.filter((node) => readPath(node)?.length);
  const inner = new Set(reads.map((node) => (node.kind === "call" ? node.args[0] : "x" in node && node.x)));
  return reads.filter((node) => !inner.has(node as Expression)).map((node) => readPath(node)!.join("."));
}

/**
 * The route settings that the code names. A name with a hyphen counts wherever it is quoted, and a plain word only as a
 * key of the settings. A variable in `"rate-limit-" + name` stands for each of the code's strings.
 */
export function findRouteSettings({ nodes }: Code, settings: readonly string[]): string[] {
  const strings = [...new Set(nodes.flatMap((node) => (node.kind === "string" ? node.text : [])))];
  const spells = (text: string, [term, ...rest]: readonly Expression[]): boolean =>
    term === undefined
      ? text === ""
      : (term.kind === "string" ? [term.text] : strings).some(
          (part) => text.startsWith(part) && spells(text.slice(part.length), rest),
        );
  const named = new Set(strings.filter((text) => text.includes("-")));
  for (const node of nodes) {
    if (node.kind === "selector" && holdsSettings(node.x)) named.add(node.name);
    if (node.kind !== "index" || !holdsSettings(node.x)) continue;
    const terms = listTerms(node.index);
    if (terms.some(({ kind }) => kind === "string")) {
      for (const setting of settings) if (spells(setting, terms)) named.add(setting);
    }
  }
  return settings.filter((setting) => named.has(setting));
}

export class SnippetGraph {
  readonly #snippets: Snippets;
  readonly #outlines = new Map<string, Outline>();

  constructor(snippets: Snippets) {
    this.#snippets = snippets;
  }

  outline(text: string): Outline {
    if (!this.#outlines.has(text)) this.#outlines.set(text, new Outline(text));
    return this.#outlines.get(text)!;
  }

  /** Without `text`, it is that of the merged configuration. */
  code(snippet: string, member?: string, text: string = this.#snippets[snippet]?.template ?? ""): Code {
    const outline = this.outline(text);
    const nodes = member === undefined ? outline.nodes : outline.nodesOf(member);
    return { snippet, nodes, links: outline.linksOf(nodes) };
  }

  /** All code that these links lead to. With `follows`, it takes only those snippets, and no extension point. */
  reach(links: readonly Link[], follows?: (snippet: string) => boolean): Code[] {
    const found: Code[] = [];
    const seen = new Set<string>();
    const visit = (link: Link): void => {
      if (seen.has(linkKey(link))) return;
      seen.add(linkKey(link));
      if (link.isGlob === true) {
        const matches = follows === undefined ? globMatcher(link.snippet) : undefined;
        for (const snippet of Object.keys(this.#snippets)) if (matches?.(snippet)) visit({ snippet, offset: 0 });
      } else if (follows?.(link.snippet) !== false) {
        const code = this.code(link.snippet, link.member);
        found.push(code);
        code.links.forEach(visit);
      }
    };
    links.forEach(visit);
    return found;
  }
}
