/** Released names that may be missing although no library names a successor. Each group needs a reason. */
export const EXCEPTIONS: ReadonlySet<string> = new Set([
  // Users' templates for 0.4.0 may have ACLs with these names.
  "acl annotated",
  "acl dot_segment",
  "acl has_request_headers",
  "acl native",
  "acl token",

  // The setting works, but has no default.
  "setting gateway.service.spec.type",

  // These undocumented functions have other parameters in 0.4.0, so an older call is a compile error.
  "export util-annotation-references CAOptions/3",
  "export util-error-page-steps ErrorPageSteps/3",
  "export util-gateway-frontends Binds/2",
  "export util-gateway-frontends LookUpHost/4",
  "export util-gateway-service-settings SettingsOfService/2",
  "export util-gateway-services EndpointSlices/2",
  "export util-gateway-services ServiceObject/2",
  "export util-jwt-keys FetchedKeys/2",
  "export util-oidc-client ReadOIDCClient/2",
  "export util-proxy-ports ProxyBind/2",
  "export util-route-authorization Authorize/2",
  "export util-route-native NativeForm/1",
  "export util-annotation-networks Networks/1",

  // In 0.4.0 these undocumented names are types of other snippets, with another meaning.
  "export util-gateway-ports GatewayService/2",
  "export util-gateway-services ServiceSettings",
]);
