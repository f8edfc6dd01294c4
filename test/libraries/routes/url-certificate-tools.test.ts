/** What HAProxy's check, `haptic explain`, the request diff and `migrate-check` say about verified URLs and tickets. */
import assert from "node:assert/strict";
import { test } from "uvu";
import { checkEnvironment } from "../../../src/adapters/haproxy/binary/environment.ts";
import { createChecker, createSpawner } from "../../../src/adapters/haproxy/index.ts";
import { explain } from "../../../src/diagnosis/explain/explanation.ts";
import { startSandbox } from "../../../src/diagnosis/explain/sandbox.ts";
import { testHaproxy } from "../../support/parts.ts";
import { clusterVersion, haproxyVersions } from "../../support/tier.ts";
import { native, nginx, site } from "../annotations/fixtures.ts";
import { compare, versionOf } from "../comparison/versions.ts";
import { issue, Libraries, refusingBackend, workload } from "../harness/index.ts";
import { check, contextOf, deployment, findingsOf, settings } from "../migration/controller.ts";

const AUTH = { "auth-url": "https://sso.outside.test/check" };
const web = workload(refusingBackend("web"));
const libraries = ["nginx-ingress"];

for (const version of haproxyVersions) {
  test(`HAProxy ${version}'s check passes on a machine that lacks the pods' folder of CAs`, async () => {
    const { result } = await new Libraries({ version }).put(web, site("own", native(AUTH))).render();
    const spawner = createSpawner(checkEnvironment({ HAPTIC_HAPROXY_ENV_SSL_CERT_DIR: "/only/in/the/pods" }));
    const checker = createChecker({ binary: testHaproxy(version), spawner });
    try {
      const verdict = await checker.check(result.plan.files.values(), new AbortController().signal);
      assert.ok(verdict.accepted, JSON.stringify(verdict));
    } finally {
      await checker.close();
      await spawner.close();
    }
  });
}

test("explain says that its result depends on the certificate, only where HAProxy verifies it", async () => {
  const objects = [web, site("own", native(AUTH)), site("nginx", nginx(AUTH))];
  const { result } = await new Libraries({ version: clusterVersion, libraries }).put(...objects).render();
  const sandbox = await startSandbox(result.plan, testHaproxy(clusterVersion), false);
  const subject = {
    outcome: { result, problems: [], isolated: [] },
    objects: [],
    renderWith: async () => undefined,
    locate: async () => undefined,
  };
  const listeners = sandbox.config.binds.filter(({ port }) => port === 8080).map((bind) => ({ bind }));
  async function conditionsOf(host: string): Promise<string> {
    const probe = { tls: false, hostname: host, method: "GET", target: "/", headers: { host }, client: "127.0.0.1" };
    return (await explain(subject, sandbox, listeners, probe)).conditions.join(" ");
  }
  try {
    assert.match(await conditionsOf("own.test"), /was not asked.*certificate was not checked/);
    assert.match(await conditionsOf("nginx.test"), /if it allows the request\.$/);
  } finally {
    await sandbox.close();
  }
});

/** The protection of each change to TLS towards the auth service or mirror. */
async function compareTls(before, after): Promise<string[]> {
  const [old, now] = await Promise.all(
    [before, after].map(({ annotations, urlHosts = {} }) =>
      versionOf([web, site("a", annotations)], { libraries, extraContext: { annotations: { urlHosts } } }),
    ),
  );
  const { changes } = await compare(old, now);
  return changes.flatMap((change) =>
    change.settings.filter(({ kind }) => kind === "pod_tls").map((each) => each.protection),
  );
}

test("the request diff reports an exemption or another dialect as lost protection, and another CA as unverified", async () => {
  const verified = { annotations: native(AUTH) };
  const withEntry = (entry, annotations = native(AUTH)) => ({ annotations, urlHosts: { "sso.outside.test": entry } });
  assert.deepEqual(await compareTls(verified, withEntry({ verify: false })), ["lost"]);
  assert.deepEqual(await compareTls(withEntry({ verify: false }), verified), ["kept"]);
  assert.deepEqual(await compareTls(verified, withEntry({ ca: (await issue(["a"])).ca })), ["unverified"]);
  assert.deepEqual(await compareTls(verified, { annotations: nginx(AUTH) }), ["lost"]);

  const mirror = native({ "mirror-target": "https://sso.outside.test" });
  assert.deepEqual(await compareTls({ annotations: mirror }, withEntry({ verify: false }, mirror)), ["lost"]);
});

test("migrate-check says that a global auth URL is now verified, and keeps session tickets that were on", async () => {
  const controller = deployment("nginx", "--configmap=nginx/main");
  const data = { "global-auth-url": AUTH["auth-url"], "ssl-session-tickets": "true" };
  const report = await check([
    site("a", { "kubernetes.io/ingress.class": "nginx" }),
    controller,
    settings("main", data),
  ]);
  const finding = findingsOf(report, "main").find(({ key }) => key === "global-auth-url");
  assert.equal(finding.status, "different");
  assert.match(finding.message, /verifies the certificate.*urlHosts/);
  assert.equal(contextOf(report).tlsSessionTickets, true);
});

test.run();
