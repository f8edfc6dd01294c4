/** The `capabilities` template variable: the features of the lowest HAProxy version among the pods. */
import { compareVersions } from "./version.ts";

/** The first HAProxy version with each capability. */
const SINCE: Readonly<Record<string, string>> = {
  supports_crt_list: "3.2",
  supports_map_storage: "3.0",
  supports_general_storage: "3.0",
  supports_http2: "3.0",
  supports_quic: "3.0",
  supports_runtime_maps: "3.0",
  supports_runtime_servers: "3.0",
  supports_dynamic_backends: "3.4",
  supports_runtime_jwt_keys: "3.4",
  supports_table_increment: "3.2",
  supports_line_feeds_in_formats: "3.2",
  supports_log_profiles: "3.2",
  supports_compression_min_size: "3.2",
  supports_automatic_sni: "3.3",
  supports_captured_version: "3.4",
  supports_http_hardening: "3.5",
  supports_ssl_ca_files: "3.2",
  supports_ssl_crl_files: "3.2",
  supports_acme_providers: "3.2",
  supports_traces: "3.1",
  supports_quic_initial_rules: "3.1",
};

/** Features of the enterprise edition, which is not supported. They are always false. */
const ENTERPRISE = [
  "supports_waf",
  "supports_waf_global",
  "supports_waf_profiles",
  "supports_udp_lb_acls",
  "supports_udp_lb_server_switching",
  "supports_keepalived",
  "supports_udp_load_balancing",
  "supports_bot_management",
  "supports_git_integration",
  "supports_dynamic_update",
  "supports_aloha",
  "supports_advanced_logging",
  "supports_ping",
  "is_enterprise",
];

/** Capabilities that also depend on a build option, by its name in `haproxy -vv`. */
const BUILD_FEATURES: Readonly<Record<string, string>> = { supports_quic: "QUIC" };

export const usesAwsLc = (features: readonly string[] = []): boolean => features.includes("OPENSSL_AWSLC");

/**
 * All known keys for a version such as `3.4.7`; a key that is not here counts as false in a template.
 * `features` are the binary's build options. Without a binary, all are assumed, with OpenSSL.
 */
export function capabilitiesOf(version: string, features?: readonly string[]): Readonly<Record<string, boolean>> {
  const capabilities: Record<string, boolean> = {};
  for (const [name, since] of Object.entries(SINCE)) capabilities[name] = compareVersions(version, since) >= 0;
  for (const [name, feature] of Object.entries(BUILD_FEATURES)) {
    if (features?.includes(feature) === false) capabilities[name] = false;
  }
  capabilities["uses_aws_lc"] = usesAwsLc(features);
  for (const name of ENTERPRISE) capabilities[name] = false;
  return Object.freeze(capabilities);
}
