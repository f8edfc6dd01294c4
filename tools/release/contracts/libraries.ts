/** The bundled libraries of one version, with the links between their templates. */
import { join } from "node:path";
import {
  type HAProxyTemplateConfigSpec,
  type JsonMap,
  MAIN_TEMPLATE,
  mergeAll,
  NAME_PREFIX,
  readCatalog,
  type TemplateField,
} from "../../../src/engine/config/index.ts";
import { type Link, Outline } from "../../../src/engine/config/interface/outline.ts";
import { LIBRARIES_FOLDER } from "../../../src/engine/config/library-files.ts";
import { isPattern, readRemovals, type Removal } from "../../../src/engine/config/removed-snippets.ts";
import { readLibraries } from "../names/collect.ts";
import { type Call, compile, type Compiled } from "./compile.ts";

export interface Library {
  readonly name: string;
  /** The libraries that it turns on. */
  readonly requires?: readonly string[];
  readonly spec: HAProxyTemplateConfigSpec;
}

export const readEachLibrary = (root: string): Library[] =>
  readCatalog(join(root, LIBRARIES_FOLDER)).map((entry) => ({ ...entry, spec: readLibraries(root, entry.name) }));

export const removalsIn = (spec: HAProxyTemplateConfigSpec): Removal[] =>
  readRemovals(spec.templatingSettings?.extraContext as JsonMap | undefined);

function listTemplates(spec: HAProxyTemplateConfigSpec): Map<string, string> {
  const templates = new Map(spec.haproxyConfig && [[MAIN_TEMPLATE, spec.haproxyConfig.template]]);
  for (const [field, prefix] of Object.entries(NAME_PREFIX)) {
    for (const [name, { template }] of Object.entries(spec[field as TemplateField] ?? {})) {
      templates.set(prefix + name, template);
    }
  }
  return templates;
}

interface Links {
  readonly references: readonly Link[];
  /** The exports of other snippets that the template uses. */
  readonly members: readonly Link[];
  readonly names: ReadonlySet<string>;
}

/** By text, because two releases share most of their templates. */
const linksByText = new Map<string, Links>();

function findLinks(text: string): Links {
  if (!linksByText.has(text)) {
    const outline = new Outline(text);
    const members = outline.linksOf(outline.nodes).filter(({ member }) => member !== undefined);
    const names = new Set(outline.nodes.flatMap((node) => ("name" in node && node.kind !== "macro" ? node.name : [])));
    linksByText.set(text, { references: outline.references, members, names });
  }
  return linksByText.get(text)!;
}

export class Libraries {
  readonly all: readonly Library[];
  readonly spec: HAProxyTemplateConfigSpec;
  /** The text of each snippet and root template. */
  readonly templates: ReadonlyMap<string, string>;
  readonly compiled: Compiled;
  readonly snippets: ReadonlySet<string>;
  readonly patterns: ReadonlySet<string>;
  readonly removals: readonly Removal[];
  /** `SNIPPET.NAME` of each export that another snippet uses. */
  readonly usedExports: ReadonlySet<string>;
  readonly #calls: ReadonlyMap<string, readonly Call[]>;
  readonly #needs: ReadonlyMap<string, Compiled["needs"]>;

  constructor(all: readonly Library[]) {
    this.all = all;
    this.spec = mergeAll(all.map(({ spec }) => spec));
    this.templates = listTemplates(this.spec);
    this.compiled = compile(this.spec, this.templates);
    const { calls, needs } = this.compiled;
    this.snippets = new Set(Object.keys(this.spec.templateSnippets ?? {}));
    this.patterns = new Set(calls.map(({ target }) => target).filter(isPattern));
    this.removals = removalsIn(this.spec);
    const members = [...this.templates.values()].flatMap((text) => findLinks(text).members);
    this.usedExports = new Set(members.map(({ snippet, member }) => `${snippet}.${member}`));
    const byName = calls.flatMap((call) =>
      [...new Set([call.target, ...call.snippets])].map((name) => ({ name, call })),
    );
    const groups = Map.groupBy(byName, ({ name }) => name);
    this.#calls = new Map(groups.entries().map(([name, group]) => [name, group.map(({ call }) => call)]));
    this.#needs = Map.groupBy(needs, ({ snippet }) => snippet);
  }

  has(name: string): boolean {
    return this.snippets.has(name) || this.patterns.has(name);
  }

  /** The calls that render a snippet or a pattern. */
  callsOf(name: string): readonly Call[] {
    return this.#calls.get(name) ?? [];
  }

  /** The snippets that a name or a pattern stands for. */
  resolve(name: string): readonly string[] {
    if (isPattern(name)) return this.callsOf(name)[0]?.snippets ?? [];
    return this.snippets.has(name) ? [name] : [];
  }

  /** The inherited variables that the snippet uses itself. */
  variablesUsedBy(snippet: string): Set<string> {
    return new Set(this.#needs.get(snippet)?.flatMap(({ variable, isDirect }) => (isDirect ? variable : [])));
  }

  /** The same, with those that it passes on. */
  variablesNeededBy(snippet: string): Set<string> {
    return new Set(this.#needs.get(snippet)?.map(({ variable }) => variable));
  }

  /** The snippets and patterns that a template renders or imports. */
  referencesOf(template: string): string[] {
    return findLinks(this.templates.get(template) ?? "").references.map(({ snippet }) => snippet);
  }

  usesOwnExport(snippet: string, member: string): boolean {
    return findLinks(this.templates.get(snippet)!).names.has(member);
  }

  /** The snippets that run for a name or a pattern, directly or not. */
  reach(name: string): Set<string> {
    const found = new Set(this.resolve(name));
    for (const snippet of found) {
      for (const next of this.referencesOf(snippet).flatMap((each) => this.resolve(each))) found.add(next);
    }
    return found;
  }

  /** The library that defines a snippet, or renders a pattern. */
  findOwner(name: string): Library | undefined {
    const template = isPattern(name) ? this.callsOf(name)[0]!.caller : name;
    return this.all.find(({ spec }) => listTemplates(spec).has(template));
  }
}
