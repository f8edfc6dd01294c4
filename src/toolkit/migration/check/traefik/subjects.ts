/** The findings for Traefik's objects and annotations. What the library supports follows from its Events. */
import type { KubeObject } from "../../../../engine/stores/index.ts";
import { servesOnlyTraefik } from "../../../input/model/references.ts";
import { describeObject, type Notice, subjectOf } from "../findings.ts";
import { lost } from "../gateway/fields.ts";
import { dig, idOf, itemsAt, textAt, textsAt } from "../gateway/objects.ts";
import { classOf } from "../input.ts";
import type { Finding, Input, Subject } from "../types.ts";
import { get, type Settings } from "../values.ts";
import { ACME_ADVICE, mayDefineResolver, UNDEFINED_RESOLVER } from "./entry-points.ts";
import { ANNOTATION_PREFIX, listPrivateEntryPoints } from "./ports.ts";
import { isRoute, isTraefikKind, type Selection } from "./selection.ts";
import { LIBRARY } from "./translator.ts";

const GUARDING_ANNOTATION = /\.(middlewares|entrypoints|tls\.options)$/i;

/** It becomes `lost` if the library is off. */
const supported = (object: string, key: string, security: boolean): Finding => ({
  object,
  key,
  status: "same",
  message: "",
  security,
  library: LIBRARY,
});

const servesClass = (wanted: string, route: KubeObject): boolean =>
  classOf(route) === wanted || (wanted === "" && classOf(route) === "traefik");

const MIDDLEWARE_DIFFERENCES = {
  compress: "HAPTIC uses only gzip, for common text types or includedContentTypes.",
  rateLimit: "HAPTIC admits the same rate and burst, but delays no request and sends no Retry-After.",
};

const ANY_ORIGIN =
  "With credentials, Traefik since 3.7.6 answers the origin * with the request's own. HAPTIC sends *, which browsers then reject. " +
  "List the origins, or use accessControlAllowOriginListRegex.";

/** The fields of the Middleware `headers` that only Traefik 2 reads. */
const REMOVED_FIELDS =
  /^These settings are ignored: (spec\.headers\.(ssl(Redirect|TemporaryRedirect|Host|ForceHost)|featurePolicy)(, |$))+$/i;

function specFinding(object: KubeObject): Finding {
  // No route names the default TLSOption, so none would report its loss.
  const guardsAll = object.kind === "TLSOption" && object.metadata.name === "default";
  const finding = supported(idOf(object), "spec", guardsAll);
  const headers = dig(object, "spec", "headers");
  if (dig(headers, "accessControlAllowCredentials") && textsAt(headers, "accessControlAllowOriginList").includes("*")) {
    return { ...finding, status: "different", message: ANY_ORIGIN };
  }
  const [, message] = Object.entries(MIDDLEWARE_DIFFERENCES).find(([kind]) => dig(object, "spec", kind)) ?? [];
  return message === undefined ? finding : { ...finding, status: "different", message };
}

/** A host with a port never matches in Traefik either, and one with a variable is not the deployed one. */
function skipsGuardedRule(route: KubeObject, message: string): boolean {
  const [, position, host] = /^spec\.routes\[(\d+)\]\.match: the host "(.*)"/.exec(message) ?? [];
  if (host === undefined || /^[^:]+:\d+$|\$\{/.test(host)) return false;
  const rule = itemsAt(route, "spec", "routes")[Number(position)];
  return itemsAt(rule, "middlewares").length + itemsAt(route, "spec", "tls", "options").length > 0;
}

type NoticesByObject = ReadonlyMap<string, readonly Notice[]>;

/** Gives each Middleware the faults that only its routes report, such as a cycle or an unusable Secret. */
export function withMiddlewareFaults(events: NoticesByObject): NoticesByObject {
  const result = new Map(events);
  for (const notice of [...events.values()].flat().filter(({ reason }) => reason === "MiddlewareUnavailable")) {
    const [, id, message] = /: (Middleware \S+): (spec\..*)/.exec(notice.message) ?? [];
    if (id === undefined || message === undefined) continue;
    const own = result.get(id) ?? [];
    if (own.some(({ reason }) => reason === "InvalidMiddleware")) continue;
    result.set(id, [...own, { reason: "InvalidMiddleware", message }]);
  }
  return result;
}

export class TraefikFindings {
  readonly #selection: Selection;
  readonly #settings: Settings;
  readonly #input: Input;
  readonly #byId: ReadonlyMap<string, KubeObject>;

  constructor(selection: Selection, settings: Settings, input: Input) {
    this.#selection = selection;
    this.#settings = settings;
    this.#input = input;
    const own = selection.objects.map(({ object }) => object).filter(isTraefikKind);
    this.#byId = new Map([...own, ...selection.ingresses].map((each) => [idOf(each), each]));
  }

  #routeFindings(route: KubeObject): Finding[] {
    const id = idOf(route);
    if (route.kind === "IngressRouteUDP") {
      return [
        lost(id, "kind", "HAProxy does not forward UDP. Give the Service a load balancer of its own.", "blocked"),
      ];
    }
    if (!this.#settings.libraries.includes(LIBRARY)) {
      const isGuarded = itemsAt(route, "spec", "routes").some((rule) => itemsAt(rule, "middlewares").length > 0);
      const risk =
        "Without the library traefik, its access checks are lost, and a wider Ingress may serve its requests.";
      return [
        lost(id, "spec.routes", "The values do not enable the library traefik.", "blocked"),
        ...(isGuarded ? [lost(id, "middlewares", risk, "exposed")] : []),
      ];
    }
    if (servesClass(textAt(this.#settings.extraContext, "traefik", "ingressClass"), route)) return [];
    const { installation } = this.#selection;
    if (
      installation?.unread.length === 0 &&
      !servesClass(installation.options.get("providers.kubernetesCRD.ingressClass"), route)
    ) {
      return [{ ...lost(id, "class", "This installation of Traefik ignores its class too."), status: "different" }];
    }
    return [lost(id, "class", "extraContext.traefik.ingressClass does not select it.", "blocked")];
  }

  #declareAnnotations(ingress: Subject, libraries: readonly string[]): Subject {
    if (!this.#byId.has(describeObject(ingress))) return ingress;
    const isOnlyTraefiks = this.#selection.classes.includes(ingress.class ?? "");
    const findings = ingress.findings.map((finding): Finding => {
      const { object, key, library = "", security, ignored } = finding;
      if (ignored) return finding;
      if (key.startsWith(ANNOTATION_PREFIX)) return supported(object, key, GUARDING_ANNOTATION.test(key));
      if (!isOnlyTraefiks || libraries.includes(library) || key.startsWith("haproxy-haptic.org/")) return finding;
      const message = security ? "Traefik ignores this too, so it protects nothing." : "Traefik ignores this too.";
      return { object, key, status: security ? "different" : "same", message, security: false, ignored: true };
    });
    return { ...ingress, findings };
  }

  /** Declares Traefik's annotations as supported, and adds its own kinds. The values enable `libraries`. */
  declare(ingresses: readonly Subject[], libraries: readonly string[]): Subject[] {
    const own = [...this.#byId.values()].filter(isTraefikKind).map((object): Subject => {
      if (isRoute(object)) return { ...subjectOf(object, this.#routeFindings(object)), class: classOf(object) };
      return { ...subjectOf(object, [specFinding(object)]), class: "" };
    });
    return [...ingresses.map((each) => this.#declareAnnotations(each, libraries)), ...own];
  }

  /** For the subject that stands for Traefik's installation: the private entry points that the values publish. */
  portFindings(subject: Subject): Finding[] {
    const { installation, entryPoints, usage } = this.#selection;
    if (installation === undefined || describeObject(subject) !== idOf(installation.source)) return [];
    const service = get(this.#settings.values, "haproxy.service");
    const ports = ["http", "https", "extraPorts"].flatMap((field) => itemsAt(service, field));
    const targets = new Set(["http", "https", ...ports.map(({ targetPort, port }) => String(targetPort ?? port))]);
    const message =
      "Traefik's main Service lacks this entry point, but these values put it on haproxy.service. Use haproxy.service.internal.";
    return listPrivateEntryPoints(installation, entryPoints, usage)
      .filter(({ name }) =>
        targets.has(String(dig(this.#settings.extraContext, "traefik", "entryPoints", name, "port"))),
      )
      .map(({ name }) => lost(idOf(installation.source), `entryPoints.${name}`, message, "exposed"));
  }

  #mayResolve(route: KubeObject): boolean {
    const { installation } = this.#selection;
    const annotation = textAt(route, "metadata", "annotations", `${ANNOTATION_PREFIX}router.tls.certresolver`);
    const name = textAt(route, "spec", "tls", "certResolver") || annotation;
    return (
      installation === undefined ||
      name === "" ||
      mayDefineResolver(installation.options, installation.unread.length === 0, name)
    );
  }

  #mayBeVersion2(object: KubeObject): boolean {
    const containers = itemsAt(this.#selection.installation?.podTemplate, "spec", "containers");
    return (
      object.apiVersion.includes("containo.us") ||
      containers.some((each) => /traefik:v?2\./.test(textAt(each, "image")))
    );
  }

  /** Corrects the impact of a finding from an Event, where that depends on the object. */
  weigh(finding: Finding): Finding {
    if (finding.key === "GuardedRuleBypassed") return { ...finding, status: "lost", impact: "exposed", security: true };
    const object = this.#byId.get(finding.object);
    if (object === undefined || finding.status !== "lost") return finding;
    const { key, message } = finding;
    const { impact: _, ...harmless } = finding;
    if (servesOnlyTraefik(object)) return harmless;
    if (key === "InvalidHost" && skipsGuardedRule(object, message)) {
      return lost(finding.object, key, message, "exposed");
    }
    if (key === "UnknownAnnotation" && message.startsWith(ANNOTATION_PREFIX)) {
      return { ...harmless, status: "different", ignored: true };
    }
    if (key === "TLSDefaultIgnored") return { ...finding, impact: object.kind === "TLSOption" ? "exposed" : "blocked" };
    if (key === "UnsupportedField" && REMOVED_FIELDS.test(message) && !this.#mayBeVersion2(object)) {
      return { ...harmless, status: "different", message: `${message}. Traefik 3 ignores them too.`, ignored: true };
    }
    if (key === "FieldIgnored" && /certresolver|tls\.domains/i.test(message) && !this.#mayResolve(object)) {
      return { ...harmless, status: "different", message: UNDEFINED_RESOLVER, ignored: true };
    }
    if (key === "FieldIgnored" && /certresolver/i.test(message)) {
      const hasSecret = itemsAt(object, "spec", "tls").some((tls) => dig(tls, "secretName"));
      return hasSecret ? finding : lost(finding.object, "certResolver", ACME_ADVICE, "blocked");
    }
    // Files may lack the routes that use a Middleware. In a cluster, those routes are reported themselves.
    const mayLackRoutes = !this.#input.knows("Ingress", undefined, "");
    return key === "InvalidMiddleware" && mayLackRoutes ? { ...finding, impact: "blocked" } : finding;
  }
}
