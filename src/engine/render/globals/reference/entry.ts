/** The form of an entry in the reference of render globals. */

/**
 * The templates in which a name is available: those that produce a whole file ("root"), incremental snippets
 * ("component"), or both.
 */
export type Where = "both" | "root" | "component";

export interface Provided {
  /** For example `resources` or `http.Fetch`. */
  readonly name: string;
  readonly where: Where;
  readonly doc: string;
  /**
   * Templates and their output. They run as incremental snippets if `where` is "component". The fixture has a route
   * `default/web`.
   */
  readonly examples?: readonly (readonly [template: string, output: string])[];
  /**
   * The examples run as the haproxy.cfg template, because the templates of other files cannot use the name. Their
   * output is the resulting haproxy.cfg.
   */
  readonly inConfiguration?: boolean;
}

export const ROUTE = '{% var route = resources.routes.GetSingle("default", "web") %}';
