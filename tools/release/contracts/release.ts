/** What the last release has promised about its libraries. */
import { MAIN_TEMPLATE } from "../../../src/engine/config/index.ts";
import { listPublicNames, readManual } from "../names/public.ts";
import { Libraries, readEachLibrary } from "./libraries.ts";

/** They are not public, but the manual tells users to copy them. */
const COPIED_TEMPLATES = [MAIN_TEMPLATE, "util-route-authorization"];

export class Release extends Libraries {
  /** As in released.txt. */
  readonly publicNames: ReadonlySet<string>;
  /** The templates whose copies must keep working, and the snippets and patterns that these render or import. */
  readonly frozen: ReadonlySet<string>;
  readonly #manual: readonly string[];

  constructor(root: string) {
    super(readEachLibrary(root));
    this.#manual = readManual(root);
    this.publicNames = new Set(listPublicNames(this.spec));
    const publicSnippets = [...this.snippets].filter((name) => this.publicNames.has(`snippet ${name}`));
    const names = [...publicSnippets, ...COPIED_TEMPLATES].flatMap((name) => [name, ...this.referencesOf(name)]);
    const documented = [...this.patterns].filter((pattern) => this.#findPages(pattern).length > 0);
    this.frozen = new Set([...names, ...documented].filter((name) => this.has(name)));
  }

  /** The variables of a pattern that its bundled snippets use, or that it always has and a page about it names. */
  variablesOf(pattern: string): Set<string> {
    const text = this.#findPages(pattern).join("\n");
    const used = new Set(this.resolve(pattern).flatMap((snippet) => [...this.variablesUsedBy(snippet)]));
    const passed = this.callsOf(pattern).flatMap(({ variables }) => [...variables.keys()]);
    const isDocumented = (name: string): boolean =>
      /^[a-z]/.test(name) &&
      text.includes(`\`${name}\``) &&
      this.callsOf(pattern).every(({ variables }) => variables.has(name));
    return new Set(passed.filter((name) => used.has(name) || isDocumented(name)));
  }

  #findPages(pattern: string): string[] {
    return this.#manual.filter((page) => page.includes(`\`${pattern}\``));
  }
}
