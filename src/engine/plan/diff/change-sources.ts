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
  get #changedConfiguration(): string {
    const oldConfig = this.#baseline.origins?.configuration;
    const newConfig = this.#next.origins?.configuration;
    if (
      oldConfig === undefined ||
      newConfig === undefined ||
      oldConfig === newConfig ||
      oldConfig.id === newConfig.id
    ) {
      return "";
    }
    return newConfig.name === "" ? "the configuration" : newConfig.name;
  }

  /**
   * The object that caused a part of the plan, such as `backend NAME` or `file PATH`, to change. `renderedFor` is the
   * object that the part was rendered for, if known.
   */
  of(part: string, renderedFor = ""): string {
    const recordedObject = this.#next.origins?.objects.get(part);
    const configuration = this.#changedConfiguration;
    if (configuration === "") return recordedObject ?? renderedFor;
    return renderedFor === "" ? (recordedObject ?? configuration) : `${configuration} for ${renderedFor}`;
  }

  /** A Service's snippet declares the backends that routes ask for, so the Service itself may not have changed. */
  ofNewBackend(name: string, renderedFor = ""): string {
    const requestedBy = this.#next.origins?.objects.get(`new backend ${name}`) ?? "";
    const isRequested = requestedBy !== "" && requestedBy !== renderedFor && this.#changedConfiguration === "";
    return isRequested ? `${requestedBy} for ${renderedFor}` : this.of(`backend ${name}`, renderedFor);
  }

  /**
   * Finds the template location that writes a section or one of its lines. With `isRemoved`, the baseline's templates
   * are searched. `editedIn` names the object with that template, if the template changed.
   */
  locate(section: string, line: string | undefined, isRemoved: boolean): { field: string; editedIn?: string } {
    const oldConfig = this.#baseline.origins?.configuration;
    const newConfig = this.#next.origins?.configuration;
    const searchesBaseline = isRemoved && oldConfig !== undefined;
    const searched = searchesBaseline ? oldConfig : newConfig;
    const other = searchesBaseline ? newConfig : oldConfig;
    const location = searched?.locate(section, line, other);
    if (location === undefined) return { field: "haproxyConfig.template" };
    if (location.isEdited === true && location.object !== "") {
      return { field: location.field, editedIn: location.object };
    }
    return { field: location.object === searched!.name ? location.field : `${location.field} in ${location.object}` };
  }
}
