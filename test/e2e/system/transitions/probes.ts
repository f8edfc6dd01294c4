/** The requests that clients repeat: each path of a site with each combination of credentials. */
import { send } from "../../../libraries/harness/index.ts";
import { GRANT, OFFICE, type Site, TOKENS } from "./site.ts";

export interface Probe {
  /** `HOST/PATH`. */
  readonly url: string;
  readonly name: string;
  /** The site whose edits can change the answer. */
  readonly site: string;
  /** False for credentials that a rotation revokes. */
  readonly isPermanent: boolean;
  readonly request: Parameters<typeof send>[1];
}

/** The name of the pod that responded, else the status or the error. */
export type Outcome = string | number | Error;

const PATHS = ["/docs", "/admin", "/team/users", "/api/v1", "/api/v2"];
const ALL = ["office", "apiKey", "jwt"];
const SUBSETS = Array.from({ length: 8 }, (_, bits) => ALL.filter((_guard, index) => (bits >> index) & 1));
const USUAL = ["authService", "signIn"];
/** Only the last ones lack the auth service's grant or a session, which keeps the number of probes from doubling. */
const CREDENTIALS = [
  ...SUBSETS.map((guards) => [[...guards, ...USUAL], 0]),
  ...[1, 2].map((key) => [[...ALL, ...USUAL], key]),
  [[...ALL, "signIn"], 0],
  [[...ALL, "authService"], 0],
  // With both guards in one place, a token replaces the session. These two show which of the guards are there.
  [["office", "apiKey", "authService"], 0],
  [["office", "apiKey", "invalidToken", ...USUAL], 0],
] as [string[], number][];

export function probe(site: string, url: string, guards: string[], key: number, port?: number, cookie = ""): Probe {
  const [, host, path] = /^([^/]+)(.*)$/.exec(url)!;
  const headers = {
    ...(guards.includes("apiKey") && { "x-api-key": `key-${key}` }),
    ...(guards.includes("jwt") && { authorization: `Bearer ${TOKENS[key]}` }),
    ...(guards.includes("invalidToken") && { authorization: "Bearer invalid" }),
    ...(guards.includes("signIn") && { cookie }),
    ...(guards.includes("authService") && { "x-grant": GRANT }),
  };
  const from = guards.includes("office") ? OFFICE.address : "127.0.0.1";
  const name = `${url} with ${guards.join("+") || "nothing"}${key === 0 ? "" : ` (key ${key})`}`;
  return { url, name, site, isPermanent: key === 0, request: { host, path, port, headers, from } };
}

export function probesOf(site: Site, gatewayPort: number): Probe[] {
  const port = site.api === "gateway" ? gatewayPort : 8080;
  return PATHS.flatMap((path) =>
    CREDENTIALS.map(([guards, key]) => probe(site.name, site.host + path, guards, key, port, site.sessionCookies(key))),
  );
}

/** Uses a new connection. `id` marks the request in the access log. */
export const outcomeOf = (address: string, { request }: Probe, id = "probe"): Promise<Outcome> =>
  send(address, { ...request, headers: { ...request.headers, "user-agent": id } }).then(
    ({ outcome }) => outcome,
    (error: Error) => error,
  );
