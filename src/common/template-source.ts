/** Template sources and the problems reported in them. */

/** One named template of a set. `text` is what the resource held, untouched. */
export interface TemplateSource {
  /** Registry name: `haproxy.cfg`, `map:host.map`, `file:503.http`, `cert:NAME`, `k8s:NAME`, or a snippet's own name. */
  readonly name: string;
  readonly text: string;
  /** Where the text came from, so that an error can name `file.yaml:line` as well. */
  readonly origin?: {
    /** `HAProxyTemplateConfig default/haproxy-config` or `HAProxyTemplateLibrary …`. */
    readonly object: string;
    /** `spec.templateSnippets.NAME.template`. */
    readonly field: string;
    readonly file?: string;
    /** Line of the file that holds the template's first line, 1-based. */
    readonly line?: number;
    /** Object whose text of the same name this one overrode. */
    readonly overrode?: string;
  };
}

/** A problem in a template, at compile time or at run time. */
export interface TemplateProblem {
  readonly code: string;
  readonly template: string;
  /** 1-based; column counts code points. */
  readonly line: number;
  readonly column: number;
  readonly message: string;
  readonly hint?: string;
  readonly origin?: TemplateSource["origin"];
  /** Where the place is in the file that the template came from. */
  readonly file?: { readonly file: string; readonly line: number };
  /** The template's line, whole; the caret stands below its `column`. */
  readonly sourceLine?: string;
  /** Include and macro call chain, innermost first: `from NAME:line:col`, with `(FILE:line)` where the file is known. */
  readonly chain: readonly string[];
  /** Full text for terminals: header, source line, caret, hint. */
  readonly text: string;
}
