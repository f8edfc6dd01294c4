/** Reads the settings of a route's connections: TLS towards the client, and the backend. */
import { unescape } from "node:querystring";
import { type BackendRecord, baseName, joinBlocks, type RenderPlan } from "../../../engine/plan/index.ts";
import { type CertificateSettings, secretOfCertificateFile } from "../../../diagnosis/certificates/index.ts";
import type { RouteData } from "../../../diagnosis/route-maps/route-data.ts";
import { filtersFor } from "../../../diagnosis/routes/index.ts";
import { hidden, ifSet, type Setting, shown } from "./setting.ts";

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

const linesOf = (text = ""): string[] => (text.match(/^\s*[^#\s].*/gm) ?? []).map((line) => line.trim());

export const readFile = (plan: RenderPlan, path: string): string =>
  Buffer.from(joinBlocks(plan.files.get(path)?.blocks ?? [])).toString();

export class ConnectionSettings {
  readonly #plan: RenderPlan;
  readonly #data: RouteData;
  readonly #context: CertificateSettings;
  readonly #settingMaps: string[];
  readonly #urlBackends = new Map<string, BackendRecord>();
  /** The lines of the crt-lists, by `POD_PORT|SNI_FILTER`. The port is empty on the shared address. */
  readonly #offers = new Map<string, { readonly file: string; readonly options: string }[]>();

  constructor(plan: RenderPlan, data: RouteData, context: CertificateSettings) {
    this.#plan = plan;
    this.#data = data;
    this.#context = context;
    const files = [...plan.files.values()];
    this.#settingMaps = files.flatMap(({ path }) => SETTING_MAP.exec(path) ?? []);
    const config = readFile(plan, "haproxy.cfg");
    for (const [, name = "", body = ""] of config.matchAll(URL_BACKEND)) {
      this.#urlBackends.set(name, { name, body, servers: [], shape: "structural" });
    }
    const binds = config.match(/^\s*bind .*/gm) ?? [];
    for (const { path } of files.filter(({ kind }) => kind === "crtlist")) {
      const port = /^gateway-\w+-(\d+)\.list$/.exec(baseName(path))?.[1] ?? "";
      const inherited =
        binds
          .find((line) => line.includes(path))
          ?.split(path)[1]!
          .split("#")[0] ?? "";
      for (const line of linesOf(readFile(plan, path))) {
        const [, file = "", own = "", filters = ""] = /^(\S+)(?: \[(.*)\])?(.*)/.exec(line)!;
        for (const key of (filters.match(/\S+/g) ?? ["*"]).map((filter) => `${port}|${filter}`)) {
          this.#offers.set(key, [...(this.#offers.get(key) ?? []), { file, options: `${inherited} ${own}` }]);
        }
      }
    }
  }

  /** The digests of the files that the text names. */
  #digestsIn(text: string): string[] {
    return text.split(/\s+/).flatMap((word) => this.#plan.files.get(word)?.digest ?? []);
  }

  ofHandshake(host: string, podPort: number | undefined): Setting[] {
    const offers = [...filtersFor(host), "*"].map((name) => this.#offers.get(`${podPort ?? ""}|${name}`)).find(Boolean);
    if (offers === undefined) return [];
    // strict-sni concerns only the hosts that have no certificate.
    const options = offers[0]!.options.replace(" strict-sni", "");
    const files = [...new Set(offers.map(({ file }) => file))];
    const checks = /\bverify (?!none)/.test(options) ? (options.match(CLIENT_CHECK) ?? []) : [];
    const certificate = {
      Secret: shown(...files.map((file) => secretOfCertificateFile(file, this.#context) ?? file)),
      content: hidden(...this.#digestsIn(files.join(" "))),
      options: shown(options.replaceAll(CLIENT_CHECK, "").replaceAll(CLIENT_TLS, "").replaceAll(/\s+/g, " ").trim()),
    };
    const clientCA = {
      mode: shown(/\bverify (\w+)/.exec(checks.join(" "))?.[1]),
      // On the shared address, the route's own step decides which errors count.
      ignored: shown(...checks.filter((each) => podPort !== undefined && each.includes("-ignore-err"))),
      content: hidden(...this.#digestsIn(checks.join(" "))),
      revocations: hidden(this.#data.readMap("annotation-data").get(`crl/${host}`)),
    };
    const restrictions = { options: shown(...(options.match(CLIENT_TLS) ?? [])) };
    const detail = this.#data.readMap("annotation-data").get(`gateway-client/${podPort}`)?.split(":")[0];
    return [
      { kind: "certificate", label: "certificate", isGuard: false, fields: certificate },
      ...ifSet({ kind: "client_ca", label: "client CA", isGuard: true, fields: clientCA }),
      ...ifSet({
        kind: "certificate_headers",
        label: "forwarding of client certificates",
        isGuard: false,
        fields: { detail: shown(detail) },
      }),
      ...ifSet({ kind: "tls", label: "TLS restriction", isGuard: true, fields: restrictions }),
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

  ofBackend(name: string, label: string): Setting[] {
    const names = [...new Set([this.#data.podBackend(name), name])];
    const records = names.flatMap((each) => this.#recordOf(each) ?? []);
    if (records[0] === undefined) return [];
    const { servers, defaultServer = "", balance, hashType, profile = "" } = records[0];
    const own = records.flatMap(({ body }) => linesOf(body));
    const inherited = linesOf(this.#plan.profiles.get(profile)?.text).filter((line) => !line.startsWith("defaults "));
    const guards = [
      ...inherited.filter((line) => PROFILE_GUARD.test(line)),
      ...own.filter((line) => BODY_GUARD.test(line)),
    ].filter((line) => !line.includes("# haptic:no-guard"));
    const server = `${defaultServer} ${servers[0]?.extra ?? ""}`.replace(/\bcookie \S+/, "").trim();
    const directives = [...inherited, ...own, server]
      .filter((line) => !guards.includes(line) && !APPLIES_SETTING.test(line))
      .map((line) => unescape(line.replace(/ # haptic:.*/, "")))
      .sort();
    const tls = [server, ...directives.filter((line) => /^(default-)?server/.test(line))].join(" ").match(SERVER_TLS);
    const mapped = this.#settingMaps.map((setting) => {
      const map = this.#data.readMap(`haptic-setting-${setting}`);
      return [setting, shown(...names.map((each) => map.get(each)?.replace(/^\d+$/, "$& ms")))] as const;
    });
    const fields = {
      Service: shown(this.serviceOf(name)),
      "pod port": shown(...new Set(servers.map(({ port }) => String(port)).sort())),
      "DNS name": shown(
        ...new Set(servers.map(({ address }) => address).filter((each) => /^[^:]*[a-z][^:]*$/.test(each))),
      ),
      options: shown(balance, hashType, ...directives.filter((line) => !MAY_HOLD_CREDENTIAL.test(line))),
      "other options": hidden(...directives.filter((line) => MAY_HOLD_CREDENTIAL.test(line))),
      files: hidden(...this.#digestsIn(directives.join(" "))),
      ...Object.fromEntries(mapped),
    };
    const encryption = {
      checks: shown(...(tls ?? []).filter((each) => !each.includes("-file "))),
      CA: hidden(...(tls ?? []).filter((each) => each.includes("-file ")), ...this.#digestsIn(tls?.join(" ") ?? "")),
    };
    return [
      { kind: "pods", label, isGuard: false, fields },
      ...ifSet({ kind: "pod_tls", label: `TLS to the ${label}`, isGuard: true, fields: encryption }),
      ...ifSet({
        kind: "pod_rules",
        label: `rule set of the ${label}`,
        isGuard: true,
        fields: { rules: hidden(...guards) },
      }),
    ];
  }
}
