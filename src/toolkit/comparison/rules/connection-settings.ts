/**
 * Reads the settings of a route's connections: TLS towards the client, and the backend. The crt-list
 * line `shop.pem [verify required ca-file ca.pem] shop.example.com` gives that host a `certificate` and a `client_ca`.
 */
import { unescape } from "node:querystring";
import { type BackendRecord, joinBlocks, type RenderPlan } from "../../../engine/plan/index.ts";
import { linesOf, ownPodPortOf, type Route, type RouteTable } from "../../../diagnosis/route-table/index.ts";
import type { RouteData } from "../../../diagnosis/route-table/maps/route-data.ts";
import { type Field, hidden, ifSet, type Setting, shown } from "./setting.ts";

const SETTING_MAP = /(?<=haptic-setting-).*(?=\.map$)/;
/** Rules that only apply the values in those maps. */
const APPLIES_SETTING = /haptic-setting-|txn\.haptic_timeout_/;
const PROFILE_GUARD =
  /^(http|tcp)-request (content )?(deny|reject|auth|tarpit|silent-drop|return|redirect)\b(?!.*be_conn)/;
const BODY_GUARD = /^(acl|http-request|tcp-request|tcp-response) /;
const MAY_HOLD_CREDENTIAL = /-header |\bhdr |agent-send|-key (?!addr)/;
const SERVER_TLS = /(?<!\S)(ssl(?!\S)|verify required|(verifyhost|ca-file|crl-file|ssl-min-ver) \S+)/g;
const CLIENT_CHECK = /(?<!\S)(verify|ca-file|ca-verify-file|crl-file|(ca|crt)-ignore-err) \S+/g;
const CLIENT_TLS = /(?<!\S)(ssl-m(in|ax)-ver|ciphers|ciphersuites|curves|sigalgs) \S+/g;
/** The backend of an auth or mirror URL outside the cluster, which the plan has only as text. */
const URL_BACKEND = /^backend (annotation_url-\w+) .*\n((?: .*\n)*)/gm;

export const readFile = (plan: RenderPlan, path: string): string =>
  Buffer.from(joinBlocks(plan.files.get(path)?.blocks ?? [])).toString();

/** A guard, or none if no field has a value. */
const guardIfSet = (kind: string, label: string, fields: Setting["fields"]): Setting[] =>
  ifSet({ kind, label, isGuard: true, fields });

export class ConnectionSettings {
  readonly #plan: RenderPlan;
  readonly #data: RouteData;
  readonly #table: RouteTable;
  readonly #settingMaps: string[];
  readonly #urlBackends = new Map<string, BackendRecord>();

  constructor(table: RouteTable) {
    const { plan, data } = table;
    this.#table = table;
    this.#plan = plan;
    this.#data = data;
    const files = [...plan.files.values()];
    this.#settingMaps = files.flatMap(({ path }) => SETTING_MAP.exec(path) ?? []);
    const config = readFile(plan, "haproxy.cfg");
    for (const [, name = "", body = ""] of config.matchAll(URL_BACKEND)) {
      this.#urlBackends.set(name, { name, body, servers: [], shape: "structural" });
    }
  }

  /** The digests of the files that the texts name. */
  #digestsIn(texts: readonly string[]): string[] {
    const words = texts.join(" ").split(/\s+/);
    return words.flatMap((word) => this.#plan.files.get(word)?.digest ?? []);
  }

  ofHandshake(route: Route): Setting[] {
    const { host } = route;
    const podPort = ownPodPortOf(route);
    const handshake = this.#table.handshakeOf(route);
    if (handshake === undefined) return [];
    const certificates = handshake.certificates.toSorted((a, b) => Number(b.name === host) - Number(a.name === host));
    // strict-sni concerns only the hosts that have no certificate.
    const options = `${handshake.bindOptions} ${certificates[0]!.options}`.replace(" strict-sni", "");
    const otherOptions = options.replaceAll(CLIENT_CHECK, "").replaceAll(CLIENT_TLS, "");
    const certificate = {
      Secret: shown(...certificates.map(({ secret, path }) => secret ?? path)),
      content: hidden(...this.#digestsIn(certificates.map(({ path }) => path))),
      options: shown(otherOptions.replaceAll(/\s+/g, " ").trim()),
    };
    const checks = /\bverify (?!none)/.test(options) ? (options.match(CLIENT_CHECK) ?? []) : [];
    const annotationData = this.#data.readMap("annotation-data");
    const clientCA = {
      mode: shown(/\bverify (\w+)/.exec(checks.join(" "))?.[1]),
      // On the shared address, the route's own step decides which errors count.
      ignored: podPort === undefined ? shown() : shown(...checks.filter((each) => each.includes("-ignore-err"))),
      content: hidden(...this.#digestsIn(checks)),
      revocations: hidden(annotationData.get(`crl/${host}`)),
    };
    const restrictions = { options: shown(...(options.match(CLIENT_TLS) ?? [])) };
    const fields = { detail: shown(annotationData.get(`gateway-client/${podPort}`)?.split(":")[0]) };
    return [
      { kind: "certificate", label: "certificate", isGuard: false, fields: certificate },
      ...guardIfSet("client_ca", "client CA", clientCA),
      ...ifSet({ kind: "certificate_headers", label: "forwarding of client certificates", isGuard: false, fields }),
      ...guardIfSet("tls", "TLS restriction", restrictions),
    ];
  }

  #recordOf(backend: string): BackendRecord | undefined {
    return this.#plan.backends.get(backend)?.record ?? this.#urlBackends.get(backend);
  }

  /** `namespace/name:port`, or the address of a server outside the cluster. */
  serviceOf(backend: string): string {
    const record = this.#recordOf(this.#data.podBackend(backend));
    return record?.upstream ?? /^\s*server \S+ (\S+)/m.exec(record?.body ?? "")?.[1] ?? backend;
  }

  /** The values that the `haptic-setting-*` maps have for these backends. A bare number is a time. */
  #readSettingMaps(backends: readonly string[]): Record<string, Field> {
    const fields: Record<string, Field> = {};
    for (const setting of this.#settingMaps) {
      const map = this.#data.readMap(`haptic-setting-${setting}`);
      fields[setting] = shown(...backends.map((name) => map.get(name)?.replace(/^\d+$/, "$& ms")));
    }
    return fields;
  }

  #readServerTls(serverLines: readonly string[]): Record<string, Field> {
    const options = serverLines.join(" ").match(SERVER_TLS) ?? [];
    const files = options.filter((each) => each.includes("-file "));
    const checks = options.filter((each) => !each.includes("-file "));
    return { checks: shown(...checks), CA: hidden(...files, ...this.#digestsIn(options)) };
  }

  ofBackend(name: string, label: string): Setting[] {
    const names = [...new Set([this.#data.podBackend(name), name])];
    const records = names.flatMap((each) => this.#recordOf(each) ?? []);
    if (records[0] === undefined) return [];
    const { servers, defaultServer = "", balance, hashType, profile = "" } = records[0];
    const own = records.flatMap(({ body }) => linesOf(body));
    const inherited = linesOf(this.#plan.profiles.get(profile)?.text).filter((line) => !line.startsWith("defaults "));
    const inheritedRules = inherited.filter((line) => PROFILE_GUARD.test(line));
    const ownRules = own.filter((line) => BODY_GUARD.test(line));
    const guards = [...inheritedRules, ...ownRules].filter((line) => !line.includes("# haptic:no-guard"));
    const server = `${defaultServer} ${servers[0]?.extra ?? ""}`.replace(/\bcookie \S+/, "").trim();
    const others = [...inherited, ...own, server].filter(
      (line) => !guards.includes(line) && !APPLIES_SETTING.test(line),
    );
    const directives = others.map((line) => unescape(line.replace(/ # haptic:.*/, ""))).sort();
    const serverLines = directives.filter((line) => /^(default-)?server/.test(line));
    const ports = servers.map(({ port }) => String(port)).sort();
    const dnsNames = servers.map(({ address }) => address).filter((each) => /^[^:]*[a-z][^:]*$/.test(each));
    const fields = {
      Service: shown(this.serviceOf(name)),
      "pod port": shown(...new Set(ports)),
      "DNS name": shown(...new Set(dnsNames)),
      options: shown(balance, hashType, ...directives.filter((line) => !MAY_HOLD_CREDENTIAL.test(line))),
      "other options": hidden(...directives.filter((line) => MAY_HOLD_CREDENTIAL.test(line))),
      files: hidden(...this.#digestsIn(directives)),
      ...this.#readSettingMaps(names),
    };
    return [
      { kind: "pods", label, isGuard: false, fields },
      ...guardIfSet("pod_tls", `TLS to the ${label}`, this.#readServerTls([server, ...serverLines])),
      ...guardIfSet("pod_rules", `rule set of the ${label}`, { rules: hidden(...guards) }),
    ];
  }
}
