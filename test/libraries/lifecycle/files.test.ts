/** A changed file is never reported as deployed while HAProxy keeps its old content. */
import * as assert from "uvu/assert";
import { createRevokedClient } from "../annotations/revocation.ts";
import { ingress, issue, service, startBackend, workload } from "../harness/index.ts";
import { podSuite } from "./pod.ts";

const web = await startBackend("web");
const { secretData, emptyList, revoked } = await createRevokedClient();

/** The snippets read each file from an annotation of this Service. */
const files = (changes: object) =>
  service("files", undefined, {
    annotations: { paths: "/old\n", agents: "^x$\n", page: "old", crl: emptyList, ...changes },
  });
const register = (kind: string, name: string, annotation: string) =>
  `{{ fileRegistry.Register("${kind}", "${name}", resources.services.GetSingle("default", "files") | dig_string("", "metadata", "annotations", "${annotation}")) }}`;
const identity = await issue(["site.test"]);
const snippets = {
  "frontend-filters-100-files": `
    http-request deny if { path -f ${register("map", "paths.map", "paths")} }
    http-request deny if { req.fhdr(user-agent) -m reg -f ${register("map", "agents.map", "agents")} }
    http-request return status 200 content-type text/plain file ${register("map", "page.map", "page")} if { path /page }
`,
  "frontends-900-mutual": `
frontend mutual from haptic-frontend
    bind "\${HAPTIC_BIND_ADDRESS}:9443" ssl crt {{ fileRegistry.Register("cert", "own.pem", ${JSON.stringify(`${identity.certificate}\n${identity.key}`)}) }} verify required ca-file {{ fileRegistry.Register("ca-file", "own-ca.pem", ${JSON.stringify(secretData["ca.crt"])}) }} crl-file ${register("ca-file", "own-crl.pem", "crl")}
    http-request return status 200
`,
};

podSuite("files", { snippets }, (test) => {
  test("a change to an ACL pattern file takes effect without a reload", async (pod) => {
    await pod.deploy(workload(web), ingress("site", { "site.test/": "web" }), files({}));
    const outcomes = () => Promise.all(["/old", "/new"].map((path) => pod.outcome("site.test", { path })));
    assert.equal(await outcomes(), [403, "web"]);
    assert.is(await pod.deploy(files({ paths: "# comment\n/new\n/new\n" })), "runtime");
    assert.equal(await outcomes(), ["web", 403]);
    assert.is(await pod.deploy(files({ paths: "/new\n" })), "file_only");
    assert.equal(await outcomes(), ["web", 403]);
    assert.is(await pod.deploy(files({})), "runtime");
    assert.equal(await outcomes(), [403, "web"]);
  });

  test("an ACL pattern with spaces, semicolons and backslashes is added and removed without a reload", async (pod) => {
    const outcome = () => pod.outcome("site.test", { headers: { "user-agent": "bad bot; 1.0 <<" } });
    assert.is(await pod.deploy(files({ agents: `${String.raw`^bad bot; \d\.0 <<`}\n` })), "runtime");
    assert.is(await outcome(), 403);
    assert.is(await pod.deploy(files({})), "runtime");
    assert.is(await outcome(), "web");
  });

  test("changing a map file that HAProxy uses as a response body causes a reload", async (pod) => {
    assert.is(await pod.deploy(files({ page: "new" })), "reload");
    assert.match(pod.reasons(), "maps/page.map changed, and only a reload reads it again");
    assert.is((await pod.get("site.test", { path: "/page" })).body.trim(), "new");
  });

  test("changing a CRL that is registered as a CA file causes a reload, and the revoked client is then rejected", async (pod) => {
    const outcome = () => pod.outcome("site.test", { port: 9443, tls: revoked }).catch(() => "rejected");
    assert.is(await outcome(), 200);
    assert.is(await pod.deploy(files({ page: "new", crl: secretData["ca.crl"] })), "reload");
    assert.is(await outcome(), "rejected");
  });
});
