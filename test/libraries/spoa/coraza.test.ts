// runner: tier full
// runner: limit 400 s
// runner: needs haproxy, coraza
/** Coraza and the Core Rule Set under the settings of docs/guides/coraza.md. All requests were written for this test. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { connect, createServer } from "node:http2";
import { join } from "node:path";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { parse, stringify } from "yaml";
import { Folder } from "../../e2e/cli/harness.ts";
import { goProgram, missingGoProgram } from "../../parts/go-programs.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { haproxyVersions } from "../../support/tier.ts";
import { native } from "../annotations/fixtures.ts";
import { podPort, route } from "../gateway/objects.ts";
import { ingress, startBackend, workload } from "../harness/index.ts";
import { serve } from "../harness/proxy.ts";
import { withEdge } from "../routes/site.ts";
import { FRAMINGS, sendFramed } from "./clients.ts";
import { recipePage, recipeValues } from "./recipe.ts";

const SCRIPT = "<script>go()</script>";
const SQL = "7' UNION SELECT email FROM customers WHERE 'a'='a";

const typed = (type, body, headers = {}) => ({ headers: { "content-type": type, ...headers }, body });
const prose = (size) => "The parcel arrived on time. ".repeat(size / 28 + 1).slice(0, size);
const form = (fields) => typed("application/x-www-form-urlencoded", String(new URLSearchParams(fields)));
const json = (value, headers) => typed("application/json", JSON.stringify(value), headers);
const items = (count) => Array.from({ length: count }, (_, id) => ({ id, name: `Größe ${id}`, note: prose(60) }));
/** Control characters, as in a binary file. The echo server decodes UTF-8, so they stay below 128. */
const binary = (size) => Buffer.alloc(size, Buffer.from(Array.from({ length: 128 }, (_, byte) => byte))).toString();
const part = (name, content) => `--part\r\nContent-Disposition: form-data; ${name}\r\n\r\n${content}\r\n`;
const upload = (title, ...sizes) => {
  const files = sizes.map((size) => part('name="photo"; filename="a.png"\r\nContent-Type: image/png', binary(size)));
  return typed("multipart/form-data; boundary=part", [part('name="title"', title), ...files, "--part--\r\n"].join(""));
};

const SMALL = {
  page: { path: "/products/42?sort=price&page=2", headers: { accept: "text/html", cookie: "theme=dark; cart=91" } },
  search: { path: `/search?${new URLSearchParams({ q: "O'Brien's café & bar" })}` },
  HEAD: { method: "HEAD" },
  OPTIONS: { method: "OPTIONS", headers: { origin: "https://app.test", "access-control-request-method": "PUT" } },
  DELETE: { method: "DELETE", path: "/orders/7" },
  PUT: { method: "PUT", path: "/orders/7", ...json({ state: "paid" }) },
  PATCH: { method: "PATCH", path: "/orders/7", ...json({ tags: ["gift"], due: null }) },
  "sign-in form": form({ email: "ann+shop@example.com", password: "correct horse battery" }),
  XML: typed("application/xml", '<?xml version="1.0"?><order id="7"><note>Ring twice</note></order>'),
  "JSON of 16 kB": json({ text: prose(16_000) }),
  "JSON of 8 kB with a cookie of 8 kB": json({ text: prose(8_000) }, { cookie: `session=${"c".repeat(8_000)}` }),
  "upload of 10 kB": upload("Holiday", 10_000),
};
const LARGE = {
  "form of 100 kB": form({ text: "Grüße aus Köln. ".repeat(4_000) }),
  "JSON text of 100 kB": json({ text: prose(100_000) }),
  "JSON list of 100 kB": { method: "PUT", ...json(items(1_000)) },
  "JSON of 20 kB with a cookie of 8 kB": json({ text: prose(20_000) }, { cookie: `session=${"c".repeat(8_000)}` }),
  "XML of 100 kB": typed("text/xml", `<notes>${`<note lang="en">${prose(200)}</note>`.repeat(450)}</notes>`),
  "upload of 1 MB": upload("Holiday", 1_000_000),
  "upload of many files": upload("Icons", ...Array(300).fill(200)),
};
/** Each request with the rule that must be logged for it. */
const DENIED = {
  "script in the query": [941100, { path: `/search?q=${encodeURIComponent(SCRIPT)}` }],
  "SQL in a form": [942100, form({ id: SQL })],
  "SQL in JSON": [942100, { method: "PUT", ...json({ id: SQL }) }],
  "script at the end of 20 kB": [941100, json({ text: prose(20_000), last: SCRIPT })],
  "SQL early in large JSON": [942100, json({ id: SQL, text: prose(100_000) })],
  "script early in a large upload": [941100, upload(SCRIPT, 100_000)],
  "unknown method": [911100, { method: "PROPFIND" }],
  "gRPC content type": [920420, typed("application/grpc", JSON.stringify({ id: SQL }))],
};

/** The recipe's configuration, and an application for each row of its table of changes. */
function agentConfig() {
  const config = parse(recipeValues.extraObjects[0].data["config.yaml"]);
  const [{ directives }] = config.applications;
  const include = "Include @owasp_crs/*.conf\n";
  const [removed, exempt, paranoid] = [...recipePage.matchAll(/^\| [^|]+ \| `(Sec.*?)` \|/gm)].map((row) => row[1]);
  config.applications.push(
    { name: "removed", directives: directives + removed },
    { name: "exempt", directives: directives + exempt },
    { name: "paranoid", directives: directives.replace(include, `${paranoid}\n${include}`) },
  );
  return stringify(config);
}

// Returns each gRPC message at once.
const grpc = createServer().on("stream", (stream) => {
  stream.respond({ "content-type": "application/grpc" });
  stream.on("error", () => {}).pipe(stream);
});
await once(grpc.listen(0, "127.0.0.1").unref(), "listening");

const extraPolicies = { removed: {}, exempt: {}, paranoid: {}, missing: {} };
const site = (name, annotations) => ingress(name, { [`${name}.test/`]: "web" }, {}, native(annotations));
const objects = [
  workload(await startBackend("web")),
  workload({ name: "grpc", address: "127.0.0.1", port: grpc.address().port }),
  ["default", "strict", "binary", ...Object.keys(extraPolicies)].map((name) => site(name, { "waf-policy": name })),
  site("detect", { "waf-policy": "strict", "waf-mode": "detect" }),
  route("grpc", [{ backendRefs: [{ name: "grpc", port: 80 }] }], {}, "GRPCRoute"),
];

for (const version of haproxyVersions) {
  const test = needing(
    suite(`Coraza on HAProxy ${version}`),
    missingGoProgram("coraza-agent") ?? missingHaproxy(version),
  );
  let address, agent, folder, proxy, rendered;
  const send = (policy, request, framing = "HTTP/1.1") =>
    sendFramed(proxy, framing, { host: `${policy}.test`, ...request });

  async function start(settings, buffers = {}) {
    await proxy?.close();
    const recipe = recipeValues.controller.config.templatingSettings.extraContext.spoaHub;
    const policies = { ...recipe.policies, ...extraPolicies };
    const spoaHub = { ...recipe, address, policies, routes: { grpcroute: "binary" }, ...settings };
    const libraries = withEdge({ version, libraries: ["spoa-hub"], extraContext: { spoaHub, buffers } });
    rendered = await libraries.put(...objects).render();
    proxy = await serve(rendered);
  }

  /** Requires each request to reach the pod unchanged, in each framing. */
  async function assertPasses(policy, requests, logged) {
    for (const framing of FRAMINGS) {
      for (const [name, request] of Object.entries(requests)) {
        const { status, echo, log } = await send(policy, request, framing);
        const { waf, waf_body, waf_rule_ids } = await log();
        const actual = { name, framing, status, waf, waf_body, waf_rule_ids };
        assert.equal(actual, { name, framing, status: 200, waf: "pass", waf_body: logged, waf_rule_ids: "" });
        assert.ok((echo?.body ?? "") === (request.body ?? ""), `${name} over ${framing} arrives whole`);
      }
    }
  }

  test("Coraza starts with the documented WAF configuration, and HAProxy logs no configuration warning", async () => {
    folder = new Folder();
    folder.write({ "config.yaml": agentConfig() });
    agent = spawn(goProgram("coraza-agent"), [join(folder.path, "config.yaml")]);
    let errors = "";
    agent.stderr.on("data", (chunk) => (errors += chunk));
    const [port] = await Promise.race([once(agent.stdout, "data"), once(agent, "close")]);
    assert.is(agent.exitCode, null, errors);
    address = `127.0.0.1:${Number(String(port))}`;
    // The verdicts must not depend on the load of the machine.
    await start({ timeout: "30s" });
    assert.not.match(proxy.stderr(), /(WARNING|ALERT).* config :/);
  });

  test("harmless small requests pass the Coraza WAF, which inspects their whole body", async () => {
    await assertPasses("default", SMALL, "");
    await assertPasses("strict", { PUT: SMALL.PUT, DELETE: SMALL.DELETE, upload: SMALL["upload of 10 kB"] }, "");
  });

  test("a harmless body above Coraza's inspection size limit passes the default WAF policy and is logged as truncated", () =>
    assertPasses("default", LARGE, "truncated"));

  test("a harmless multipart upload passes Coraza wherever the inspection size limit cuts its body", async () => {
    const { headers, body } = upload("Icons", ...Array(300).fill(10));
    for (let shift = 0; shift < 120; shift += 7) {
      const { status } = await send("default", { body, headers: { ...headers, cookie: `a=${"c".repeat(shift)}` } });
      assert.equal([shift, status], [shift, 200]);
    }
  });

  test("Coraza denies attack requests, and the access log lists the IDs of the matching rules", async () => {
    for (const framing of FRAMINGS) {
      for (const [name, [rule, request]] of Object.entries(DENIED)) {
        const { echo, log } = await send("default", request, framing);
        const { waf, waf_rule_id, waf_rule_ids } = await log();
        assert.equal([name, framing, echo, waf, Number(waf_rule_id)], [name, framing, undefined, "deny", 949110]);
        assert.ok(waf_rule_ids.split(",").includes(String(rule)), `${name} over ${framing} logs ${waf_rule_ids}`);
      }
    }
  });

  test("Coraza denies malformed JSON even if the client forges the header that marks a truncated body", async () => {
    for (const framing of FRAMINGS) {
      const request = typed("application/json", '{"id": 7', { "x-haptic-truncated": "1" });
      const { status, log } = await send("default", request, framing);
      assert.equal([status, Number((await log()).waf_rule_id)], [403, 200002]);
    }
  });

  test("an attack in a body too large for Coraza to inspect passes the default WAF policy, but the strict policy rejects it", async () => {
    const hidden = [{ text: prose(30_000), id: SQL }, { text: SCRIPT + prose(30_000) }, [...Array(1_100).fill(1), SQL]];
    const statuses = (policy) => Promise.all(hidden.map(async (value) => (await send(policy, json(value))).status));
    assert.equal(await statuses("default"), [200, 200, 200]);
    assert.equal(await statuses("strict"), [413, 413, 403]);
  });

  test("in detect mode, Coraza lets an SQL injection through and the access log lists the matching rule", async () => {
    const { status, log } = await send("detect", form({ id: SQL, text: prose(30_000) }));
    const { waf, waf_rule_ids } = await log();
    assert.equal([status, waf], [200, "deny"]);
    assert.match(waf_rule_ids, "942100");
  });

  test("the Coraza policy for binary uploads passes any file type, but still denies an attack in the URL", async () => {
    const files = { image: typed("image/png", binary(100_000)), untyped: { method: "PUT", body: binary(500) } };
    await assertPasses("binary", files, "");
    assert.is((await send("binary", DENIED["script in the query"][1])).status, 403);
  });

  test("gRPC calls and streams pass Coraza, and a denied call gets grpc-status 7 (PERMISSION_DENIED)", async () => {
    const session = connect(`http://${proxy.address}:${podPort(rendered)}`).on("error", () => {});
    const head = { ":method": "POST", ":authority": "grpc.test", ":path": "/shop.Cart/Get", te: "trailers" };
    const call = (more) => session.request({ ...head, "content-type": "application/grpc", ...more });
    const message = Buffer.from("00000000020801", "hex");
    for (const send of ["end", "write"]) {
      const stream = call({ "user-agent": "grpc-go/1.70.0" });
      stream[send](message);
      assert.equal(await Promise.race([once(stream, "data"), once(stream, "end")]), [message]);
    }
    const [denied] = await once(call({ "user-agent": SCRIPT }).end(message), "response");
    session.destroy();
    assert.is(denied["grpc-status"], "7");
  });

  test("the documented Coraza tuning examples, such as removing a rule, change which WAF rules match a request", async () => {
    const rules = async (policy, fields) => (await (await send(policy, form(fields))).log()).waf_rule_ids;
    assert.not.match(await rules("removed", { comment: SCRIPT }), "941100");
    assert.is(await rules("exempt", { comment: "<b onclick=go>" }), "");
    assert.match(await rules("exempt", { title: "<b onclick=go>" }), "941100");
    assert.is(await rules("default", { color: "0x00ff00" }), "");
    assert.match(await rules("paranoid", { color: "0x00ff00" }), "942450");
  });

  test("with a 64 kB HAProxy buffer, Coraza finds an attack at the end of a 55 kB body", async () => {
    await start({ timeout: "30s" }, { size: 65_536 });
    await assertPasses("strict", { "JSON of 55 kB": json({ text: prose(55_000) }) }, "");
    await assertPasses("default", { upload: LARGE["upload of 1 MB"] }, "truncated");
    for (const framing of FRAMINGS) {
      assert.is((await send("default", json({ text: prose(55_000), id: SQL }), framing)).status, 403);
    }
  });

  test("a route answers 503 if the Coraza agent does not know its WAF policy", async () => {
    await start({});
    assert.is((await send("missing", {})).status, 503);
  });

  test.after(async () => {
    agent?.kill();
    folder?.remove();
    await proxy?.close();
  });
  test.run();
}
