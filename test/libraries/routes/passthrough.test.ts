/** TLS passthrough follows the same rules as a decrypted route, for address lists and for the owner of a host. */
import * as assert from "uvu/assert";
import { native, site } from "../annotations/fixtures.ts";
import { ingress, issue, Libraries, service, startBackend, trafficSuite, workload } from "../harness/index.ts";
import { streamRoute, when } from "../traefik/routes/fixtures.ts";
import { traefikCrds, traefikObject } from "../traefik/objects.ts";
import { defaultCertificate } from "./site.ts";

const identity = await issue(["pod.internal"]);
const pods = [
  workload(await startBackend("web")),
  workload(await startBackend("secure", { tls: { cert: identity.certificate, key: identity.key } })),
];
const through = { "ssl-passthrough": true };

const NETWORKS = ["::/0", "::/3", "2001:db8::/32", "0.0.0.0/0", "192.0.2.0/24"];
const PAIRS = NETWORKS.flatMap((first, index) => NETWORKS.slice(index).map((second) => [first, second]));
const CLIENTS = ["192.0.2.9", "198.51.100.9", "2001:db8::9", "2a00::9"];
const SENDER = "127.0.2.1";

const withLists = PAIRS.flatMap((sourceRange, index) => [
  ["allow", "deny"].flatMap((action) => {
    const list = { [`${action}list-source-range`]: sourceRange.join() };
    return [
      site(`${action}${index}`, native(list)),
      site(`through-${action}${index}`, native({ ...list, ...through }), "secure"),
    ];
  }),
  traefikObject("MiddlewareTCP", `list${index}`, { ipAllowList: { sourceRange } }),
  streamRoute(
    `traefik-allow${index}`,
    when(`HostSNI('traefik-allow${index}.test')`, "secure", { middlewares: [{ name: `list${index}` }] }),
    { passthrough: true },
  ),
]);

trafficSuite(
  "address lists of passthrough",
  (version) =>
    new Libraries({
      version,
      libraries: ["traefik"],
      crds: traefikCrds,
      extraContext: { proxyProtocol: { enabled: true, sources: [SENDER] } },
    }).put(defaultCertificate, ...pods, ...withLists),
  (test) => {
    test("a list admits the same clients as on a decrypted route", async ({ proxy }) => {
      const verdicts = new Set();
      for (const client of CLIENTS) {
        const addresses = client.includes(":") ? `TCP6 ${client} ::1` : `TCP4 ${client} 192.0.2.1`;
        const preamble = `PROXY ${addresses} 1234 443\r\n`;
        const admits = (name) =>
          proxy.request({ host: `${name}.test`, tls: true, from: SENDER, preamble }).then(
            ({ status }) => status === 200,
            () => false,
          );
        for (const [index, pair] of PAIRS.entries()) {
          for (const name of ["through-allow", "through-deny", "traefik-allow"]) {
            const expected = await admits(name.split("-")[1] + index);
            assert.is(await admits(name + index), expected, `${name} ${pair} for ${client}`);
            verdicts.add(expected);
          }
        }
      }
      assert.is(verdicts.size, 2);
    });
  },
);

/** The namespace `older` serves the first host's path /, and a newer Ingress passes the second host through. */
const OWNERS = [
  { root: "shop.a.test", passed: "shop.a.test", isPassed: false },
  { root: "*.b.test", passed: "*.b.test", isPassed: false },
  { root: "*.c.test", passed: "shop.c.test", isPassed: true },
  { root: "shop.d.test", passed: "*.d.test", isPassed: false },
  { root: "other.e.test", passed: "*.e.test", isPassed: true },
];
const createdIn = (year, object) => ({
  ...object,
  metadata: { ...object.metadata, creationTimestamp: `${year}-01-01T00:00:00Z` },
});
const withOwners = OWNERS.flatMap(({ root, passed }, index) => [
  createdIn(2020, ingress(`older/root${index}`, { [`${root}/`]: "web" })),
  createdIn(2021, ingress(`passed${index}`, { [`${passed}/`]: "secure" }, {}, native(through))),
]);

trafficSuite(
  "owners of a passthrough host",
  (version) => new Libraries({ version }).put(defaultCertificate, ...pods, service("older/web"), ...withOwners),
  (test) => {
    test("passthrough never takes a name whose path / another namespace serves", async ({ proxy }) => {
      for (const { root, passed, isPassed } of OWNERS) {
        const { certificate } = await proxy.request({ host: passed.replace("*", "shop"), tls: true });
        assert.is(certificate === "pod.internal", isPassed, `${passed} beside ${root}`);
      }
    });
  },
);
