/** The field names that the libraries use, but that come from elsewhere. Check a name at its source before you add it. */
import { capabilitiesOf } from "../../../src/adapters/haproxy/index.ts";

const words = (text: string): string[] => text.trim().split(/\s+/);

export const EXTERNAL_FIELDS: readonly string[] = [
  // Gateway API's status fields, and a keyword of OpenAPI. gateway/fields/known.yaml declares the fields of each spec.
  ...words("attachedListenerSets supportedFeatures maxProperties"),
  ...Object.keys(capabilitiesOf("3.4")),
  // Traefik's routes and TLS objects.
  ...words(`
    clientAuthType defaultGeneratedCert ipAllowList ipWhiteList mirroring secretNames weighted
  `),
  // The content of a ClusterTrustBundle.
  "trustBundle",
  // Types of watched resources.
  ...words("T EndpointsConditions SpecPorts"),
  // Results of template functions.
  ...words("bits block dnsNames hasIssuer keyAlgorithm mustStaple notAfter ocspURL pem selfSigned subject valid"),
  ...words("content hasAnswer invalidLines isRejected keyId notBefore part stored warnAt warnUntil"),
  // Settings without a default, and options that only users' snippets pass.
  ...words("allowed anyOf clientFin enforcement client_lists offload onViolation required satisfiedBy trace_id"),
  ...words("defaultProtocol defaultServer ordered"),
  // The controller sets it if a user's copy of a snippet is outdated.
  "unenforcedSettings",
  // The controller's marker on a kept policy.
  ...words("deleted ownTargets"),
  // Fields of a route's native form, which rules read through NativeField and NativeACLs.
  ...words("access_edits after_host before_host filter_edits keeps_host keeps_uri offset origin_edits padding"),
  ...words("clears_cors ignores_client request_edits set_uri users"),
  // files/migrate-convert.yaml reads it.
  "hasSlashRedirect",
  // Keys of Secrets, and NGINX's units of time and directives.
  ...words("auth password username M y proxy_ssl_verify"),
];

export const EXTERNAL_LUA_FIELDS: readonly string[] = [
  "__index",
  "getinfo",
  // HAProxy's Lua API.
  ...words(`
    _beg _ip _reg _str backends channel code del_map ERROR FLT_CFG_FL_HTX get_info msleep register_action register_cli
    register_converters
    register_data_filter register_fetches register_filter register_init register_service register_task sec servers
    set_body_len set_map src srv_is_up Stopping table_gpc0 table_idle tcp unregister_data_filter usec wake_time
    frontends listeners Nbthread Pid thread yield
    match_addr parse_addr Warning
  `),
  // Variables that NGINX snippets read.
  ...words(`
    body_bytes_sent connection_upgrade full_x_forwarded_for http_origin literal_dollar location_path
    proxy_alternative_upstream_name proxy_protocol_addr remote_port remote_user request_length request_time server_addr
    ssl_cipher ssl_client_escaped_cert ssl_client_i_dn ssl_client_s_dn ssl_protocol ssl_server_name the_real_ip
    time_iso8601 time_local upstream_addr upstream_connect_time upstream_response_length upstream_response_time
    upstream_status
  `),
  // The probe in src/diagnosis/explain/lua.ts reads it.
  "exempt_step",
  // Members of a JWT.
  ...words("alg aud crit email_verified exp nbf iss kid"),
  // Keys that are computed: traits of steps, NGINX instructions, a route flag, a header and a backend.
  ...words("calls_service data_only edits_response enforced_by_rules prepares"),
  ...words("closed grpc internal limit_except proxy_pass proxy_read_timeout"),
  ...words("implicit upgrade cache_shards"),
];
