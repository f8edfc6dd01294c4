/** Combinations of chart values. The API server must accept the manifests of each. */
import { timeoutFlag } from "../../parts/timeout-flag.ts";

export interface Variant {
  readonly name: string;
  readonly sets: readonly string[];
}

/** Kinds that other projects define; their CRDs here take any spec. */
const foreignKinds: readonly { readonly group: string; readonly kind: string; readonly version: string }[] = [
  { group: "cert-manager.io", kind: "Issuer", version: "v1" },
  { group: "cert-manager.io", kind: "Certificate", version: "v1" },
  { group: "monitoring.coreos.com", kind: "PodMonitor", version: "v1" },
  { group: "monitoring.coreos.com", kind: "ServiceMonitor", version: "v1" },
  { group: "monitoring.coreos.com", kind: "PrometheusRule", version: "v1" },
];

export async function defineForeignKinds(node) {
  const crds = foreignKinds.map(({ group, kind, version }) => {
    const plural = `${kind.toLowerCase()}s`;
    const schema = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };
    return {
      apiVersion: "apiextensions.k8s.io/v1",
      kind: "CustomResourceDefinition",
      metadata: { name: `${plural}.${group}` },
      spec: {
        group,
        scope: "Namespaced",
        names: { plural, kind },
        versions: [{ name: version, served: true, storage: true, schema }],
      },
    };
  });
  await node.exec(["kubectl", "apply", "-f", "-"], JSON.stringify({ apiVersion: "v1", kind: "List", items: crds }));
  await node.kubectl("wait", "--for=condition=Established", timeoutFlag(60), "crd", "--all");
}

export const variants: readonly Variant[] = [
  { name: "default values", sets: [] },
  {
    name: "network policies, alerts, HTTP/3, sidecars and webhook client verification",
    sets: [
      "networkPolicy.enabled=true,networkPolicy.webhookFrom[0].ipBlock.cidr=10.0.0.0/24",
      "monitoring.prometheusRule.enabled=true,monitoring.grafanaDashboard.enabled=true",
      "controller.config.templatingSettings.extraContext.http3.enabled=true",
      "controller.config.libraryRefs[0].name=mine,controller.config.libraryRefs[0].revision=a",
      "controller.sidecars[0].name=validator,controller.sidecars[0].image=validator",
      "controller.webhook.enabled=true,controller.webhook.clientCASecret=clients",
      "haproxy.initContainers[0].name=setup,haproxy.initContainers[0].image=setup",
      "haproxy.service.extraPorts[0].name=db,haproxy.service.extraPorts[0].port=5432",
      "haproxy.extraEnv[0].name=A,haproxy.extraEnv[0].value=b,haproxy.podSpec.dnsPolicy=Default",
    ],
  },
  {
    name: "HAProxy autoscaling and extra volumes",
    sets: [
      "haproxy.autoscaling.enabled=true",
      "haproxy.autoscaling.behavior.scaleDown.stabilizationWindowSeconds=600",
      "haproxy.autoscaling.metrics[0].type=Resource",
      "haproxy.autoscaling.metrics[0].resource.name=memory",
      "haproxy.autoscaling.metrics[0].resource.target.type=Utilization",
      "haproxy.autoscaling.metrics[0].resource.target.averageUtilization=80",
      "haproxy.extraVolumes[0].name=lua",
      "haproxy.extraVolumes[0].configMap.name=lua",
      "haproxy.extraVolumeMounts[0].name=lua",
      "haproxy.extraVolumeMounts[0].mountPath=/usr/local/share/lua",
    ],
  },
  {
    name: "a DaemonSet with host ports",
    sets: [
      "haproxy.kind=DaemonSet",
      "haproxy.hostPorts.http=80",
      "haproxy.hostPorts.https=443",
      "haproxy.service.type=ClusterIP",
    ],
  },
  {
    name: "fixed node ports, externalTrafficPolicy Local and single replicas",
    sets: [
      "controller.replicas=1",
      "haproxy.replicas=1",
      "haproxy.service.type=NodePort",
      "haproxy.service.externalTrafficPolicy=Local",
      "haproxy.service.http.nodePort=30080",
      "haproxy.service.https.nodePort=30443",
    ],
  },
  {
    name: "user-provided certificates and configuration",
    sets: [
      "tls.source=existing",
      "tls.agentSecret=a",
      "tls.controllerSecret=c",
      "config.create=false",
      "config.name=mine",
      "defaultCertificate.create=false",
      "ingressClass.create=false",
    ],
  },
  {
    name: "a cert-manager CA created by the chart, and Prometheus monitors",
    sets: [
      "tls.source=certManager",
      "monitoring.podMonitor.enabled=true",
      "monitoring.serviceMonitor.enabled=true",
      "monitoring.serviceMonitor.labels.release=prometheus",
    ],
  },
  {
    name: "an existing cert-manager ClusterIssuer",
    sets: [
      "tls.source=certManager",
      "tls.certManager.issuerRef.name=all",
      "tls.certManager.issuerRef.kind=ClusterIssuer",
    ],
  },
  {
    name: "custom labels, annotations, pod scheduling and RBAC",
    sets: [
      "fullnameOverride=edge",
      "commonLabels.team=edge",
      "commonAnnotations.team=edge",
      "ingressClass.default=true",
      "ingressClass.name=edge",
      "haproxy.nodeSelector.role=edge",
      "haproxy.tolerations[0].operator=Exists",
      "haproxy.priorityClassName=system-cluster-critical",
      "haproxy.podDisruptionBudget.minAvailable=1",
      "controller.extraEnv[0].name=TZ",
      "controller.extraEnv[0].value=UTC",
      "rbac.extraRules[0].apiGroups[0]=gateway.networking.k8s.io",
      "rbac.extraRules[0].resources[0]=httproutes",
      "rbac.extraRules[0].verbs[0]=get",
      "imagePullSecrets[0].name=pull",
    ],
  },
];
