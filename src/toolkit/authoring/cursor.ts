/** A position in a file, and the names that can be written there. */
import type { Loaded } from "../input/loading.ts";
import { describeBinding, type Entry, GLOBALS, listMethods } from "./entries.ts";
import { findRegions, readVerbatim, type Region, scanKeys, toTemplateOffset } from "./regions.ts";
import { CHAIN, type Context, findShape } from "./shapes.ts";
import { analyze, listExports, type Site, type Template, Templates } from "./templates.ts";
import { nestingOf, type Token } from "./tokens.ts";
import type { SourceFile } from "./types.ts";

export interface Cursor extends Context {
  readonly file: SourceFile;
  readonly offset: number;
  /** Both are undefined outside templates. */
  readonly region: Region | undefined;
  readonly site: Site | undefined;
}

/** The word at a site, and its alternatives. */
export interface Word {
  readonly from: number;
  readonly to: number;
  /** The keyword before a string that names a snippet. */
  readonly keyword?: string;
  readonly entries: readonly Entry[];
}

const MAX_CHAIN_LENGTH = 300;

/** `loaded` may be older than the file, whose templates then replace those of the same names. */
export function createCursor(file: SourceFile, offset: number, loaded: Loaded | undefined): Cursor {
  const regions = findRegions(file.text);
  // No template is found in half-typed flow style. Its tags can still be read from the raw text.
  const candidates = regions.length > 0 ? regions : [{ ...readVerbatim(file.text, 0), path: [], name: "", field: "" }];
  const region = candidates.find(({ from, to }) => from <= offset && offset <= to);
  const toTemplate = ({ name, value }: Region): Template => ({ name, text: value, file: file.name });
  const known = loaded?.sources.map(({ name, text, origin }) => ({ name, text, file: origin.file })) ?? [];
  const templates = new Templates([...known, ...regions.map(toTemplate)]);
  const site = region && { template: toTemplate(region), at: toTemplateOffset(region, offset) };
  const source =
    loaded?.spec.templateSnippets?.[region?.name ?? ""]?.incremental?.source ??
    [...file.text.slice(0, offset).matchAll(/\bsource: *(\w+)/g)].at(-1)?.[1];
  return { file, offset, region, site, templates, loaded, source };
}

/** The word at the cursor, if it is a key of `templateSnippets` or the start of one. Offsets are in the file. */
export function findSnippetKey({ file: { text }, offset }: Cursor): { from: number; to: number } | undefined {
  const lineStart = text.slice(0, offset).lastIndexOf("\n") + 1;
  const [, indent, typed] = /^( *["']?)([\w./-]*)$/.exec(text.slice(lineStart, offset)) ?? [];
  if (typed === undefined) return undefined;
  const { path } = scanKeys(`${text.slice(0, lineStart)}${indent}name:`).find(({ from }) => from === lineStart) ?? {};
  if (path?.at(-2) !== "templateSnippets") return undefined;
  return { from: offset - typed.length, to: offset + text.slice(offset).search(/[^\w./-]|$/) };
}

export function listSnippets({ templates }: Context): Entry[] {
  return templates.all
    .filter(({ name }) => !/^haproxy\.cfg$|[: ]/.test(name))
    .map((template) => ({ label: template.name, type: "text", definition: { template, at: 0 } }));
}

/** The expression that ends at `site`. */
export function findOwner(site: Site): string | undefined {
  const before = site.template.text.slice(Math.max(0, site.at - MAX_CHAIN_LENGTH), site.at);
  return new RegExp(String.raw`\b${CHAIN}$`).exec(before)?.[0];
}

function listFields(site: Site, context: Context): Entry[] {
  const owner = findOwner(site);
  if (owner === undefined) return [];
  return findShape(owner, site, context)?.entries() ?? listMethods(owner);
}

/** The fields of the struct whose literal encloses the last of `before`. */
function listLiteralKeys(before: readonly Token[], site: Site, context: Context): Entry[] {
  let depth = 0;
  const open = before.findLastIndex((token) => (depth += nestingOf(token)) > 0);
  const type = before[open - 1];
  if (before[open]?.text !== "{" || type?.kind !== "name" || type.end !== before[open].at) return [];
  return ["{", ","].includes(before.at(-1)!.text) ? listFields({ ...site, at: type.end }, context) : [];
}

function listNames(before: readonly Token[], site: Site, context: Context): Entry[] {
  const { template } = site;
  const previous = before.at(-1)!;
  if (previous.text === ".") {
    return listFields({ template, at: previous.at }, context).filter(({ label }) => /^\w+$/.test(label));
  }
  const { imports } = analyze(template);
  const listStart =
    previous.kind === "name" ? -1 : before.findLastIndex(({ kind, text }) => kind !== "name" && text !== ",");
  const importing = before[listStart]?.text === "for" && imports.find(({ at }) => at === before[listStart - 1]!.at);
  const scope = importing
    ? listExports(context.templates.resolve(importing.path, template))
    : context.templates.listVisible(site);
  const declared = [...scope.values()].map((binding) => describeBinding(binding, template));
  if (importing) return declared;
  const modules = imports.flatMap(({ alias, path }): Entry | [] => {
    const imported = context.templates.resolve(path, template);
    if (alias === undefined || imported === undefined) return [];
    return { label: alias, type: "variable", detail: `import "${path}"`, definition: { template: imported, at: 0 } };
  });
  const isValue = template.text.slice(site.at).search(/^\w*:(?!=)/) < 0;
  const names = [...declared, ...modules, ...GLOBALS.filter(({ label }) => !scope.has(label))];
  const keys = listLiteralKeys(before, site, context);
  return isValue ? [...names, ...keys] : [...keys, ...names];
}

function readString(token: Token, previous: Token, site: Site, context: Context): Word | undefined {
  const isClosed = token.text.length > 1 && token.text.endsWith(token.text[0]!);
  const span = { from: token.at + 1, to: isClosed ? token.end - 1 : token.end };
  if (site.at > span.to) return undefined;
  if (previous.text === "[") return { ...span, entries: listFields({ ...site, at: previous.at }, context) };
  const isImport = analyze(site.template).imports.some(({ at }) => at === token.at);
  if (!isImport && !["render", "render_glob", "extends"].includes(previous.text)) return undefined;
  return { ...span, keyword: previous.text, entries: listSnippets(context) };
}

/** Undefined outside tags, in comments, and in strings that name nothing. */
export function readWord(site: Site, context: Context): Word | undefined {
  const tokens = analyze(site.template).tokens.filter(({ kind }) => kind !== "newline");
  const isWord = ({ kind, at, end }: Token): boolean =>
    kind === "name" || kind === "keyword"
      ? at <= site.at && site.at <= end
      : ["string", "comment", "number"].includes(kind) && at < site.at && site.at <= end;
  const word = tokens.find(isWord);
  const start = word?.at ?? site.at;
  const before = tokens.filter(({ kind, at }) => kind !== "comment" && at < start);
  if (before.findLast(({ kind }) => kind === "open" || kind === "close")?.kind !== "open") return undefined;
  if (word?.kind === "string") return readString(word, before.at(-1)!, site, context);
  if (word?.kind === "comment" || word?.kind === "number") return undefined;
  return { from: start, to: word?.end ?? start, entries: listNames(before, { ...site, at: start }, context) };
}
