/** Gives the same objects and requests to the real Traefik and to HAPTIC. */
import * as assert from "uvu/assert";
import { missingPrograms } from "../../parts/programs.ts";
import { needing } from "../../support/skip.ts";
import { issue, Libraries, secret, trafficSuite } from "../harness/index.ts";
import { startTraefik } from "./real-traefik.ts";

const defaultCertificate = secret("default-certificate", await issue(["default"]));

/** The bundled libraries with `traefik`. `settings` is `extraContext.traefik`. */
export const withTraefik = ({ settings = {}, libraries = [], extraContext, ...options } = {}) =>
  new Libraries({
    ...options,
    libraries: ["traefik", ...libraries],
    extraContext: { ...extraContext, traefik: settings },
  }).put(defaultCertificate);

/** Who answered, which URL the pod got, and where a redirect leads. */
export const routing = ({ outcome, echo, headers }) => ({ outcome, url: echo?.url, location: headers.location });

/** A string is `host/path`. A request that does not set `tls` is sent over both HTTP and HTTPS. */
function expand(request) {
  if (typeof request === "string") {
    const [, host, path] = /^([^/]*)(.*)$/s.exec(request);
    return expand({ host, path: path || "/" });
  }
  return "tls" in request ? [request] : [false, true].map((tls) => ({ ...request, tls }));
}

/** What `read` takes from the response, or "refused" if the connection or the handshake fails. */
export const observe = (proxy, request, read = routing) => proxy.request(request).then(read, () => "refused");

/** Requires that both proxies answer each request alike, as far as `read` looks. Returns the answers in order. */
async function assertSame({ proxy, traefik }, requests, read) {
  const answers = [];
  const differences = [];
  for (const request of requests.flatMap(expand)) {
    const expected = await observe(traefik, request, read);
    const actual = await observe(proxy, request, read);
    answers.push(actual);
    try {
      assert.equal(actual, expected);
    } catch {
      const [sent, theirs, ours] = [request, expected, actual].map((value) => JSON.stringify(value));
      differences.push(`${sent.slice(0, 300)}\n  Traefik: ${theirs}\n  HAPTIC:  ${ours}`);
    }
  }
  assert.ok(differences.length === 0, `${differences.length} differ:\n${differences.slice(0, 20).join("\n")}`);
  return answers;
}

/**
 * A `trafficSuite` whose tests also get `traefik`, and `same(requests, read)`. `flags` are for Traefik, where `$API`
 * stands for the API's URL. Only Traefik gets `traefikOnly`, and only HAPTIC `hapticOnly`.
 */
export function differentialSuite(name, { objects, flags, traefikOnly = [], hapticOnly = [], ...options }, define) {
  const build = (version) => withTraefik({ ...options, version }).put([objects, hapticOnly].flat(Infinity));
  trafficSuite(name, build, (base) => {
    const test = needing(base, missingPrograms("traefik"));
    test(`${name}: Traefik loads the objects`, async (site) => {
      site.traefik = await startTraefik([traefikOnly, objects], flags, options.settings?.ingressClass);
      site.same = (requests, read) => assertSame(site, requests, read);
    });
    define(test);
    test.after((site) => site.traefik?.close());
  });
}
