// Generated from crds/ by `npm run generate crds`. Do not edit.
import type { KubeObject } from "../stores/types.ts";

/**
 * HAProxyTemplateConfig defines the watched resources, the templates and the deployment settings of one controller.
 */
export interface HAProxyTemplateConfig extends KubeObject {
  readonly apiVersion: "haproxy-haptic.org/v1alpha1";
  readonly kind: "HAProxyTemplateConfig";
  readonly spec: HAProxyTemplateConfigSpec;
  readonly status?: HAProxyTemplateConfigStatus;
}

/**
 * Watched resources, templates and controller settings.
 */
export interface HAProxyTemplateConfigSpec {
  readonly credentialsSecretRef?: SecretReference;
  readonly podSelector?: PodSelector;
  /**
   * Kubernetes resources to watch; templates read an entry as resources.NAME.
   */
  readonly watchedResources?: {
    readonly [k: string]: WatchedResource;
  };
  /**
   * JSONPath expressions of fields that are removed from every watched object before it is indexed.
   */
  readonly watchedResourcesIgnoreFields?: readonly string[];
  /**
   * HAProxyTemplateLibrary objects whose content is merged into this configuration; later ones win over earlier ones, this object's own content wins last.
   */
  readonly libraryRefs?: readonly LibraryReference[];
  readonly haproxyConfig?: HAProxyConfigTemplate;
  /**
   * Reusable template fragments by name, included with {{ render "NAME" }} or {{ render_glob "PATTERN" }}.
   */
  readonly templateSnippets?: {
    readonly [k: string]: TemplateSnippet;
  };
  /**
   * HAProxy map files by file name; templates reach a path with pathResolver.GetPath("NAME", "map").
   */
  readonly maps?: {
    readonly [k: string]: MapTemplate;
  };
  /**
   * General auxiliary files by file name, such as error pages; templates reach a path with pathResolver.GetPath("NAME", "file").
   */
  readonly files?: {
    readonly [k: string]: FileTemplate;
  };
  /**
   * Certificate files by name, typically assembled from watched Secrets; templates reach a path with pathResolver.GetPath("NAME", "cert").
   */
  readonly sslCertificates?: {
    readonly [k: string]: CertificateTemplate;
  };
  /**
   * Templates of Kubernetes resources that the controller applies by server-side apply.
   */
  readonly k8sResources?: {
    readonly [k: string]: ResourceTemplate;
  };
  readonly templatingSettings?: TemplatingSettings;
  /**
   * Tests that the configuration carries, by name. The name `_global` is the baseline shared by all tests.
   */
  readonly validationTests?: {
    readonly [k: string]: ValidationTest;
  };
  /**
   * Sidecars that validate rendered files.
   */
  readonly validators?: readonly Validator[];
  readonly controller?: ControllerSettings;
  readonly logging?: LoggingSettings;
  readonly dataplane?: DataplaneSettings;
}

/**
 * Informational reference to the agent credentials Secret. The controller uses --secret-name or SECRET_NAME instead.
 */
export interface SecretReference {
  /**
   * Name of the Secret.
   */
  readonly name: string;
  /**
   * Unused; the controller looks in its own namespace.
   */
  readonly namespace?: string;
}

/**
 * Labels of the HAProxy pods that the controller manages.
 */
export interface PodSelector {
  /**
   * Labels that a pod must carry, at least one.
   */
  readonly matchLabels: {
    readonly [k: string]: string;
  };
}

/**
 * One watched resource.
 */
export interface WatchedResource {
  /**
   * `v1` or `group/version`. Exactly one of apiVersion and apiVersions is required.
   */
  readonly apiVersion?: string;
  /**
   * Candidates in order of preference; the first that the cluster serves is watched.
   */
  readonly apiVersions?: readonly string[];
  /**
   * Whether the entry is dropped, with everything that requires it, while no candidate is served.
   */
  readonly optional?: boolean;
  /**
   * Plural resource name, such as ingresses.
   */
  readonly resources: string;
  /**
   * JSONPath expressions whose values, in this order, are an object's index key. At least one is needed.
   */
  readonly indexBy?: readonly string[];
  /**
   * Watch only these namespaces, so that Roles are sufficient. The default is all namespaces.
   */
  readonly namespaces?: readonly string[];
  /**
   * Label selector that the API server applies: k=v[,k=v], equality only.
   */
  readonly labelSelector?: string;
  /**
   * Filter of the form field.path=value, on any field.
   */
  readonly fieldSelector?: string;
  /**
   * full caches whole objects; on-demand fetches an object when a template reads it.
   */
  readonly store?: "full" | "on-demand";
  /**
   * Whether the admission webhook validates creates and updates of this resource.
   */
  readonly enableValidationWebhook?: boolean;
  /**
   * For an optional resource, the key of another entry. While the cluster serves that one but not this one, this one is reported as missing and has no objects, and the snippets that require it stay.
   */
  readonly neededBy?: string;
  /**
   * For a policy, the keys of the entries whose changes can give it a new target. Such a change reopens this watch if it is quiet, so that a dead connection cannot hide a policy.
   */
  readonly attachesTo?: readonly string[];
  /**
   * Set it for credentials and grants. A quarantined object is left out instead of keeping its last accepted revision, and a deletion is never held back. On-demand stores always behave this way.
   */
  readonly failClosed?: boolean;
  /**
   * JSONPaths of the objects that a policy protects, such as spec.targetRefs[*]. If a quarantined edit adds a value there, no earlier revision is served.
   */
  readonly failClosedOnNew?: readonly string[];
  /**
   * Not supported. It is stored for Go HAPTIC, which shares this CRD during a migration.
   */
  readonly namespacesSetting?: string;
  /**
   * How long to batch further changes after one, such as 250ms. Empty or invalid means 100ms; 0 disables debouncing.
   */
  readonly debounceInterval?: string;
  /**
   * JSONPath expressions of fields that are dropped, besides watchedResourcesIgnoreFields; [*] selects every element.
   */
  readonly ignoreFields?: readonly string[];
}

/**
 * One reference.
 */
export interface LibraryReference {
  /**
   * Name of a HAProxyTemplateLibrary in this object's namespace.
   */
  readonly name: string;
  /**
   * Must equal that object's spec.revision.
   */
  readonly revision: string;
}

/**
 * The main HAProxy configuration. Exactly one object of a merged set supplies it.
 */
export interface HAProxyConfigTemplate {
  /**
   * Text of haproxy.cfg.
   */
  readonly template: string;
  /**
   * Processors that transform the rendered text before it is used; they run one after another.
   */
  readonly postProcessing?: readonly PostProcessor[];
}

/**
 * One processor.
 */
export interface PostProcessor {
  /**
   * What the processor does: regex_replace works line by line, template renders a template that sees the text as `input`.
   */
  readonly type: "regex_replace" | "template";
  /**
   * Parameters of the type: `pattern` and `replace` for regex_replace, `source` for template.
   */
  readonly params: {
    readonly [k: string]: string;
  };
}

/**
 * One template fragment.
 */
export interface TemplateSnippet {
  /**
   * Text of the fragment.
   */
  readonly template: string;
  /**
   * Names of watchedResources entries. When an optional one of them is not served, the snippet is stripped from the effective configuration.
   */
  readonly requires?: readonly string[];
  readonly incremental?: IncrementalSnippet;
}

/**
 * Renders the snippet once for each watched object and reuses its output until that object, or something else it read, changes.
 */
export interface IncrementalSnippet {
  /**
   * Name of the watchedResources entry whose objects the snippet renders. Exactly one of source and bindingsTemplate is required, except in a function.
   */
  readonly source?: string;
  /**
   * Template of one JSON object: names of watched resources to immutable props.
   */
  readonly bindingsTemplate?: string;
  /**
   * resourceProjection publishes one exactly indexed object without running the snippet's template. function runs the template once for each distinct shared.Call. Absent or empty, it runs for each object.
   */
  readonly mode?: "" | "resourceProjection" | "function";
  /**
   * Whether the snippet also runs for a quarantined object that has no accepted revision, with renderSubject.rejected set. It should then publish only what the object claims, such as its paths.
   */
  readonly runsWhenRejected?: boolean;
  /**
   * Field paths; the snippet is active for an object only when at least one of them exists in it.
   */
  readonly whenAnyPathExists?: readonly string[];
  /**
   * Snippets of one group share keyed results. Without it the snippet's own name is its group.
   */
  readonly group?: string;
  /**
   * Execution hint, accepted for compatibility. It has no effect.
   */
  readonly root?: string;
  /**
   * Side effects that the snippet may use.
   */
  readonly effects?: readonly (
    | "deriveResource"
    | "recordEvent"
    | "backendPlan"
    | "publishValue"
    | "statusPatch"
    | "registerFile"
  )[];
  /**
   * Publication groups that must exist and that the snippet reads.
   */
  readonly consumes?: readonly string[];
  /**
   * Publication groups that may be absent when each of their producers was stripped.
   */
  readonly optionalConsumes?: readonly string[];
}

/**
 * One map file.
 */
export interface MapTemplate {
  /**
   * Template of the map, with one key and value per line.
   */
  readonly template: string;
  /**
   * Whether the order of the entries matters. Absent means true. Set false for maps read with map_str, map_beg, map_ip or map_str_int, whose entries are then changed one by one at run time. (Not defaulted by the schema: a configuration that overrides a library's map keeps the library's value.)
   */
  readonly ordered?: boolean;
  /**
   * Processors that transform the rendered text before it is used; they run one after another.
   */
  readonly postProcessing?: readonly PostProcessor[];
}

/**
 * One general file.
 */
export interface FileTemplate {
  /**
   * Text of the file.
   */
  readonly template: string;
  /**
   * Whether a change of the file reloads HAProxy. Absent means true. Set false for a file that a sidecar owns and HAProxy never opens. (Not defaulted by the schema: a configuration that overrides a library's file keeps the library's value.)
   */
  readonly reloadOnPush?: boolean;
  /**
   * Processors that transform the rendered text before it is used; they run one after another.
   */
  readonly postProcessing?: readonly PostProcessor[];
}

/**
 * One certificate file.
 */
export interface CertificateTemplate {
  /**
   * Text of the file: certificate chain and private key in PEM form.
   */
  readonly template: string;
  /**
   * Processors that transform the rendered text before it is used; they run one after another.
   */
  readonly postProcessing?: readonly PostProcessor[];
}

/**
 * One template of one or more YAML documents.
 */
export interface ResourceTemplate {
  /**
   * YAML documents; each declares apiVersion, kind and metadata.name.
   */
  readonly template: string;
  /**
   * Processors that transform the rendered text before it is used; they run one after another.
   */
  readonly postProcessing?: readonly PostProcessor[];
  /**
   * Not supported. It is stored for Go HAPTIC, which shares this CRD during a migration.
   */
  readonly sensitive?: boolean;
  /**
   * Dotted field paths whose rendered value holds only when the object is created; later the live value is kept.
   */
  readonly createOnlyFields?: readonly string[];
}

/**
 * Template engine settings and custom variables.
 */
export interface TemplatingSettings {
  /**
   * Values that templates read as extraContext.
   */
  readonly extraContext?: {
    readonly [k: string]: unknown;
  };
  /**
   * Replaces this configuration's extraContext in validation tests.
   */
  readonly testExtraContext?: {
    readonly [k: string]: unknown;
  };
  /**
   * The template engine; scriggo is the only one.
   */
  readonly engine?: "scriggo";
}

/**
 * One test.
 */
export interface ValidationTest {
  /**
   * Description of the test.
   */
  readonly description?: string;
  /**
   * Objects that the stores hold, by watchedResources entry; `haproxy-pods` is reserved for the HAProxy pods.
   */
  readonly fixtures?: {
    /**
     * Items: One Kubernetes object; apiVersion and kind may be left out.
     */
    readonly [k: string]: readonly {
      readonly [k: string]: unknown;
    }[];
  };
  /**
   * Assertions on the rendered output.
   */
  readonly assertions?: readonly TestAssertion[];
  /**
   * The time that templates and requests see, as an RFC 3339 timestamp.
   */
  readonly now?: string;
  /**
   * Mock responses for http.Fetch.
   */
  readonly httpResources?: readonly TestHttpResource[];
  /**
   * Servers of a previous deployment: backend, then server; templates see them as currentConfig.ServerIndex.
   */
  readonly currentServers?: {
    /**
     * Servers of one backend by name.
     */
    readonly [k: string]: {
      readonly [k: string]: TestServer;
    };
  };
  /**
   * Deprecated: a raw haproxy.cfg whose servers are taken as currentServers.
   */
  readonly currentConfig?: string;
  /**
   * General files of a previous deployment: file name to content.
   */
  readonly currentFiles?: {
    readonly [k: string]: string;
  };
  /**
   * Secret files of a previous deployment: file name to content.
   */
  readonly currentSensitiveFiles?: {
    readonly [k: string]: string;
  };
  /**
   * Values that override templatingSettings.extraContext in this test.
   */
  readonly extraContext?: {
    readonly [k: string]: unknown;
  };
  /**
   * Not supported. It is stored for Go HAPTIC, which shares this CRD during a migration.
   */
  readonly useDeploymentWatchScopes?: boolean;
  /**
   * The test is skipped on an older HAProxy.
   */
  readonly minHAProxyVersion?: string;
  /**
   * Names of watchedResources entries. When an optional one of them is not served, the test is stripped from the effective configuration.
   */
  readonly requires?: readonly string[];
  /**
   * Schema field paths, `NAME.path`; when one of them is absent the test is stripped.
   */
  readonly requiresFields?: readonly string[];
}

/**
 * One assertion.
 */
export interface TestAssertion {
  /**
   * Kind of assertion.
   */
  readonly type:
    | "haproxy_valid"
    | "contains"
    | "not_contains"
    | "not_exists"
    | "match_count"
    | "equals"
    | "jsonpath"
    | "match_order"
    | "deterministic"
    | "request";
  /**
   * Description of the assertion.
   */
  readonly description?: string;
  /**
   * Output to check. One of haproxy.cfg (the default), map:NAME, file:NAME, cert:NAME, crt-list:NAME, k8s:NAME, status:NAMESPACE/NAME:PHASE, events or rendering_error.
   */
  readonly target?: string;
  /**
   * Regular expression (RE2).
   */
  readonly pattern?: string;
  /**
   * Expected value as a string; quote numbers.
   */
  readonly expected?: string;
  /**
   * Path into the render context.
   */
  readonly jsonpath?: string;
  /**
   * Regular expressions whose first matches must come in this order.
   */
  readonly patterns?: readonly string[];
  readonly request?: TestRequest;
  /**
   * The verdict of each auth service and WAF that the request passes.
   */
  readonly verdicts?: readonly TestVerdict[];
  readonly expect?: TestExpectation;
}

/**
 * The request that an assertion of the type request sends.
 */
export interface TestRequest {
  /**
   * URL as a client would request it.
   */
  readonly url: string;
  /**
   * The default is GET.
   */
  readonly method?: string;
  /**
   * Header values by name.
   */
  readonly headers?: {
    readonly [k: string]: string;
  };
  /**
   * Request body.
   */
  readonly body?: string;
  /**
   * IP address of the client. The default is 192.0.2.1.
   */
  readonly client?: string;
  /**
   * The Gateway that gets the request, as NAME or NAMESPACE/NAME.
   */
  readonly gateway?: string;
}

/**
 * One verdict.
 */
export interface TestVerdict {
  /**
   * A Service as NAME or NAMESPACE/NAME, the host of an auth URL, waf, or an SPOE engine.
   */
  readonly service: string;
  /**
   * What the service decides.
   */
  readonly verdict: "allow" | "deny" | "unavailable";
  /**
   * Status of an auth service's response. The default is 200, 403 or 503.
   */
  readonly status?: number;
  /**
   * Headers of an auth service's response.
   */
  readonly headers?: {
    readonly [k: string]: string;
  };
  /**
   * The variables that an SPOP agent sets, by full name.
   */
  readonly variables?: {
    readonly [k: string]: string;
  };
}

/**
 * The expected result of the request.
 */
export interface TestExpectation {
  /**
   * Status of the response, or 0 if HAProxy closes the connection.
   */
  readonly status?: number;
  /**
   * Why HAProxy answers itself, as in the access log.
   */
  readonly reason?: string;
  /**
   * The Service whose pod answers, as NAME or NAMESPACE/NAME, or the name of the backend.
   */
  readonly backend?: string;
  /**
   * The path and query that the pod gets.
   */
  readonly path?: string;
  /**
   * Headers that the pod gets. An empty value means that the header is absent.
   */
  readonly requestHeaders?: {
    readonly [k: string]: string;
  };
  /**
   * Headers that the client gets. An empty value means that the header is absent.
   */
  readonly responseHeaders?: {
    readonly [k: string]: string;
  };
  /**
   * Text that the body of the response contains.
   */
  readonly body?: string;
}

/**
 * One mock response.
 */
export interface TestHttpResource {
  /**
   * URL passed to http.Fetch, or * for every URL without an entry.
   */
  readonly url: string;
  /**
   * Response body.
   */
  readonly content?: string;
  /**
   * Whether newer content is awaiting validation.
   */
  readonly pending?: boolean;
}

/**
 * One server.
 */
export interface TestServer {
  /**
   * Address of the server.
   */
  readonly address?: string;
  /**
   * Port of the server.
   */
  readonly port?: number;
}

/**
 * One validator.
 */
export interface Validator {
  /**
   * RFC 1123 label, unique among the validators.
   */
  readonly name: string;
  /**
   * Absolute path of a Unix domain socket in the controller's pod.
   */
  readonly socketPath: string;
  /**
   * Glob patterns of the rendered paths to validate.
   */
  readonly files: readonly string[];
  /**
   * Glob patterns of rendered paths that are sent along as data.
   */
  readonly dataFiles?: readonly string[];
  /**
   * How long one request may take, in milliseconds.
   */
  readonly timeoutMs?: number;
  /**
   * How many connections may be open at once.
   */
  readonly maxConnections?: number;
}

/**
 * Settings of the controller itself.
 */
export interface ControllerSettings {
  readonly leaderElection?: LeaderElectionSettings;
  /**
   * Not supported. It is stored for Go HAPTIC, which shares this CRD during a migration.
   */
  readonly renderGateInterval?: string;
  readonly configPublishing?: ConfigPublishingSettings;
}

/**
 * Leader election settings.
 */
export interface LeaderElectionSettings {
  /**
   * Whether replicas elect a leader.
   */
  readonly enabled?: boolean;
  /**
   * Name of the Lease; empty means haptic-leader.
   */
  readonly leaseName?: string;
  /**
   * How long standby replicas wait after the last renewal before taking over.
   */
  readonly leaseDuration?: string;
  /**
   * How long the leader tries to renew before stepping down.
   */
  readonly renewDeadline?: string;
  /**
   * How long to wait between attempts.
   */
  readonly retryPeriod?: string;
}

/**
 * How rendered configurations are stored in HAProxyCfg objects.
 */
export interface ConfigPublishingSettings {
  /**
   * Size in bytes above which content is compressed. 0 counts as not set.
   */
  readonly compressionThreshold?: number;
}

/**
 * Logging settings.
 */
export interface LoggingSettings {
  /**
   * TRACE, DEBUG, INFO, WARN or ERROR, in any case. Empty means the environment variable LOG_LEVEL, else INFO.
   */
  readonly level?: string;
}

/**
 * Agent connection, timeouts, rate limits and paths in the HAProxy pods.
 */
export interface DataplaneSettings {
  /**
   * Port of the agent.
   */
  readonly port?: number;
  /**
   * Minimum time between reloads of a pod; at most 60s.
   */
  readonly minDeploymentInterval?: string;
  /**
   * How often each pod verifies its files.
   */
  readonly driftPreventionInterval?: string;
  /**
   * Timeout for one apply, including its reload.
   */
  readonly deploymentTimeout?: string;
  /**
   * Minimum time between publications of the rendered configuration.
   */
  readonly configPublishInterval?: string;
  /**
   * Timeout for a reload's result; at most 60s.
   */
  readonly reloadVerificationTimeout?: string;
  /**
   * Timeout for each request that synchronizes a pod.
   */
  readonly syncTimeout?: string;
  /**
   * Directory of the map files in the HAProxy pod.
   */
  readonly mapsDir?: string;
  /**
   * Directory of the certificates in the HAProxy pod.
   */
  readonly sslCertsDir?: string;
  /**
   * Directory of the general files in the HAProxy pod.
   */
  readonly generalStorageDir?: string;
  /**
   * Directory of the files of kind secret in the HAProxy pod. The default is secrets, beside mapsDir.
   */
  readonly secretsDir?: string;
  /**
   * Path of haproxy.cfg in the HAProxy pod.
   */
  readonly configFile?: string;
}

/**
 * Validation status of the configuration.
 */
export interface HAProxyTemplateConfigStatus {
  /**
   * The metadata.generation that the status reflects.
   */
  readonly observedGeneration?: number;
  /**
   * The kinds that k8sResources and statusPatch have written. The controller uses it to clean up after a restart.
   */
  readonly writeBack?: {
    readonly [k: string]: unknown;
  };
  /**
   * When the configuration last passed validation.
   */
  readonly lastValidated?: string;
  /**
   * Outcome of the last validation.
   */
  readonly validationStatus?: "Valid" | "Invalid" | "Unknown";
  /**
   * Human-readable summary.
   */
  readonly validationMessage?: string;
  /**
   * Errors with their source locations. Empty while valid.
   */
  readonly validationErrors?: readonly string[];
  /**
   * Conditions by type. Validated has the reasons ValidationSucceeded, ConfigInvalid, HAProxyValidationFailed and LoadGateFailed. While it is false, Stalled or Reconciling is true.
   */
  readonly conditions?: readonly Condition[];
}

/**
 * One condition, as metav1.Condition.
 */
export interface Condition {
  /**
   * Type of the condition.
   */
  readonly type: string;
  /**
   * Status of the condition.
   */
  readonly status: "True" | "False" | "Unknown";
  /**
   * The metadata.generation that the condition reflects.
   */
  readonly observedGeneration?: number;
  /**
   * When the status last changed.
   */
  readonly lastTransitionTime: string;
  /**
   * Reason in one CamelCase word.
   */
  readonly reason: string;
  /**
   * Human-readable details.
   */
  readonly message?: string;
}

/**
 * HAProxyTemplateLibrary holds reusable templates and tests that configurations include through libraryRefs.
 */
export interface HAProxyTemplateLibrary extends KubeObject {
  readonly apiVersion: "haproxy-haptic.org/v1alpha1";
  readonly kind: "HAProxyTemplateLibrary";
  readonly spec: HAProxyTemplateLibrarySpec;
  readonly status?: HAProxyTemplateLibraryStatus;
}

/**
 * Shared templates and tests. A library cannot set watches, pod selectors or controller settings.
 */
export interface HAProxyTemplateLibrarySpec {
  /**
   * Identifies this content to the configurations that refer to it. The controller compares it and never derives it.
   */
  readonly revision: string;
  /**
   * Names of watchedResources entries that are added to the requires of each snippet and validation test of this library. One whose own list is empty requires nothing.
   */
  readonly requires?: readonly string[];
  readonly haproxyConfig?: HAProxyConfigTemplate;
  /**
   * Reusable template fragments by name, included with {{ render "NAME" }} or {{ render_glob "PATTERN" }}.
   */
  readonly templateSnippets?: {
    readonly [k: string]: TemplateSnippet;
  };
  /**
   * HAProxy map files by file name; templates reach a path with pathResolver.GetPath("NAME", "map").
   */
  readonly maps?: {
    readonly [k: string]: MapTemplate;
  };
  /**
   * General auxiliary files by file name, such as error pages; templates reach a path with pathResolver.GetPath("NAME", "file").
   */
  readonly files?: {
    readonly [k: string]: FileTemplate;
  };
  /**
   * Certificate files by name, typically assembled from watched Secrets; templates reach a path with pathResolver.GetPath("NAME", "cert").
   */
  readonly sslCertificates?: {
    readonly [k: string]: CertificateTemplate;
  };
  /**
   * Templates of Kubernetes resources that the controller applies by server-side apply.
   */
  readonly k8sResources?: {
    readonly [k: string]: ResourceTemplate;
  };
  readonly templatingSettings?: TemplatingSettings;
  /**
   * Tests that the configuration carries, by name. The name `_global` is the baseline shared by all tests.
   */
  readonly validationTests?: {
    readonly [k: string]: ValidationTest;
  };
}

/**
 * Status of the library. Validation results appear on the configurations that reference it.
 */
export interface HAProxyTemplateLibraryStatus {
  /**
   * The metadata.generation that the status reflects.
   */
  readonly observedGeneration?: number;
  /**
   * Conditions by type.
   */
  readonly conditions?: readonly Condition[];
}

/**
 * HAProxyCfg is the active haproxy.cfg, published by the controller. Editing it does not change running pods.
 */
export interface HAProxyCfg extends KubeObject {
  readonly apiVersion: "haproxy-haptic.org/v1alpha1";
  readonly kind: "HAProxyCfg";
  readonly spec: HAProxyCfgSpec;
  readonly status?: HAProxyCfgStatus;
}

/**
 * The rendered haproxy.cfg.
 */
export interface HAProxyCfgSpec {
  /**
   * Path of haproxy.cfg in the HAProxy pod.
   */
  readonly path: string;
  /**
   * The configuration, base64-encoded if compressed.
   */
  readonly content: string;
  /**
   * SHA-256 of the uncompressed content, in hexadecimal with the prefix sha256.
   */
  readonly checksum: string;
  /**
   * The content is compressed with zstd and written in base64.
   */
  readonly compressed?: boolean;
}

/**
 * Validation and deployment status.
 */
export interface HAProxyCfgStatus {
  /**
   * The metadata.generation that the status reflects.
   */
  readonly observedGeneration?: number;
  readonly auxiliaryFiles?: AuxiliaryFiles;
  readonly metadata?: PublishedFigures;
  readonly objectWarnings?: ObjectWarningSummary;
  /**
   * Inputs that the leader cannot read. Absent if there are none.
   */
  readonly lostInputs?: readonly LostInput[];
  /**
   * Rendered objects and status patches that the controller cannot write. Absent if there are none.
   */
  readonly failedWrites?: readonly FailedWrite[];
  /**
   * Backends and routes whose recent requests failed, Services without a ready endpoint, then routes that reject requests. Absent if there are none.
   */
  readonly backendFindings?: readonly BackendFinding[];
  /**
   * Backends with ready servers that HAProxy cannot use, unavailable ones first. Absent if there are none.
   */
  readonly failingBackends?: readonly FailingBackend[];
  /**
   * Deployment status of each HAProxy pod.
   */
  readonly deployedToPods?: readonly DeployedToPod[];
  /**
   * The conditions ConfigValidated (HAProxy accepts the newest render), ConfigPinned (it rejected two in a row), Synced (this object is current) and Ready (every pod runs it).
   */
  readonly conditions?: readonly Condition[];
}

/**
 * The objects that hold the other files of the configuration.
 */
export interface AuxiliaryFiles {
  /**
   * ID of the file set. The lists match spec when it equals the annotation haproxy-haptic.org/auxiliary-set-id.
   */
  readonly setID?: string;
  /**
   * Maps.
   */
  readonly mapFiles?: readonly FileReference[];
  /**
   * General files.
   */
  readonly generalFiles?: readonly FileReference[];
  /**
   * The crt-list files.
   */
  readonly crtListFiles?: readonly FileReference[];
  /**
   * Secrets with certificates and their keys.
   */
  readonly sslCertificates?: readonly FileReference[];
  /**
   * Secrets with CA certificates.
   */
  readonly sslCaFiles?: readonly FileReference[];
}

/**
 * An object that holds one file.
 */
export interface FileReference {
  /**
   * Kind of the object.
   */
  readonly kind: string;
  /**
   * Name of the object.
   */
  readonly name: string;
  /**
   * Namespace of the object.
   */
  readonly namespace?: string;
}

/**
 * Size and timestamps of the published configuration.
 */
export interface PublishedFigures {
  /**
   * Size of haproxy.cfg in bytes.
   */
  readonly contentSize?: number;
  /**
   * Total size of all files in bytes.
   */
  readonly totalSize?: number;
  /**
   * When it was rendered.
   */
  readonly renderedAt?: string;
  /**
   * When HAProxy accepted it.
   */
  readonly validatedAt?: string;
}

/**
 * The standing warnings on watched objects, including quarantined ones. Absent if there are none.
 */
export interface ObjectWarningSummary {
  /**
   * Number of objects with a warning.
   */
  readonly objects: number;
  /**
   * The most frequent reasons.
   */
  readonly reasons: readonly WarningsOfReason[];
}

/**
 * The warnings with one reason.
 */
export interface WarningsOfReason {
  /**
   * The reason of their Events.
   */
  readonly reason: string;
  /**
   * Number of objects with such a warning.
   */
  readonly objects: number;
  /**
   * The first warnings, by object.
   */
  readonly examples: readonly WarningExample[];
}

/**
 * A warning.
 */
export interface WarningExample {
  /**
   * The object, as `Kind namespace/name`.
   */
  readonly object: string;
  /**
   * The start of the Event's message.
   */
  readonly message: string;
}

/**
 * An input that is stale or missing.
 */
export interface LostInput {
  /**
   * The watched resource or object.
   */
  readonly object: string;
  /**
   * The reason of the fault, such as WatchFailed or KindMissing.
   */
  readonly reason: string;
  /**
   * The error.
   */
  readonly message: string;
}

/**
 * A write that fails.
 */
export interface FailedWrite {
  /**
   * The object that is written.
   */
  readonly object: string;
  /**
   * ResourceApplyFailed or StatusPatchFailed.
   */
  readonly reason: string;
  /**
   * The error.
   */
  readonly message: string;
}

/**
 * A problem of a backend.
 */
export interface BackendFinding {
  /**
   * Name of the backend in haproxy.cfg, or the access log's route.
   */
  readonly name: string;
  /**
   * The backend's Service, or the object that it was rendered for, as `Kind namespace/name`.
   */
  readonly object: string;
  /**
   * The main cause, such as ResponseTimeout, PodErrors or NoEndpoints.
   */
  readonly reason: string;
  /**
   * An error if no request succeeds, otherwise a warning.
   */
  readonly severity: "error" | "warning";
  /**
   * How many requests failed, and how.
   */
  readonly message: string;
}

/**
 * A backend with failing servers.
 */
export interface FailingBackend {
  /**
   * Name of the backend in haproxy.cfg.
   */
  readonly name: string;
  /**
   * The backend's Service, or the object that it was rendered for, as `Kind namespace/name`.
   */
  readonly object: string;
  /**
   * BackendUnavailable if an HAProxy pod can use none of the servers, otherwise ServersFailing.
   */
  readonly reason: "BackendUnavailable" | "ServersFailing";
  /**
   * How many servers fail, and how.
   */
  readonly message: string;
  /**
   * Number of ready servers for which no HAProxy pod reports a failure.
   */
  readonly usable: number;
  /**
   * Number of HAProxy pods that responded.
   */
  readonly reportingPods: number;
  /**
   * The first eight failing servers.
   */
  readonly servers: readonly FailingBackendServer[];
}

/**
 * A failing server.
 */
export interface FailingBackendServer {
  /**
   * Name of the server in its backend.
   */
  readonly name: string;
  /**
   * Address and port of the server.
   */
  readonly address: string;
  /**
   * Down by a health check, ejected by the agent, refusing connections, or not answering them.
   */
  readonly state: "down" | "ejected" | "refusing" | "unreachable";
  /**
   * Number of HAProxy pods that report the failure.
   */
  readonly pods: number;
}

/**
 * Deployment status of one pod.
 */
export interface DeployedToPod {
  /**
   * Name of the HAProxy pod.
   */
  readonly podName: string;
  /**
   * UID of the pod.
   */
  readonly podUID?: string;
  /**
   * Container ID of the pod's agent.
   */
  readonly podRuntimeID?: string;
  /**
   * Checksum of the pod's configuration. Equals spec.checksum when the pod is up to date.
   */
  readonly checksum?: string;
  /**
   * ID of the last plan that the pod accepted.
   */
  readonly appliedPlanID?: string;
  /**
   * ID of the plan that HAProxy serves. Differs from appliedPlanID while a reload is pending.
   */
  readonly runningPlanID?: string;
  /**
   * How the plan was applied. Empty if unknown.
   */
  readonly mode?: "" | "runtime" | "file_only" | "reload" | "scheduled" | "noop" | "rejected";
  /**
   * Reasons for a reload, most significant first. If the list is truncated, the last entry counts the rest.
   */
  readonly reasons?: readonly string[];
  /**
   * When the pod accepted the plan.
   */
  readonly deployedAt?: string;
  /**
   * When an apply last reloaded the pod's HAProxy.
   */
  readonly lastReloadAt?: string;
  /**
   * Error of the last apply. Cleared by a success.
   */
  readonly lastError?: string;
  /**
   * When the consecutive failures began.
   */
  readonly lastErrorAt?: string;
  /**
   * Number of consecutive failed applies.
   */
  readonly consecutiveErrors?: number;
}

/**
 * HAProxyMapFile is an immutable map of a published HAProxyCfg, named by a hash of its content.
 */
export interface HAProxyMapFile extends KubeObject {
  readonly apiVersion: "haproxy-haptic.org/v1alpha1";
  readonly kind: "HAProxyMapFile";
  readonly spec: HAProxyMapFileSpec;
  readonly status?: HAProxyMapFileStatus;
}

/**
 * The file.
 */
export interface HAProxyMapFileSpec {
  /**
   * Name of the map.
   */
  readonly mapName: string;
  /**
   * Path relative to HAProxy's base directory.
   */
  readonly path: string;
  /**
   * The map entries, base64-encoded if compressed.
   */
  readonly entries?: string;
  /**
   * The file has no bytes. Go HAPTIC sets this in place of entries.
   */
  readonly empty?: boolean;
  /**
   * SHA-256 of the uncompressed content, in hexadecimal with the prefix sha256.
   */
  readonly checksum: string;
  /**
   * The content is compressed with zstd and written in base64.
   */
  readonly compressed?: boolean;
  /**
   * Uncompressed size in bytes; at most 64 MiB.
   */
  readonly size?: number;
}

/**
 * Deployment status of the file. The HAProxyCfg has the plan IDs and reload reasons.
 */
export interface HAProxyMapFileStatus {
  /**
   * The metadata.generation that the status reflects.
   */
  readonly observedGeneration?: number;
  /**
   * Status of the file on each HAProxy pod.
   */
  readonly deployedToPods?: readonly FileOnPod[];
  /**
   * Conditions by type. Ready: every HAProxy pod runs it.
   */
  readonly conditions?: readonly Condition[];
}

/**
 * Status of the file on one pod.
 */
export interface FileOnPod {
  /**
   * Name of the HAProxy pod.
   */
  readonly podName: string;
  /**
   * Checksum of the pod's file at this path. Equals spec.checksum when it is up to date; absent if missing or unknown.
   */
  readonly checksum?: string;
  /**
   * Error of the last apply. Cleared once the pod has the file.
   */
  readonly lastError?: string;
  /**
   * Failures in a row; 0 once the pod has the file.
   */
  readonly consecutiveErrors?: number;
}
