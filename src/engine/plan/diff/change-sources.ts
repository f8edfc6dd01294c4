/**
 * Attributes the differences between two plans to Kubernetes objects and templates, using the plans' `origins`. A plan
 * is the output of one render: haproxy.cfg, its other files and a description of its backends. The baseline is the
 * older of the two.
 */
import type { RenderPlan } from "../types.ts";

/** `Ingress default/web`; cluster-scoped objects have no namespace. `id` is `namespace/name`. */
export function objectName(kind: string, id: string): string {
  return `${kind} ${id.startsWith("/") ? id.slice(1) : id}`;
}

/** Lists objects briefly: "A", "A and B" or "A and N more". */
export function fewObjects(objects: Iterable<string>): string {
  const [first = "", second, ...more] = new Set([...objects].filter((object) => object !== ""));
  if (second === undefined) return first;
  return more.length === 0 ? `${first} and ${second}` : `${first} and ${more.length + 1} more`;
}

export class ChangeSources {
  readonly #next: RenderPlan;
  readonly #baseline: RenderPlan;

  constructor(next: RenderPlan, baseline: RenderPlan) {
    this.#next = next;
    this.#baseline = baseline;
  }

  /** The configuration's name if it differs from the baseline's; "" if it is unchanged or unknown. */
  get #configuration(): string {
    const was = this.#baseline.origins?.configuration;
    const is = this.#next.origins?.configuration;
    if (was === undefined || is === undefined || was === is || was.id === is.id) return "";
    return is.name === "" ? "the configuration" : is.name;
  }

  /**
   * The object that caused a part of the plan, such as `backend NAME` or `file PATH`, to change. `rendered` is the
   * object that the part was rendered for, if known.
   */
  of(part: string, rendered = ""): string {
    const known = this.#next.origins?.objects.get(part);
    const configuration = this.#configuration;
    if (configuration === "") return known ?? rendered;
    return rendered === "" ? (known ?? configuration) : `${configuration} for ${rendered}`;
  }

  /**
   * Finds the template location that writes a section or one of its lines. With `isRemoved`, the baseline's templates
   * are searched. `editedIn` names the object with that template, if the template changed.
   */
  locate(section: string, line: string | undefined, isRemoved: boolean): { field: string; editedIn?: string } {
    const was = this.#baseline.origins?.configuration;
    const is = this.#next.origins?.configuration;
    const [own, other] = isRemoved && was !== undefined ? [was, is] : [is, was];
    const location = own?.locate(section, line, other);
    if (location === undefined) return { field: "haproxyConfig.template" };
    if (location.isEdited === true && location.object !== "") {
      return { field: location.field, editedIn: location.object };
    }
    return { field: location.object === own!.name ? location.field : `${location.field} in ${location.object}` };
  }
}
