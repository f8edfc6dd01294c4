/** Recognizes the settings and the own kinds of the controllers that HAPTIC stands in for. None of them is evaluated. */
import { podsOf } from "../../../common/workloads.ts";
import type { KubeObject } from "../../../engine/stores/index.ts";
import { isService } from "../model/pods.ts";
import { listWords, stringsAt, valuesAt } from "../model/references.ts";
import { targetsRoutes } from "./route-parts.ts";

const CONTROLLER_NAME =
  /ingress-(nginx|controller)|nginx-(ingress|gateway|configuration)|haproxy-ingress|kubernetes-ingress|traefik|contour|envoy-?gateway|envoyproxy\/gateway|\bkong\b|aws-load-balancer|istio|apisix|emissary|kgateway/;
const MONITORING_NAME = /dashboard|metrics|monitor/;
const CONTROLLER_GROUP =
  /^[^/]*(projectcontour|istio|getambassador|konghq|nginx|apisix|solo\.io|kgateway|agentgateway|envoyproxy|traefik|haproxy\.org|elbv2|networking\.gke|pomerium|ngrok|route\.openshift)[^/]*\//;
const SETTINGS_KIND = /^(ConfigMap|HelmChart(Config)?)$/;
/** Istio's kinds for requests that leave the cluster. */
const EGRESS_KIND = /^(ServiceEntry|DestinationRule)$/;

function runsController(object: KubeObject): boolean {
  if (object.kind.endsWith("Job")) return false;
  return stringsAt(podsOf(object)?.spec, "containers.image").some((image) => CONTROLLER_NAME.test(image));
}

/** A ConfigMap, Service or chart that is named or labeled after a controller. */
function holdsSettings(object: KubeObject): boolean {
  const { name, labels } = object.metadata;
  const names = [name, labels?.["app.kubernetes.io/name"], labels?.["app"]].join();
  const hasSettingsKind = SETTINGS_KIND.test(object.kind) || isService(object);
  return hasSettingsKind && CONTROLLER_NAME.test(names) && !MONITORING_NAME.test(name);
}

const isClassWithParameters = ({ kind, spec }: KubeObject): boolean =>
  kind.endsWith("Class") && ["parameters", "parametersRef"].some((field) => valuesAt(spec, field).length > 0);

function hasControllerKind({ apiVersion, kind }: KubeObject): boolean {
  if (EGRESS_KIND.test(kind)) return false;
  return CONTROLLER_GROUP.test(apiVersion) || /Proxy$|^IngressClassParams$/.test(kind);
}

/**
 * The controllers' workloads, their settings, the objects of their own kinds, and the ConfigMaps and Secrets that those
 * name. `isRead` selects the objects that HAPTIC's libraries take.
 */
export function listControllerObjects(
  objects: readonly KubeObject[],
  isRead: (object: KubeObject) => boolean,
): Set<KubeObject> {
  const workloads = objects.filter(runsController);
  const namedByWorkloads = listWords(workloads.map(({ spec }) => spec));
  const isUnreadKind = (object: KubeObject): boolean => hasControllerKind(object) && !isRead(object);
  const settings = objects.filter((each) => {
    if (each.kind === "ConfigMap" && namedByWorkloads.has(each.metadata.name)) return true;
    if (holdsSettings(each) || isClassWithParameters(each)) return true;
    return isUnreadKind(each) && !targetsRoutes(each.spec);
  });
  const namedBySpecs = listWords(objects.filter(isUnreadKind).map(({ spec }) => spec));
  const inputs = objects.filter(
    ({ kind, metadata }) => /^(ConfigMap|Secret)$/.test(kind) && namedBySpecs.has(metadata.name),
  );
  return new Set([...workloads, ...settings, ...inputs]);
}
