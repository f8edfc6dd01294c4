/**
 * Selects the Gateways and routes to check, and collects their findings. A subject is an object with its findings.
 *
 * For example, a SecurityPolicy of Envoy Gateway requires a JWT on the Gateway `edge`, the parent of the HTTPRoute
 * `shop`. HAPTIC ignores that policy, so both `edge` and `shop` become subjects with the finding "exposed".
 */
import type { LoadedObject } from "../../../../engine/config/index.ts";
import type { KubeObject } from "../../../../engine/stores/index.ts";
import { nameSome } from "../../../input/model/notes.ts";
import { describeObject, uniqueFindings } from "../findings.ts";
import { foreignPattern, protectivePattern } from "../input.ts";
import type { Finding, Input, Rules, Subject } from "../types.ts";
import type { Settings } from "../values.ts";
import { type Catalog, loadCatalog } from "./catalog.ts";
import { gatewayFindings, listenerFilterFindings, lost, routeFindings } from "./fields.ts";
import {
  backendsOf,
  groupOf,
  idOf,
  isKind,
  ObjectIndex,
  parentsOf,
  POLICY_TYPE,
  type Reference,
  ROUTE_KINDS,
  textAt,
  typeOf,
} from "./objects.ts";
import { type Attachment, findAttachments, policyFindings } from "./policies.ts";
import { coversIngresses, type UnmatchedDeps, unmatchedFindings } from "./unmatched.ts";

const CLUSTER_SCOPED = new Set(["GatewayClass", "Namespace", "IngressClass"]);
const PARENT_KINDS = ["Gateway", "ListenerSet", "XListenerSet"];
const ROUTING_KINDS = [...PARENT_KINDS, ...ROUTE_KINDS];
const KUBERNETES_GROUP = /^[^.]*$|\.k8s\.io$/;

/** Whether neither Kubernetes nor HAPTIC gives the object its meaning. */
const isForeign = (object: KubeObject): boolean =>
  !KUBERNETES_GROUP.test(groupOf(object)) && typeOf(object) !== POLICY_TYPE && !isKind(object, ...PARENT_KINDS);

function toSubject({ kind, metadata }: KubeObject, className: string, findings: Finding[]): Subject {
  return { kind, namespace: metadata.namespace ?? "", name: metadata.name, class: className, findings };
}

function parentKindsOf(object: KubeObject): readonly string[] {
  if (isKind(object, ...ROUTE_KINDS)) return PARENT_KINDS;
  return object.kind === "Gateway" ? [] : ["Gateway"];
}

/** What optional libraries read of another implementation's objects. */
interface Extensions {
  /** Whether another part of the report has the object. */
  readonly isReported: (object: KubeObject) => boolean;
  readonly filterTypes: readonly string[];
}

export class GatewayCheck {
  readonly index: ObjectIndex;
  /** The objects of the index as the input has them. */
  readonly sources = new Map<KubeObject, LoadedObject>();
  /** The checked objects, with the class of their first selected Gateway, or "" if it is not in the input. */
  readonly checked = new Map<KubeObject, string>();
  /** The `GROUP/KIND` of the objects that an ExtensionRef filter may name. */
  readonly filterTypes: readonly string[];
  /** The objects of other implementations that no finding names, or that may also apply to Ingresses. */
  readonly #unmatched: readonly KubeObject[];
  readonly #deps: UnmatchedDeps;
  readonly #input: Input;
  readonly #rules: Rules;
  readonly #classes: readonly string[];
  readonly #catalog: Catalog = loadCatalog();
  /** The policies of other implementations, by `GROUP/KIND KIND NAMESPACE/NAME` of their target. */
  readonly #attachments: ReadonlyMap<string, Attachment[]>;

  constructor(
    input: Input,
    rules: Rules,
    classes: readonly string[],
    namespace: string | undefined,
    extensions?: Extensions,
  ) {
    this.filterTypes = [POLICY_TYPE, ...(extensions?.filterTypes ?? [])];
    this.#input = input;
    this.#rules = rules;
    this.#classes = classes;
    const withoutNamespace = new Set<KubeObject>();
    for (const source of [...input.objects, ...input.others]) {
      const { namespace: own = namespace, ...metadata } = source.object.metadata;
      const isNamespaced = !CLUSTER_SCOPED.has(source.object.kind);
      const object = {
        ...source.object,
        metadata: isNamespaced ? { ...metadata, namespace: own ?? "default" } : metadata,
      };
      this.sources.set(object, source);
      if (isNamespaced && own === undefined) withoutNamespace.add(object);
    }
    this.index = new ObjectIndex([...this.sources.keys()]);
    const routing = this.index.all.filter((each) => isKind(each, ...ROUTING_KINDS));
    for (const object of routing) {
      const found = this.#classesOf(object).find((name) => this.#isSelected(name));
      if (found !== undefined) this.checked.set(object, found);
    }
    const attachments = findAttachments(this.index, this.#catalog, withoutNamespace);
    this.#attachments = Map.groupBy(attachments, ({ target }) => `${target.type} ${describeObject(target)}`);

    const isSelected = (className: string): boolean => this.#isSelected(className);
    this.#deps = { input, index: this.index, catalog: this.#catalog, classes, isSelected, checked: this.checked };
    const ofRouting = routing.flatMap((each) => this.#findingsOf(each));
    const ofMissingTargets = this.#missingTargets().flatMap((each) => each.findings);
    const named = new Set([...ofRouting, ...ofMissingTargets].map(({ object }) => object));
    this.#unmatched = this.index.all.filter((each) => {
      if (!isForeign(each) || each.kind.endsWith("NetworkPolicy") || extensions?.isReported(each)) return false;
      return !named.has(idOf(each)) || coversIngresses(each, this.#deps);
    });
  }

  /** False if `--class` matches no Gateway, although the input names classes. */
  get hasSelection(): boolean {
    const namesClasses = this.index.all.some((each) => each.kind === "Ingress" || isKind(each, "Gateway"));
    return this.checked.values().some((name) => name !== "" || this.#classes.length === 0 || !namesClasses);
  }

  #isSelected(className: string): boolean {
    // A waypoint serves traffic inside a mesh.
    if (this.#classes.length === 0) return !className.endsWith("waypoint");
    return className === "" || this.#classes.includes(className);
  }

  /** A route of a mesh has Services as parents, and so no class. */
  #parentsOf(object: KubeObject): Reference[] {
    const kinds = parentKindsOf(object);
    return parentsOf(object).filter(({ kind }) => kinds.includes(kind));
  }

  /** The classes of the Gateways above an object. "" stands for a parent that the input lacks. */
  #classesOf(object: KubeObject): string[] {
    if (object.kind === "Gateway") return [textAt(object, "spec", "gatewayClassName")];
    return this.#parentsOf(object).flatMap((reference) => {
      const parent = this.index.find(reference);
      if (parent !== undefined) return this.#classesOf(parent);
      // If the input would have the parent, it does not exist. Otherwise it may exist elsewhere, with any class.
      const isKnownToBeAbsent = this.#input.knows(reference.kind, reference.namespace, reference.name);
      return isKnownToBeAbsent && this.#classes.length > 0 ? [] : [""];
    });
  }

  /** With a `sectionName`, the policies of other sections are left out. */
  #policyFindings(type: string, id: string, sectionName = ""): Finding[] {
    const attachments = this.#attachments.get(`${type} ${id}`) ?? [];
    const applies = ({ target }: Attachment): boolean =>
      sectionName === "" || target.sectionName === "" || target.sectionName === sectionName;
    return attachments.filter(applies).flatMap((each) => policyFindings(each, this.index, this.#catalog));
  }

  /** The protections that an object loses with the policies and listener filters of its parents. */
  #inherited(object: KubeObject): Finding[] {
    return this.#parentsOf(object).flatMap((reference) => {
      const id = describeObject(reference);
      const parent = this.index.find(reference);
      if (parent !== undefined && !this.checked.has(parent)) return [];
      const policies = this.#policyFindings(reference.type, id, reference.sectionName);
      const protections = policies.filter(({ security }) => security);
      if (parent !== undefined) {
        const filters = isKind(object, ...ROUTE_KINDS) ? listenerFilterFindings(parent, reference.sectionName) : [];
        return [...protections, ...filters, ...this.#inherited(parent)];
      }
      const message = `${id} is not in the input, so its policies and this object's rules were not checked.`;
      return [...protections, { ...lost(idOf(object), "parentRefs", message), status: "unverified" }];
    });
  }

  #annotationFindings(object: KubeObject | undefined): Finding[] {
    const foreign = foreignPattern(this.#rules);
    const protective = protectivePattern(this.#rules);
    return Object.keys(object?.metadata.annotations ?? {}).flatMap((key) => {
      if (!foreign.test(key) || key.startsWith("nginx.ingress.")) return [];
      return lost(idOf(object!), key, "No library reads this prefix.", protective.test(key) ? "exposed" : undefined);
    });
  }

  #findingsOf(object: KubeObject, settings?: Settings): Finding[] {
    const findings = this.#policyFindings(typeOf(object), idOf(object));
    findings.push(...this.#inherited(object), ...this.#annotationFindings(object));
    if (isKind(object, ...ROUTE_KINDS)) {
      findings.push(...routeFindings(object, this.index, this.#catalog, this.filterTypes));
      for (const backend of backendsOf(object)) {
        findings.push(...this.#policyFindings(backend.type, describeObject(backend)));
        findings.push(...this.#annotationFindings(this.index.find(backend)));
      }
    } else {
      const className = textAt(object, "spec", "gatewayClassName");
      findings.push(...this.#policyFindings("gateway.networking.k8s.io/GatewayClass", `GatewayClass /${className}`));
      findings.push(...listenerFilterFindings(object), ...gatewayFindings(object, this.index, this.#catalog, settings));
    }
    return findings;
  }

  /** A policy whose target is not in the input may protect an object that another repository or a chart creates. */
  #missingTargets(): Subject[] {
    const subjects: Subject[] = [];
    for (const attachment of [...this.#attachments.values()].flat()) {
      const { kind, namespace, name } = attachment.target;
      const isMissing = !this.index.find(attachment.target) && !this.#input.knows(kind, namespace, name);
      if (!isMissing || !ROUTING_KINDS.includes(kind)) continue;
      const findings = policyFindings(attachment, this.index, this.#catalog).map((finding) => ({
        ...finding,
        message: `${finding.message} Its target is not in the input.`,
      }));
      subjects.push({ kind, namespace, name, class: "", findings });
    }
    return subjects;
  }

  /** `rendered` has further findings by object. */
  subjects(rendered: ReadonlyMap<string, readonly Finding[]>, settings: Settings): Subject[] {
    const unreadable = this.#input.unreadable.map((kind) =>
      lost(kind, kind, "Listing these policies is forbidden, so one may protect this object.", "exposed"),
    );
    const subjects = [...this.checked].map(([object, className]) => {
      const ofRender = rendered.get(idOf(object)) ?? [];
      return toSubject(object, className, [...this.#findingsOf(object, settings), ...ofRender, ...unreadable]);
    });
    for (const object of this.#unmatched) {
      const findings = unmatchedFindings(object, this.#deps);
      if (findings.length > 0) subjects.push(toSubject(object, "", findings));
    }
    const byId = Map.groupBy([...subjects, ...this.#missingTargets()], describeObject);
    return [...byId.values()].map((same) => ({
      ...same[0]!,
      findings: uniqueFindings(same.flatMap((each) => each.findings)),
    }));
  }

  notes(): string[] {
    const notes: string[] = [];
    const unread = this.#unmatched.filter((each) => unmatchedFindings(each, this.#deps).length === 0);
    for (const [type, objects] of Map.groupBy(unread, typeOf)) {
      const names = nameSome(objects.map(({ metadata }) => `${metadata.namespace}/${metadata.name}`));
      notes.push(`HAPTIC does not read the kind ${type}, so these were not checked: ${names}`);
    }
    for (const each of this.checked.keys()) {
      if (each.kind !== "Gateway" || this.index.classOf(each)) continue;
      if (this.index.implementationOf(each).includes("haptic")) continue;
      notes.push(`The class of ${idOf(each)} is not in the input. Its parameters may keep the load balancer private.`);
    }
    return notes;
  }
}
