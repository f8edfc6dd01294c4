/** The requests that `--compare` sends to both proxies. */
import {
  exampleHost,
  exampleOrigin,
  examplePaths,
  listUnmatched,
  type Request,
  requestsFor,
  snippetPaths,
} from "../../comparison/index.ts";

/** What an Ingress serves. charts/haptic/files/migrate-requests.yaml reports it. */
export interface Site {
  readonly object: string;
  /** The first allowed origin. */
  readonly origin: string;
  /** Its own NGINX snippets, and those of the controller. */
  readonly snippets: readonly string[];
  readonly rules: readonly { readonly hosts: readonly string[]; readonly paths: readonly string[] }[];
}

export interface Probe extends Request {
  /** The object that the request was derived from. */
  readonly object: string;
  readonly host: string;
  /** The expression that the request was made for, if it may not match. */
  readonly unreached?: string;
}

function probesOfSite({ object, origin, snippets, rules }: Site): Probe[] {
  const guarded = snippets.flatMap(snippetPaths);
  return rules.flatMap(({ hosts, paths }) => {
    const all = new Set(["/", ...paths.flatMap(examplePaths), ...guarded]);
    const misses = listUnmatched(paths, snippets).map((unreached) => ({
      ...requestsFor(examplePaths(unreached)[0]!, "")[0]!,
      unreached,
    }));
    const requests = [...[...all].flatMap((path) => requestsFor(path, exampleOrigin(origin))), ...misses];
    return hosts.flatMap((host) => requests.map((request) => ({ ...request, object, host: exampleHost(host) })));
  });
}

export function probesOf(sites: readonly Site[]): Probe[] {
  const byRequest = Map.groupBy(
    sites.flatMap(probesOfSite),
    ({ host, target, method, unreached = "" }) => `${host} ${target} ${method} ${unreached}`,
  );
  return [...byRequest.keys()].sort().map((key) => {
    const same = byRequest.get(key)!;
    return same.find(({ guardOnly }) => !guardOnly) ?? same[0]!;
  });
}
