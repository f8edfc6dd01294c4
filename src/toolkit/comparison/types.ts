import type { RenderOutcome } from "../../engine/render/index.ts";
import type { KubeObject } from "../../engine/stores/index.ts";
import type { CertificateSettings } from "../../diagnosis/certificates/index.ts";
import type { Warning } from "../../diagnosis/explain/objects.ts";
import type { RequestDifference } from "./traffic/differences.ts";
import type { Listener } from "./traffic/probe.ts";
import type { ProxySettings } from "./traffic/proxy.ts";

/** A guard that HAPTIC does not run, and that is compared as text. */
export interface TextGuard {
  /** The object that has it, as `Kind namespace/name`. */
  readonly object: string;
  readonly label: string;
  /** It may hold credentials. */
  readonly text: string;
  /** The operator has chosen to do without it. */
  readonly isIgnored: boolean;
  readonly annotation?: string;
  /** The position of a route's filter. */
  readonly filter?: { readonly rule: number; readonly index: number };
  /** A Middleware is replaced with one that removes this header, which shows the rules that it applies to. */
  readonly marker?: string;
}

export interface Version {
  /** It must have a result. */
  readonly outcome: RenderOutcome;
  readonly extraContext: ProxySettings & CertificateSettings & { readonly routeMaps?: string };
  /** All its objects, with their namespaces. The content of the Secrets among them is kept out of the comparison. */
  readonly objects: readonly KubeObject[];
  /** Those that stand in for objects which the input lacks. */
  readonly assumed?: readonly KubeObject[];
  /** Those that the render left out, such as an Ingress of another class. */
  readonly unserved?: readonly { readonly object: KubeObject; readonly reason: string }[];
  /** About mistakes that no template sees, such as a port that no container has. */
  readonly warnings?: readonly Warning[];
  /** The paths of rendered files that HAProxy does not read. */
  readonly ignoredFiles?: readonly string[];
  /** The render did not get these, although `objects` has them. */
  readonly textGuards?: readonly TextGuard[];
  /** The cluster may have more libraries than this render. */
  readonly assumesLibraries?: boolean;
}

/** `unverified`: a guard has changed, and whether it admits more than before is unknown. */
export type Protection = "lost" | "unverified" | "kept";

export interface SettingChange {
  /** The name of a step, or of another kind of setting, such as `route`, `pods` or `certificate`. */
  readonly kind: string;
  /** Such as `allow list`, `backend` or `certificate`. */
  readonly setting: string;
  readonly change: "added" | "removed" | "changed";
  readonly protection: Protection;
  /** A value that may be a credential is `***`. Of a long list, only the items that differ appear. */
  readonly fields: readonly { readonly name: string; readonly before: string; readonly after: string }[];
}

export interface RouteChange {
  /** The host, path and conditions, such as `shop.example.com/admin`. */
  readonly route: string;
  readonly host: string;
  readonly listeners: readonly Listener[];
  /** Their Gateways in either version, as `Gateway namespace/name`. */
  readonly gateways: readonly string[];
  /** The objects that serve these requests, as `Kind namespace/name`. Undefined if none does. */
  readonly before: string | undefined;
  readonly after: string | undefined;
  /** The worst of its settings and requests. */
  readonly protection: Protection;
  /** Requests that a pod answered now fail, although the route was not deleted. */
  readonly isBroken: boolean;
  /** For a route that is gone, the other objects that serve it on another listener. */
  readonly servedBy?: readonly string[];
  readonly settings: readonly SettingChange[];
  /** The keys that differ in its object, if protection is not kept. */
  readonly annotations?: readonly string[];
  /** One example of each difference. */
  readonly requests: readonly RequestDifference[];
}

/** A directive of haproxy.cfg that routes inherit, such as `timeout server`. A value is undefined if it is not set. */
export interface InheritedChange {
  readonly setting: string;
  readonly before: string | undefined;
  readonly after: string | undefined;
  /** Those that have no value of their own. */
  readonly routes: readonly { readonly route: string; readonly object: string }[];
}

export interface Unverified {
  /**
   * - `unreached`: no request reached the rule.
   * - `closed`: the rule answers with an error in place of its guards and its backend.
   * - `unserved`: the object has no effect on any rule.
   * - `assumed`: the host gains a listener, and the policies of its old or new Gateway are unknown.
   * - `bypass`: an open rule now leads to pods and paths that only some clients could reach, or none.
   * - `gateway`: a host, or a path of some pods, gains a Gateway or an IngressClass.
   * - `ignored`: the object has annotations of a library that was not loaded.
   * - `service`: a route changes to a Service that is only assumed.
   * - `unread`: a file, a chart or an object such as a HelmRelease differs, but was skipped.
   * - `download`: a template reads a URL of which the cluster stores no copy.
   * - `configuration`: HAProxy's files differ outside the routes, or a Gateway's Service does.
   */
  readonly cause:
    | "unreached"
    | "closed"
    | "unserved"
    | "assumed"
    | "bypass"
    | "gateway"
    | "ignored"
    | "class"
    | "service"
    | "unread"
    | "download"
    | "configuration";
  /** A route, a host, an object or a file. */
  readonly subject: string;
  readonly object?: string;
  readonly detail?: string | undefined;
  /** The keys that differ in the object of a closed rule, or in an object that is not served. */
  readonly annotations?: readonly string[];
  /** The change breaks the build of this part of a repository. */
  readonly isFailedBuild?: true;
  /** False if everything that it depends on is equal in both versions. */
  readonly isAffected: boolean;
  readonly protection: Exclude<Protection, "lost">;
}

export interface Comparison {
  /** The worst of all changes and unverified parts. */
  readonly protection: Protection;
  /** Lost protection comes first. */
  readonly changes: readonly RouteChange[];
  readonly inherited: readonly InheritedChange[];
  readonly unverified: readonly Unverified[];
  /** Those that only the new version has. */
  readonly warnings: readonly Warning[];
  /** The number of routes in either version, and of those that were reached and showed no change. */
  readonly routes: number;
  readonly unchanged: number;
  /** The number of routes whose only change is inherited. */
  readonly inheriting: number;
  /** The number of requests that each version got. */
  readonly requests: number;
}
