/** The names and API behavior of the built-in resources. */

/** One built-in resource. Omitted flags are false. */
export interface Shape {
  readonly group: string;
  readonly version: string;
  readonly kind: string;
  readonly plural: string;
  readonly shortNames?: readonly string[];
  readonly categories?: readonly string[];
  readonly cluster?: true;
  readonly generation?: true;
  readonly status?: true;
  readonly scale?: true;
  readonly statusTakesMetadata?: true;
  readonly deleteReturnsObject?: true;
  readonly createOnUpdate?: true;
  readonly conditionalUpdate?: true;
  /** DELETE without a propagationPolicy orphans the dependents. */
  readonly orphansByDefault?: true;
  /** The paths that field selectors support, in addition to metadata.name and metadata.namespace. */
  readonly fields?: readonly string[];
}

/** The behavior of Pods and of the kinds that run them. */
const WORKLOAD = { categories: ["all"], generation: true, status: true, statusTakesMetadata: true } as const;

/** In the order of discovery. */
export const shapes: readonly Shape[] = [
  { group: "", version: "v1", kind: "ConfigMap", plural: "configmaps", shortNames: ["cm"] },
  { group: "", version: "v1", kind: "Endpoints", plural: "endpoints", shortNames: ["ep"] },
  {
    group: "",
    version: "v1",
    kind: "Event",
    plural: "events",
    shortNames: ["ev"],
    fields: [
      "involvedObject.kind",
      "involvedObject.namespace",
      "involvedObject.name",
      "involvedObject.uid",
      "involvedObject.apiVersion",
      "involvedObject.resourceVersion",
      "involvedObject.fieldPath",
      "reason",
      "reportingComponent",
      "source",
      "type",
    ],
  },
  {
    group: "",
    version: "v1",
    kind: "Namespace",
    plural: "namespaces",
    shortNames: ["ns"],
    cluster: true,
    status: true,
    statusTakesMetadata: true,
    deleteReturnsObject: true,
    fields: ["status.phase"],
  },
  {
    group: "",
    version: "v1",
    kind: "Node",
    plural: "nodes",
    shortNames: ["no"],
    cluster: true,
    status: true,
    statusTakesMetadata: true,
    fields: ["spec.unschedulable"],
  },
  {
    group: "",
    version: "v1",
    kind: "Pod",
    plural: "pods",
    shortNames: ["po"],
    ...WORKLOAD,
    deleteReturnsObject: true,
    fields: ["spec.nodeName", "spec.restartPolicy", "spec.serviceAccountName", "status.phase", "status.podIP"],
  },
  { group: "", version: "v1", kind: "Secret", plural: "secrets", fields: ["type"] },
  {
    group: "",
    version: "v1",
    kind: "ServiceAccount",
    plural: "serviceaccounts",
    shortNames: ["sa"],
    deleteReturnsObject: true,
  },
  {
    group: "",
    version: "v1",
    kind: "Service",
    plural: "services",
    shortNames: ["svc"],
    categories: ["all"],
    status: true,
    statusTakesMetadata: true,
    deleteReturnsObject: true,
    fields: ["spec.clusterIP", "spec.type"],
  },
  { group: "", version: "v1", kind: "LimitRange", plural: "limitranges", shortNames: ["limits"], createOnUpdate: true },
  {
    group: "",
    version: "v1",
    kind: "PersistentVolumeClaim",
    plural: "persistentvolumeclaims",
    shortNames: ["pvc"],
    status: true,
    statusTakesMetadata: true,
    deleteReturnsObject: true,
  },
  {
    group: "",
    version: "v1",
    kind: "ResourceQuota",
    plural: "resourcequotas",
    shortNames: ["quota"],
    status: true,
    statusTakesMetadata: true,
    deleteReturnsObject: true,
  },
  {
    group: "apps",
    version: "v1",
    kind: "DaemonSet",
    plural: "daemonsets",
    shortNames: ["ds"],
    ...WORKLOAD,
  },
  {
    group: "apps",
    version: "v1",
    kind: "Deployment",
    plural: "deployments",
    shortNames: ["deploy"],
    ...WORKLOAD,
    scale: true,
  },
  {
    group: "apps",
    version: "v1",
    kind: "ReplicaSet",
    plural: "replicasets",
    shortNames: ["rs"],
    ...WORKLOAD,
    scale: true,
    fields: ["status.replicas"],
  },
  {
    group: "apps",
    version: "v1",
    kind: "StatefulSet",
    plural: "statefulsets",
    shortNames: ["sts"],
    ...WORKLOAD,
    scale: true,
  },
  {
    group: "autoscaling",
    version: "v2",
    kind: "HorizontalPodAutoscaler",
    plural: "horizontalpodautoscalers",
    shortNames: ["hpa"],
    categories: ["all"],
    status: true,
    statusTakesMetadata: true,
  },
  {
    group: "batch",
    version: "v1",
    kind: "CronJob",
    plural: "cronjobs",
    shortNames: ["cj"],
    ...WORKLOAD,
  },
  {
    group: "batch",
    version: "v1",
    kind: "Job",
    plural: "jobs",
    ...WORKLOAD,
    orphansByDefault: true,
    fields: ["status.successful"],
  },
  {
    group: "networking.k8s.io",
    version: "v1",
    kind: "Ingress",
    plural: "ingresses",
    shortNames: ["ing"],
    generation: true,
    status: true,
    statusTakesMetadata: true,
  },
  {
    group: "networking.k8s.io",
    version: "v1",
    kind: "IngressClass",
    plural: "ingressclasses",
    cluster: true,
    generation: true,
  },
  {
    group: "networking.k8s.io",
    version: "v1",
    kind: "NetworkPolicy",
    plural: "networkpolicies",
    shortNames: ["netpol"],
    generation: true,
  },
  {
    group: "policy",
    version: "v1",
    kind: "PodDisruptionBudget",
    plural: "poddisruptionbudgets",
    shortNames: ["pdb"],
    generation: true,
    status: true,
    statusTakesMetadata: true,
    conditionalUpdate: true,
  },
  {
    group: "rbac.authorization.k8s.io",
    version: "v1",
    kind: "ClusterRoleBinding",
    plural: "clusterrolebindings",
    cluster: true,
    createOnUpdate: true,
  },
  {
    group: "rbac.authorization.k8s.io",
    version: "v1",
    kind: "ClusterRole",
    plural: "clusterroles",
    cluster: true,
    createOnUpdate: true,
  },
  {
    group: "rbac.authorization.k8s.io",
    version: "v1",
    kind: "RoleBinding",
    plural: "rolebindings",
    createOnUpdate: true,
  },
  { group: "rbac.authorization.k8s.io", version: "v1", kind: "Role", plural: "roles", createOnUpdate: true },
  {
    group: "admissionregistration.k8s.io",
    version: "v1",
    kind: "MutatingWebhookConfiguration",
    plural: "mutatingwebhookconfigurations",
    categories: ["api-extensions"],
    cluster: true,
    generation: true,
    conditionalUpdate: true,
  },
  {
    group: "admissionregistration.k8s.io",
    version: "v1",
    kind: "ValidatingWebhookConfiguration",
    plural: "validatingwebhookconfigurations",
    categories: ["api-extensions"],
    cluster: true,
    generation: true,
    conditionalUpdate: true,
  },
  {
    group: "scheduling.k8s.io",
    version: "v1",
    kind: "PriorityClass",
    plural: "priorityclasses",
    shortNames: ["pc"],
    cluster: true,
    generation: true,
  },
  { group: "discovery.k8s.io", version: "v1", kind: "EndpointSlice", plural: "endpointslices", generation: true },
  {
    group: "coordination.k8s.io",
    version: "v1",
    kind: "Lease",
    plural: "leases",
    createOnUpdate: true,
    conditionalUpdate: true,
  },
];
