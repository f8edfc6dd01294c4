/** Template sources and the problems reported in them. */

/** A named template. `text` is exactly as written in the resource. */
export interface TemplateSource {
  /**
   * The template's name: `haproxy.cfg`, `map:host.map`, `file:503.http`, `cert:NAME`, `k8s:NAME`, or a snippet's own
   * name.
   */
  readonly name: string;
  readonly text: string;
  /** The template belongs to a bundled library. An error in it is shown at the user's call, if there is one. */
  readonly isBundled?: boolean;
  /** Where the text came from, so that an error can name `file.yaml:line` as well. */
  readonly origin?: {
    /** `HAProxyTemplateConfig default/haproxy-config` or `HAProxyTemplateLibrary …`. */
    readonly object: string;
    /** `spec.templateSnippets.NAME.template`. */
    readonly field: string;
    readonly file?: string;
    /** Line of the file that holds the template's first line, 1-based. */
    readonly line?: number;
    /** The object whose template of the same name this one overrides. */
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
  /** The problem's location in the file that contains the template. */
  readonly file?: { readonly file: string; readonly line: number };
  /** The complete source line, under which the caret marks `column`. */
  readonly sourceLine?: string;
  /**
   * Include and macro call chain, innermost first: `from NAME:line:col`, with `(FILE:line)` where the file is known.
   */
  readonly chain: readonly string[];
  /** Full text for terminals: header, source line, caret, hint. */
  readonly text: string;
  /** The process lacked time or memory, so the template may succeed on the same inputs. */
  readonly isTransient?: true;
}
