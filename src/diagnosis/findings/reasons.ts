/** The severity and the fix for each reason of an Event, a fault or a failed condition. */
import { describeSetting } from "../../common/setting-paths.ts";
import type { Finding } from "./finding.ts";

export type Advice = Pick<Finding, "severity" | "fix">;

const fails = (fix: string): Advice => ({ severity: "error", fix });
const warns = (fix: string): Advice => ({ severity: "warning", fix });

const CREATE_SERVICE = "Create the Service, or correct the backend's name and port.";
const CREATE_TLS_SECRET = "Create the Secret with a matching tls.crt and tls.key, or correct its name.";
const PROVIDE_CA =
  "Refer to an existing ConfigMap or Secret whose ca.crt holds PEM certificates, or to a ClusterTrustBundle.";
const SEE_LISTENERS = "Correct the listeners whose conditions fail.";
const RENEW = "Renew the certificate in the Secret.";
const REPLACE_INTERMEDIATE = "Put the CA's current intermediate into tls.crt.";
const REPLACE_CA = "Add the renewed CA to the bundle, or remove a CA that is no longer used.";
const RENEW_LIST = "Have the CA issue a new list, and put it into ca.crl.";
const CORRECT_OBJECT = "Correct or undo the object's last change. `haptic validate` reproduces the failure.";
const ALLOW_WRITE = "Check the controller's RBAC, quotas and other admission webhooks. The write is retried.";

const ROUTES = {
  IngressClassNotFound: fails("Correct spec.ingressClassName, or create the class."),
  IngressClassDeleted: warns("Create the class again, or move the Ingress to another one."),
  ClassOfAnotherRelease: fails("Give each release its own ingressClass.controller."),
  InvalidHost: fails("Use a lower-case DNS name as the host."),
  InvalidSetting: fails("Correct or remove the custom route's setting that the message names."),
  InvalidPath: fails("Correct the path."),
  InvalidRule: fails("Correct the rule of the IngressRoute or IngressRouteTCP that the message names."),
  UnknownEntryPoint: warns("Name another entry point, or give this one a port in extraContext.traefik.entryPoints."),
  InvalidTLSOption: fails("Create or correct the TLSOption that the message names."),
  TLSDefaultIgnored: warns("Name the object's namespace in extraContext.traefik.tlsNamespace, or delete the object."),
  GuardedRuleBypassed: warns("Give the route the access checks of the protected rule, or a higher priority."),
  FieldIgnored: warns("Remove the field once Traefik no longer reads the object."),
  LiteralPath: warns("Use a plain path, or turn on regular expressions for the Ingress."),
  RouteConflict: warns("Remove the host and path from one of the two objects."),
  PartlyClosed: fails("Split the object into smaller ones."),
  RouteTakenOver: warns("Have the other namespace use another host or path, or consent with the annotation."),
  InvalidConsent: warns("List namespaces, or *, in hosts.haproxy-haptic.org/allow-takeover."),
  PassthroughConflict: warns("Use a host that no other namespace has paths on, or remove ssl-passthrough."),
  UnguardedRouteHidden: fails("Remove the duplicate route, or give it the same access checks, before the next backup."),
  GuardedPathPreferred: warns("Give the newer path the access checks of the older one, or make it longer."),
  HostReserved: fails("Use another host, or move the route to the namespace that owns the host."),
  HostServedByIngress: warns("Hand the host over with the route's annotation gateway.haproxy-haptic.org/hand-over."),
  HandOverPending: warns("Correct what the message reports. The Ingresses serve the host until then."),
  HostHandedOver: warns("Delete the Ingress's rules for the host once you need no way back."),
  HostStopped: fails("Repair the route's parent or listener, or delete the route to free the host."),
  RoutesDisplaced: warns("Add the paths to a route instead, or give the Ingress the routes' paths and access checks."),
  HostDefaultsConflict: warns("Move the host's settings to the Ingress that provides them."),
  ServiceNotFound: fails(CREATE_SERVICE),
  BackendNotFound: fails(CREATE_SERVICE),
  ServicePortNotFound: fails("Use a TCP port of the Service, by its name or number."),
  BackendUnavailable: fails(
    "Check that the pods listen on the Service's targetPort and pass the health check, and that no NetworkPolicy blocks HAProxy.",
  ),
  ServersFailing: warns("Read the logs of the failing pods, or delete them."),
  NoEndpoints: fails("Check that the Service selects pods, and that they are ready."),
  ConnectionFailed: fails(
    "Check that the pods accept connections. If HAProxy uses TLS, check that they do, and that it trusts their certificate.",
  ),
  QueueTimeout: fails("Add pods, or raise their connection limit or the queue timeout."),
  ResponseTimeout: fails("Find out why the pods are slow, or raise the route's server timeout."),
  InvalidResponse: fails(
    `Send smaller or fewer response headers, or raise size or headers in ${describeSetting("buffers")}. If they are small, check the pods' protocol.`,
  ),
  ConnectionClosed: fails(
    "Set the Service port's appProtocol to what the pods speak, such as https, or send the PROXY protocol if they expect it. Else read their logs.",
  ),
  PodErrors: fails("Read the pods' logs. HAProxy only passes these responses on."),
  GRPCErrors: fails("Read the pods' logs. HAProxy only passes these statuses on."),
  RequestsUnanswered: fails("Find out why the pods hang, or are slower than their clients allow."),
  ResponseUnfinished: fails("Check whether the pods crash or stall while they respond."),
  NameNotResolved: fails(
    "Check the Service's externalName, its DNS record, and that HAProxy can reach the name server.",
  ),
  RouteErrors: fails(
    "Repair what the reason names, such as the auth service or a client list. docs/reference/access-log.md explains each reason.",
  ),
  OnlyRejections: warns(
    "If these clients should pass, check the route's keys, lists and limits, and the access log's detail.",
  ),
  MostlyRejections: warns(
    "If these clients should pass, check the route's keys and limits. Clients behind a proxy share one address unless trustedProxies lists it.",
  ),
  OnlyRedirects: warns(
    "If a load balancer ends TLS, list it in trustedProxies and have it send X-Forwarded-Proto. Otherwise clients only use HTTP.",
  ),
  OnlyNotFound: warns("Check that the pods still serve the paths that the route sends them, after any rewrite."),
  CanaryWithoutEndpoints: warns("Start the canary's pods, or set its weight to 0."),
  RouteFailing: fails("Correct what the message reports. The web UI shows whether the route still fails."),
  PodRejectsRequests: fails(
    "Set the Service port's appProtocol to https if the pods speak TLS. Send the PROXY protocol only if they expect it.",
  ),
  InvalidBackend: fails("Use a Service as the backend."),
  UnsupportedService: fails("Use a Service with endpoints, or an ExternalName that the settings allow."),
  InvalidMiddleware: warns("Correct the field that the message names, or delete the Middleware if no route uses it."),
  MiddlewareUnavailable: fails("Create or correct what the message names, or remove the Middleware from the route."),
  InvalidTimeout: warns("Use a duration such as 500ms, 30s or 5m."),
  TopologyIgnored: warns("Remove the setting that conflicts with zone-aware routing."),
  CanaryUnused: warns("Give the canary the host and path of a main Ingress, and another Service."),
  CanaryWeightExceeded: warns("Lower the canary's weight, or raise the total."),
  RateLimitPeriodTooLong: warns("Use a period of at most 12 days, and lower the limit to match."),
  GovernanceViolation: warns("Change the object to follow the rule, or ask the cluster's operator for an exemption."),
};

const CERTIFICATES = {
  CertificateNotFound: fails(CREATE_TLS_SECRET),
  InvalidCertificate: fails("Put a PEM certificate and its key into the Secret's tls.crt and tls.key."),
  CertificateExpired: fails(RENEW),
  CertificateNotYetValid: fails(
    "Put a certificate that is already valid into the Secret, and check the issuer's clock.",
  ),
  CertificateHostMismatch: fails(
    "Reissue the Secret's certificate with the host as a DNS name, or use another Secret.",
  ),
  CertificateSelfSigned: warns("Put a certificate from a CA that the clients trust into the Secret."),
  CertificateExpiring: warns(RENEW),
  IntermediateExpired: fails(REPLACE_INTERMEDIATE),
  IntermediateExpiring: warns(REPLACE_INTERMEDIATE),
  CAExpired: fails(REPLACE_CA),
  CAExpiring: warns(REPLACE_CA),
  CASuperseded: warns("Remove the expired CA from the bundle, and reissue any certificate that still depends on it."),
  RevocationListExpired: fails(RENEW_LIST),
  RevocationListExpiring: warns(RENEW_LIST),
  RevocationListMissing: fails("Put a list of each CA into ca.crl, the root's too."),
  CertificateConflict: warns("List one certificate for each host and key algorithm."),
  CiphersUnsupported: fails("Set the ciphers for all hosts instead of on the Ingress, or use the OpenSSL image."),
  OCSPNotStapled: warns("Allow the certificate's OCSP responder, and include its issuer in the chain."),
};

/** The Events that say why a host has no certificate of its own. */
export const UNUSABLE_SECRET = new Set(["CertificateNotFound", "InvalidCertificate"]);

const GATEWAY_API = {
  ParentNotFound: fails("Correct the name and namespace in spec.parentRefs, or create the Gateway."),
  AddressNotShared: warns("Create a Gateway with another name for the shared address, or restore this one's class."),
  GatewayClassNotFound: fails("Correct the Gateway's spec.gatewayClassName, or create the class."),
  GatewayClassDeleted: warns("Create the class again, or move the Gateway to another one."),
  NoMatchingParent: fails("Correct the sectionName and port in parentRefs."),
  NoMatchingListenerHostname: fails(
    "Use a hostname that a listener of the Gateway covers, or add the host to a listener.",
  ),
  NotAllowedByListeners: fails("Allow the route's namespace and kind in the listener's allowedRoutes."),
  NotAllowed: fails("Allow the ListenerSet's namespace in the Gateway's allowedListeners."),
  ParentNotAccepted: fails("Correct the failed conditions of the Gateway."),
  RefNotPermitted: fails("Create a ReferenceGrant in the namespace of the referenced object."),
  InvalidKind: fails("Refer to a supported kind."),
  InvalidRouteKinds: fails("List only kinds in allowedRoutes that fit the listener's protocol."),
  InvalidCertificateRef: fails(CREATE_TLS_SECRET),
  InvalidClientCertificateRef: fails(CREATE_TLS_SECRET),
  InvalidCACertificateRef: fails(PROVIDE_CA),
  InvalidCACertificateKind: fails(PROVIDE_CA),
  NoValidCACertificate: fails(PROVIDE_CA),
  InvalidParameters: fails("Correct the parametersRef, its ConfigMap or spec.infrastructure."),
  HostnameAlsoVerified: warns("Set spec.validation.hostname to a name in the pods' certificates."),
  ListenersNotValid: fails(SEE_LISTENERS),
  ListenersNotResolved: fails(SEE_LISTENERS),
  HostnameConflict: fails("Give the listeners on this port different hostnames."),
  ProtocolConflict: fails("Move one of the listeners to another port."),
  PortUnavailable: fails("Move the listener to another port."),
  UnsupportedProtocol: fails("Use a protocol that the Gateway API reference lists."),
  UnsupportedAddress: fails("Use the type IPAddress, and no routability other than Cluster with a ClusterIP Service."),
  RecreationRequired: warns("Delete the Gateway's Service to get a load balancer with the configured settings."),
  NotAssigned: warns("See the Gateway's condition Programmed."),
  PartiallyAssigned: warns("Correct or remove these entries of spec.addresses."),
  AddressNotUsable: fails("Correct or remove spec.addresses."),
  AddressNotAssigned: fails("Check the Events of the Gateway's Service, and that the cluster provides load balancers."),
  UnsupportedValue: fails("Change or remove the field."),
  UnsupportedField: warns("Remove the field, or see the Gateway API reference for an alternative."),
  InvalidSessionPersistence: warns("Correct or remove sessionPersistence."),
  TargetNotFound: warns("Correct spec.targetRefs."),
  Conflicted: warns("Attach only one such policy to the target."),
  Invalid: fails("Correct the field, or the object's other failed conditions."),
  Pending: warns("Wait for the deployment. If this lasts, run `haptic doctor`."),
};

const FEATURES = {
  InvalidAnnotationValue: warns("Correct the annotation's value."),
  AnnotationFamilyConflict: warns("Remove one of the two annotations."),
  CheckAddressNotAllowed: warns("Remove the check's address, or ask the operator to list it in checkAddresses."),
  NoAuthResponseHeaders: warns("List the headers that the pods need in the filter's allowedResponseHeaders."),
  AnnotationNotAllowed: warns("Remove the annotation, or ask the cluster's operator to allow it."),
  AnnotationValueSkipped: warns("Correct or remove the value."),
  ConstantHashKey: warns("Put a variable into the key, such as $remote_addr."),
  AnnotationUnused: warns("Add the annotation that it depends on, or remove it."),
  AnnotationReferenceUnresolved: warns("Create or correct the object that the annotation refers to."),
  AnnotationLibraryDisabled: warns("Enable the library that the message names, or remove the annotation."),
  UnsupportedAnnotation: warns("Remove the annotation. The annotation reference lists alternatives."),
  UnknownAnnotation: warns("Correct the annotation's name, or remove it."),
  UnsupportedDirective: warns("Remove the directive from the snippet."),
  UnsupportedGuard: fails("Remove the access check, or attach it to an HTTP route."),
  OutdatedSnippet: fails("Ask the cluster's operator to update or remove the copy of that snippet."),
  TokensNotRestricted: warns("Limit tokens by group or scope, or confirm that all may pass."),
  AmbiguousClaim: warns("Give the claim a header of its own in the Secret's extract-claims."),
  AmbiguousGroup: warns("Put each group on its own line."),
  AuthenticationConflict: warns("Use one of the two methods, or read the token from another header."),
  UnsupportedAPIKey: warns("Correct the Secret's lines, and give each consumer its own key."),
  UnsupportedPasswordHash: warns("Hash the passwords in a supported format."),
  PasswordBudgetExceeded: warns("Use a lower bcrypt cost."),
  TooManyJWTKeys: warns("Keep at most 32 keys, and 8 without a kid."),
  JWTKeysUnavailable: fails("Check that the controller can download the JWKS URL."),
  ClientListUnavailable: fails(
    "Create the ConfigMap with UTF-8 text, or correct its name in extraContext.clientLists.",
  ),
  ClientListOutdated: warns("Make the ConfigMap readable, with UTF-8 text in each entry."),
  ClientListEmpty: warns("Check that the list at the URL is meant to be empty."),
  InvalidClientListEntry: warns("Put one address or CIDR range on each line."),
  ClientListKeyMissing: warns("Store the key from `cscli bouncers add` in the Secret's entry key."),
  CacheDisabled: warns("Enable the shared cache, or remove the cache settings."),
  WAFPolicyOverridden: warns("Remove one of the WAF settings."),
  PolicyNotFound: fails("Create the policy, or remove the filter that refers to it."),
  InvalidRoutePolicy: fails("Correct the HAProxyRoutePolicy. Its status names the field."),
  InvalidConfigMapRef: fails("Create or correct the ConfigMap that the policy refers to."),
  InvalidCredentialRef: fails("Create or correct the Secret that the policy refers to."),
  RoutesClosed: fails("Correct the policy, so that its routes open again."),
};

const CONTROLLER = {
  Rejected: fails(CORRECT_OBJECT),
  TemplateFailed: fails(CORRECT_OBJECT),
  RenderFailed: fails(CORRECT_OBJECT),
  HAProxyValidationFailed: fails(CORRECT_OBJECT),
  OutputValidationFailed: fails(CORRECT_OBJECT),
  ResourceApplyFailed: fails(ALLOW_WRITE),
  StatusPatchFailed: warns(ALLOW_WRITE),
  StatusConflict: warns("Give each controller its own class, or its own namespaces."),
  StatusWriteFailed: warns(ALLOW_WRITE),
  PodLagging: warns("Read the agent's log in the pod that lags, or delete that pod."),
  EventWriteFailed: warns(ALLOW_WRITE),
  PublishFailed: warns(ALLOW_WRITE),
  Unpublishable: warns("Reduce the size of the rendered files, to have them published."),
  ConfigMissing: fails("Apply the HAProxyTemplateConfig again, for example with `helm upgrade`."),
  ConfigWarning: warns("Correct the configuration. `haptic validate` prints the file and line."),
  ConfigInvalid: fails("Correct the configuration. `haptic validate` reproduces the failure."),
  LoadGateFailed: fails("Correct the configuration. `haptic validate` reproduces the failure."),
  ObjectUnreadable: fails("Check that the API server is healthy, and that the controller may get the object."),
  WatchFailed: fails(
    "Check that the API server is reachable, and that the controller may list and watch the resource.",
  ),
  KindMissing: fails("Install the kind's CRD. If it exists, check that `kubectl api-resources` lists the kind."),
  DeploymentsPaused: fails("Restore the failing watch or read. If another replica can watch, delete the leader's pod."),
  PolicyWatchStale: fails(
    "Ask the cluster's operator to restore the controller's watch. `haptic doctor` names the cause.",
  ),
  LeaseUnreachable: fails("Check that the API server is reachable, and that the controller may update its Lease."),
  LeadershipContested: fails("Let only one release select these HAProxy pods, and enable leader election."),
  AgentUnreachable: fails("Read the log of the pod's agent container, and check the NetworkPolicies."),
  ApplyFailed: fails("Read the log of the pod's agent container."),
  Unproven: warns("Check that the controller can start HAProxy, and has space in /dev/shm."),
  ComponentFailed: fails("Read the controller's log. If the fault stays, restart the pod."),
  HTTPFetchFailed: warns("Check the URL and its key, and that the controller can reach it."),
  HTTPContentRejected: warns("Correct the content at the URL."),
  HTTPContentRevoked: warns("Correct the content at the URL."),
};

const TRIALS = {
  TrialWithdrawn: warns("Correct or revert the change, or list its intended answers in trial.expect."),
  TrialInconclusive: warns("Remove the cause and upgrade again, or rehearse the change and skip the trial."),
  TrialPassed: warns(
    "For quiet routes and lost access checks, rehearse changes with `haptic diff --requests --cluster`.",
  ),
  TrialSkipped: warns("None is needed. The next change is tried."),
};

export const REASONS: Readonly<Record<string, Advice>> = {
  ...ROUTES,
  ...CERTIFICATES,
  ...GATEWAY_API,
  ...FEATURES,
  ...CONTROLLER,
  ...TRIALS,
};

/** Users' templates may raise any reason. */
const UNKNOWN = warns("Correct what the message reports.");

export const adviceFor = (reason: string): Advice => (Object.hasOwn(REASONS, reason) ? REASONS[reason]! : UNKNOWN);

/** The cause and the fix for a rule that answers 503 until its policies are confirmed. */
export const WAITS_FOR_POLICIES = [
  "The rule is new, and answers 503 until the controller has read the policies that could protect it.",
  "This ends with that read. If it lasts, check that the API server answers promptly, and that the controller has CPU.",
] as const;
