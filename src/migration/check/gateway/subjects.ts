/** Selects the Gateways and routes to check, and collects their findings. */
import type { KubeObject } from "../../../stores/index.ts";
import { foreignPattern, protectivePattern } from "../input.ts";
import type { Finding, Input, Rules, Subject } from "../types.ts";
import { type Catalog, loadCatalog } from "./catalog.ts";
import { gatewayFindings, lost, routeFindings } from "./fields.ts";
import {
  backendsOf,
  describeReference,
  idOf,
  isKind,
  ObjectIndex,
  parentsOf,
  type Reference,
  ROUTE_KINDS,
  textAt,
  typeOf,
} from "./objects.ts";
import { type Attachment, findAttachments, policyFindings } from "./policies.ts";

const CLUSTER_SCOPED = new Set(["GatewayClass", "Namespace", "IngressClass"]);
const PARENT_KINDS = ["Gateway", "ListenerSet", "XListenerSet"];

export class GatewayCheck {
  readonly index: ObjectIndex;
  /** The checked objects, with the class of their first selected Gateway, or "" if it is not in the input. */
  readonly checked = new Map<KubeObject, string>();
  readonly #input: Input;
  readonly #rules: Rules;
  readonly #classes: readonly string[];
  readonly #catalog: Catalog = loadCatalog();
  readonly #attachments: ReadonlyMap<string, Attachment[]>;

  constructor(input: Input, rules: Rules, classes: readonly string[], namespace: string) {
    this.#input = input;
    this.#rules = rules;
    this.#classes = classes;
    this.index = new ObjectIndex(
      [...input.objects, ...input.others].map(({ object }) => {
        const { namespace: own = namespace, ...metadata } = object.metadata;
        return { ...object, metadata: CLUSTER_SCOPED.has(object.kind) ? metadata : { ...metadata, namespace: own } };
      }),
    );
    for (const object of this.index.all.filter((each) => isKind(each, ...PARENT_KINDS, ...ROUTE_KINDS))) {
      const found = this.#classesOf(object).find((name) => this.#isSelected(name));
      if (found !== undefined) this.checked.set(object, found);
    }
    this.#attachments = Map.groupBy(
      this.checked.size === 0 ? [] : findAttachments(this.index, this.#catalog),
      ({ target }) => `${target.type} ${describeReference(target)}`,
    );
  }

  #isSelected(className: string): boolean {
    // A waypoint serves traffic inside a mesh.
    return this.#classes.length === 0
      ? !className.endsWith("waypoint")
      : className !== "" && this.#classes.includes(className);
  }

  /** A route of a mesh has Services as parents, and so no class. */
  #parentsOf(object: KubeObject): Reference[] {
    const kinds = isKind(object, ...ROUTE_KINDS) ? PARENT_KINDS : object.kind === "Gateway" ? [] : ["Gateway"];
    return parentsOf(object).filter(({ kind }) => kinds.includes(kind));
  }

  #classesOf(object: KubeObject): string[] {
    if (object.kind === "Gateway") return [textAt(object, "spec", "gatewayClassName")];
    return this.#parentsOf(object).flatMap((reference) => {
      const parent = this.index.find(reference);
      return parent === undefined ? [""] : this.#classesOf(parent);
    });
  }

  /** With a `sectionName`, the policies of other sections are left out. */
  #policyFindings(type: string, id: string, sectionName = ""): Finding[] {
    return (this.#attachments.get(`${type} ${id}`) ?? [])
      .filter(({ target }) => sectionName === "" || ["", sectionName].includes(target.sectionName))
      .flatMap((attachment) => policyFindings(attachment, this.index, this.#catalog));
  }

  /** The protections that an object loses with the policies of its parents. */
  #inherited(object: KubeObject): Finding[] {
    return this.#parentsOf(object).flatMap((reference) => {
      const id = describeReference(reference);
      const parent = this.index.find(reference);
      if (parent !== undefined && !this.checked.has(parent)) return [];
      const policies = this.#policyFindings(reference.type, id, reference.sectionName).filter(
        ({ security }) => security,
      );
      if (parent !== undefined) return [...policies, ...this.#inherited(parent)];
      const message = `${id} is not in the input, so its policies and this object's rules were not checked.`;
      return [...policies, { ...lost(idOf(object), "parentRefs", message), status: "unverified" }];
    });
  }

  #annotationFindings(object: KubeObject | undefined): Finding[] {
    const [foreign, protective] = [foreignPattern(this.#rules), protectivePattern(this.#rules)];
    return Object.keys(object?.metadata.annotations ?? {})
      .filter((key) => foreign.test(key) && !key.startsWith("nginx.ingress."))
      .map((key) =>
        lost(idOf(object!), key, "No library reads this prefix.", protective.test(key) ? "exposed" : undefined),
      );
  }

  #findingsOf(object: KubeObject): Finding[] {
    const own = [
      ...this.#policyFindings(typeOf(object), idOf(object)),
      ...this.#inherited(object),
      ...this.#annotationFindings(object),
    ];
    if (isKind(object, ...ROUTE_KINDS)) {
      const ofBackends = backendsOf(object).flatMap((each) => [
        ...this.#policyFindings(each.type, describeReference(each)),
        ...this.#annotationFindings(this.index.find(each)),
      ]);
      return [...own, ...routeFindings(object, this.index, this.#catalog), ...ofBackends];
    }
    const className = textAt(object, "spec", "gatewayClassName");
    return [
      ...own,
      ...this.#policyFindings("gateway.networking.k8s.io/GatewayClass", `GatewayClass /${className}`),
      ...gatewayFindings(object, this.index, this.#catalog),
    ];
  }

  /** A policy whose target is not in the input may protect an object that another repository or a chart creates. */
  #orphans(): Subject[] {
    return [...this.#attachments.values()]
      .flat()
      .filter(({ target }) => [...PARENT_KINDS, ...ROUTE_KINDS].includes(target.kind))
      .filter(({ target }) => this.#classes.length === 0 && !this.index.find(target))
      .filter(({ target }) => !this.#input.knows(target.kind, target.namespace, target.name))
      .map((attachment) => ({
        kind: attachment.target.kind,
        namespace: attachment.target.namespace,
        name: attachment.target.name,
        class: "",
        findings: policyFindings(attachment, this.index, this.#catalog).map((finding) => ({
          ...finding,
          message: `${finding.message} Its target is not in the input.`,
        })),
      }));
  }

  /** `rendered` has further findings by object. */
  subjects(rendered: ReadonlyMap<string, readonly Finding[]>): Subject[] {
    const unreadable = this.#input.unreadable.map((kind) =>
      lost(kind, kind, "Listing these policies is forbidden, so one may protect this object.", "exposed"),
    );
    const subjects = [...this.checked].map(([object, className]): Subject => ({
      kind: object.kind,
      namespace: object.metadata.namespace ?? "",
      name: object.metadata.name,
      class: className,
      findings: [...this.#findingsOf(object), ...(rendered.get(idOf(object)) ?? []), ...unreadable],
    }));
    const byId = Map.groupBy(
      [...subjects, ...this.#orphans()],
      (each) => `${each.kind} ${each.namespace}/${each.name}`,
    );
    return [...byId.values()].map((same) => {
      const findings = same.flatMap((each) => each.findings);
      return { ...same[0]!, findings: [...new Map(findings.map((each) => [JSON.stringify(each), each])).values()] };
    });
  }

  notes(): string[] {
    const unread = this.#catalog.ownRoutes.filter((type) => this.index.ofType(type).length > 0);
    const classless = [...this.checked.keys()].filter(
      (each) =>
        each.kind === "Gateway" && !this.index.classOf(each) && !this.index.implementationOf(each).includes("haptic"),
    );
    return [
      ...unread.map(
        (type) => `HAPTIC does not read the ${this.index.ofType(type).length} objects of the kind ${type}.`,
      ),
      ...classless.map(
        (each) => `The class of ${idOf(each)} is not in the input. Its parameters may keep the load balancer private.`,
      ),
    ];
  }
}
