// runner: tier full
/** Verified auth URLs on a running pod: an upgrade, its rollback, and changes to a host's CA. */
import { importFrom } from "../../support/last-release.ts";
import { untilEqual } from "../../support/poll.ts";
import { native, site } from "../annotations/fixtures.ts";
import { issue, Libraries, startBackend, startDns, workload } from "../harness/index.ts";
import { podSuite } from "./pod.ts";

/** The last release that verified no URL. */
const released = await importFrom("0.7.0", "test/libraries/harness/render.ts");
const HOSTS = ["sso.outside.test", "auth.default.svc"];
const { certificate: cert, key, ca } = await issue(HOSTS);
const auth = await startBackend("auth", { tls: { cert, key } });
const services = [workload(await startBackend("web")), workload(auth)];
const routes = [
  site("outside", native({ "auth-url": `https://sso.outside.test:${auth.port}/` })),
  site("inside", native({ "auth-url": "https://auth.default.svc:80/" })),
];
const dns = { nameservers: [await startDns()], externalName: { allowLoopback: true } };

function render(version, entry, objects = routes, release = { Libraries }) {
  const annotations = entry ? { urlHosts: Object.fromEntries(HOSTS.map((host) => [host, entry])) } : {};
  return new release.Libraries({ version, extraContext: { ...dns, annotations } })
    .put(...services, ...objects)
    .render();
}

function expectOutcomes(pod, expected): Promise<void> {
  const read = async () => String(await Promise.all(["outside.test", "inside.test"].map((host) => pod.outcome(host))));
  return untilEqual(read, String(expected));
}

podSuite("verified auth URLs", {}, (test) => {
  test("an upgrade starts to verify the host outside the cluster, and a rollback stops that", async (pod, version) => {
    const before = await render(version, undefined, routes, released);
    await pod.apply(before);
    await expectOutcomes(pod, ["web", "web"]);
    await pod.apply(await render(version, undefined));
    await expectOutcomes(pod, [500, "web"]);
    await pod.apply(before);
    await expectOutcomes(pod, ["web", "web"]);
  });

  test("a host's CA arrives with the configuration, can change, and leaves with its routes", async (pod, version) => {
    await pod.apply(await render(version, { ca }));
    await expectOutcomes(pod, ["web", "web"]);
    await pod.apply(await render(version, { ca: (await issue(["other"])).ca }));
    await expectOutcomes(pod, [500, 500]);
    await pod.apply(await render(version, { ca }, []));
    await expectOutcomes(pod, [404, 404]);
  });

  test("a new route to a Service with verify: true is verified", async (pod, version) => {
    await pod.apply(await render(version, { verify: true }, routes.slice(1)));
    await expectOutcomes(pod, [404, 500]);
  });
});
