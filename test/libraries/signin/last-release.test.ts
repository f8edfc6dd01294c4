// runner: open realm
// runner: tier ci
// runner: needs valkey
/**
 * A pod with a release's templates and sidecar, and one with today's, read each other's sessions. CI takes the last
 * release, and the full tier also 0.6.0.
 */
import { spawn } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { missingPrograms, programPath } from "../../parts/programs.ts";
import { importFrom } from "../../support/last-release.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { until } from "../../support/poll.ts";
import { LAST_RELEASE, type Version } from "../../support/releases.ts";
import { needing } from "../../support/skip.ts";
import { isFullTier } from "../../support/tier.ts";
import { podPort } from "../gateway/objects.ts";
import { startBackend, workload } from "../harness/index.ts";
import { APIS, site, withEdge } from "../routes/site.ts";
import { startPods } from "./pods.ts";
import { signInSecret, startProvider } from "./provider.ts";

const test = needing(base, missingHaproxy("3.4") ?? missingPrograms("valkey-server"));
const VERSIONS: Version[] = isFullTier ? [LAST_RELEASE, "0.6.0"] : [LAST_RELEASE];
const APP = "http://app.test/";
const PODS = ["today's pod", ...VERSIONS.map((version) => `a pod of ${version}`)];
const RELEASED_PODS = VERSIONS.map((_, index) => index + 1);
const WRITERS_AND_READERS = RELEASED_PODS.flatMap((pod) => [
  [0, pod],
  [pod, 0],
]);
/** The long name spreads the session over two cookies. */
const USER = {
  name: "n".repeat(3000),
  email: "dan@shop.test",
  email_verified: true,
  groups: ["staff"],
  org: { units: ["a", "b,c", "d"] },
};
let folder, provider, rendered, pods, valkey;

test("all releases start with the same objects and one Valkey", async () => {
  folder = mkdtempSync(join(tmpdir(), "haptic-sessions-"));
  const path = join(folder, "valkey");
  valkey = spawn(programPath("valkey-server"), ["--port", "0", "--unixsocket", path, "--save", ""], {
    stdio: "ignore",
  });
  provider = await startProvider(["http://app.test", "https://app.shop.test"]);
  provider.users["dan"] = USER;
  const objects = [
    workload(await startBackend("web")),
    signInSecret("sso", provider.issuer, { "extract-claims": "name,org.units", "pass-token": "true" }),
    signInSecret("wide", provider.issuer, { "cookie-domain": "shop.test" }),
    site("wide", { "sso-auth": "wide" }, "app.shop.test/"),
    site("app", {
      "sso-auth": "sso",
      "sso-auth-allowed-groups": "staff",
      "sso-auth-allowed-domains": "shop.test",
      "sso-auth-claim-values": "org.units=d",
    }),
  ];
  const extraContext = { ssoAuth: { enabled: true, allowedIssuers: [provider.issuer], cookieDomains: ["shop.test"] } };
  const renderWith = (create) =>
    create({ extraContext })
      .put(...objects)
      .render();
  rendered = await renderWith(withEdge);
  const sharing = { valkey: { connection: { path } } };
  const sidecars = [sharing];
  for (const version of VERSIONS) {
    const sidecar = version === "0.6.0" ? "src/signin/index.ts" : "src/sidecars/signin/index.ts";
    const released = await importFrom(version, "test/libraries/routes/site.ts", sidecar);
    sidecars.push({ ...sharing, run: released.runSignIn, render: await renderWith(released.withEdge) });
  }
  pods = await startPods(rendered, sidecars);
  await until("all pods use Valkey", () => pods.log.match(/sign_in_store_ready/g)?.length === PODS.length);
});
test.after(async () => {
  valkey?.kill("SIGKILL");
  await pods?.close();
  if (folder) rmSync(folder, { recursive: true });
});

const at = (pod: number, visitor) => Object.assign(visitor, { pod });

/** The identity that the application gets, and how often the provider was asked for tokens. */
async function identify(visitor) {
  const before = provider.count("/token");
  const { outcome, echo } = await visitor.script(APP);
  assert.is(outcome, "web");
  const identity = Object.entries(echo.headers).filter(([name]) => name.startsWith("x-auth-request-"));
  return { identity: Object.fromEntries(identity), calls: provider.count("/token") - before };
}

for (const api of APIS) {
  for (const [writer, reader] of WRITERS_AND_READERS) {
    const newVisitor = (pod: number) =>
      at(pod, pods.newVisitor({ port: api === "Ingress" ? 8080 : podPort(rendered) }));

    test(`${PODS[reader]} finishes a sign-in that ${PODS[writer]} has started (${api})`, async () => {
      const visitor = newVisitor(writer);
      const { next } = await visitor.request(APP);
      assert.is((await at(reader, visitor).visit(next, "dan")).outcome, "web");
    });

    test(`${PODS[reader]} reads, renews and ends the sessions of ${PODS[writer]} (${api})`, async () => {
      const visitor = newVisitor(writer);
      await visitor.visit(APP, "dan");
      const { identity } = await identify(visitor);
      assert.is(identity["x-auth-request-org-units"], "a,d");
      assert.equal(await identify(at(reader, visitor)), { identity, calls: 0 });
      for (const pod of [reader, writer, reader, writer]) {
        visitor.dropSession("app.test");
        const renewed = await identify(at(pod, visitor));
        assert.is(renewed.calls, 1);
        assert.equal(await identify(at(pod === reader ? writer : reader, visitor)), { ...renewed, calls: 0 });
      }
      await at(reader, visitor).request(`${APP}.haptic/sign-out`);
      assert.is(visitor.jar("app.test").size, 0);
    });

    test(`${PODS[reader]} uses a refresh that ${PODS[writer]} has stored in Valkey (${api})`, async () => {
      const visitor = newVisitor(writer);
      const tab = newVisitor(reader);
      await visitor.visit(APP, "dan");
      visitor.dropSession("app.test");
      for (const pair of visitor.jar("app.test")) tab.jar("app.test").set(...pair);
      const { identity } = await identify(visitor);
      assert.equal(await identify(tab), { identity, calls: 0 });
    });
  }
}

for (const [writer, reader] of WRITERS_AND_READERS) {
  test(`${PODS[reader]} reads, renews and ends a cookie domain's session of ${PODS[writer]}`, async () => {
    const url = "https://app.shop.test/";
    const visitor = at(writer, pods.newVisitor({ tls: true }));
    await visitor.visit(url, "alice");
    assert.is((await at(reader, visitor).script(url)).outcome, "web");
    visitor.dropSession("app.shop.test");
    for (const pod of [reader, writer]) assert.is((await at(pod, visitor).script(url)).outcome, "web");
    assert.match((await at(reader, visitor).request(`${url}.haptic/sign-out`)).next, "id_token_hint=");
    assert.is(visitor.jar("app.shop.test").size, 0);
  });
}

for (const pod of RELEASED_PODS) {
  test(`${PODS[pod]} finishes a callback that ${PODS[0]} has queued`, async () => {
    const visitor = pods.newVisitor({ tls: true });
    const { next } = await visitor.visit("https://app.shop.test/", "alice", "haptic-attempt");
    assert.is((await at(pod, visitor).visit(next)).outcome, "web");
  });
}

test.run();
