// runner: tier ci
/** `request` assertions on custom templates: the clock, the isolation, and mistakes in a test. */
import { once } from "node:events";
import { createServer } from "node:net";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { runTests } from "../../../../src/cli/validate/run-tests.ts";
import { assemble } from "../../../../src/engine/config/index.ts";
import { TestGate } from "../../../../src/adapters/validation/index.ts";
import { testHaproxy } from "../../../support/parts.ts";
import { haproxyVersions } from "../../../support/tier.ts";
import { config, failures, HEAD, loadText, toYaml } from "./suite.ts";

const NOW = "2031-05-06T07:08:09.250Z";
const SECONDS = Math.floor(Date.parse(NOW) / 1000);
const WEB = "  default_backend app\nbackend app\n  server pod 192.0.2.9:80\n";

const get = (path, expect, more = {}) => ({ type: "request", request: { url: `shop.test${path}` }, expect, ...more });
const withLua = (script) => ({ "own.lua": { template: script } });
const LOAD_LUA = 'global\n  lua-load {{ pathResolver.GetPath("own.lua", "file") }}\n';

for (const version of haproxyVersions) {
  /** Each list of assertions becomes a test at `NOW`. */
  const run = async (template, tests, files = {}) => {
    const validationTests = Object.fromEntries(
      Object.entries(tests).map(([name, each]) => [name, Array.isArray(each) ? { now: NOW, assertions: each } : each]),
    );
    const text = toYaml(config({ haproxyConfig: { template }, files, validationTests }));
    return failures(await runTests(loadText(text), { haproxy: testHaproxy(version) }));
  };

  test(`${version}: templates, rules and Lua see the test's clock`, async () => {
    const template = `${LOAD_LUA}${HEAD}
  acl late date(60) gt ${SECONDS + 59}
  http-request return status 418 if { path /late } late { date le ${SECONDS} }
  http-request set-var(txn.ms) date(-250,ms)
  http-request lua.clock
  http-request set-header date "%[date,utime(%Y-%m-%dT%T)] %[var(txn.ms)] %[date_us] %[request_date]"
  http-request set-header x-lua %[var(txn.lua)]
  http-request set-header x-template "{{ now().Year() }} {{ timeHasPassed("2031-05-06T07:08:09Z") }}"
${WEB}`;
    const script = `core.register_action("clock", { "http-req" }, function(txn)
      txn:set_var("txn.lua", table.concat({ core.now().sec, os.time(), txn.f:date(), txn.sf:date(1), os.date("!%Y") }, " "))
    end)`;
    const requestHeaders = {
      date: `2031-05-06T07:08:09 ${SECONDS}000 250000 ${SECONDS}`,
      "x-lua": `${SECONDS} ${SECONDS} ${SECONDS} ${SECONDS + 1} 2031`,
      "x-template": "2031 true",
    };
    const tests = {
      set: [get("/", { requestHeaders }), get("/late", { status: 418 })],
      unset: { assertions: [get("/late", { status: 200, requestHeaders: { "x-template": "2026 false" } })] },
    };
    assert.equal(await run(template, tests, withLua(script)), {});
  });

  test(`${version}: a rule that reads the clock in another way is not judged`, async () => {
    const { a } = await run(`${HEAD}  http-request set-header x-at %t\n${WEB}`, { a: [get("/", { status: 200 })] });
    assert.match(a, /^not evaluated: .* reads the clock with %t/);
  });

  test(`${version}: no server, log, agent or Lua script reaches the address that it names`, async () => {
    let connections = 0;
    const server = createServer((socket) => socket.destroy(void connections++));
    await once(server.listen(0, "127.0.0.1"), "listening");
    const { port } = server.address();
    const address = `127.0.0.1:${port}`;
    const script = `
      local attempts = {
        tcp = function() core.tcp():connect("127.0.0.1", ${port}) end,
        class = function() local socket = core.tcp() getmetatable(socket).__index.connect(socket, "${address}") end,
        client = function() core.httpclient():get({ url = "http://${address}/" }) end,
        file = function() io.open("haproxy.cfg") end,
        move = function() core.backends.app.servers.pod:set_addr("127.0.0.1", ${port}) end,
      }
      core.register_action("try", { "http-req" }, function(txn) (attempts[txn.sf:path():sub(2)] or type)(1) end)`;
    const template = `${LOAD_LUA}${HEAD}
  log tcp@${address} local0
  http-request lua.try
  http-request set-dst str(127.0.0.1)
  http-request set-dst-port int(${port})
  use_backend any if { path /any }
  default_backend app
backend any
  server any 0.0.0.0:0
backend app
  server pod ${address} check inter 10ms
`;
    const paths = ["plain", "any", "tcp", "class", "client", "file", "move"];
    const tests = Object.fromEntries(paths.map((path) => [path, [get(`/${path}`, { status: 200 })]]));
    tests.url = [{ type: "request", request: { url: `http://127.0.0.1:8080/` }, expect: { backend: "app" } }];
    const failed = await run(template, tests, withLua(script)).finally(() => server.close());
    assert.is(connections, 0);
    assert.equal(Object.keys(failed), ["class", "client", "file", "tcp"]);
    for (const error of Object.values(failed)) assert.match(error, /^not evaluated: /);
  });

  test(`${version}: a custom SPOP agent needs a verdict, and sets the stated variables`, async () => {
    const template = `${HEAD}
  filter spoe engine bots config bots.conf
  http-request send-spoe-group bots check unless { path /open }
  http-request deny if { var(txn.bots.score) -m int gt 50 }
${WEB}`;
    const bots = (verdict, more) => ({ verdicts: [{ service: "bots", verdict, ...more }] });
    const denied = get("/", { status: 403 }, bots("deny", { variables: { "txn.bots.score": "90" } }));
    assert.equal(
      await run(template, {
        stated: [denied, get("/", { status: 200 }, bots("allow")), get("/open", { status: 200 })],
        missing: [get("/", { status: 200 })],
        vague: [get("/", { status: 200 }, bots("deny"))],
      }),
      {
        missing: "not evaluated: the request needs the answer of bots; add {service: bots, verdict: allow} to verdicts",
        vague: "not evaluated: the answer of bots needs the variables that this agent sets",
      },
    );
  });
}

const check = async (assertions, more = {}, rules = "") => {
  const spec = { haproxyConfig: { template: HEAD + rules + WEB }, validationTests: { a: { assertions, ...more } } };
  const [result] = (await runTests(loadText(toYaml(config(spec))))).tests;
  return result.assertions.map(({ error }) => error);
};

test("each expectation fails with the expected and the actual value", async () => {
  const rules = `  tcp-request connection reject if { src 10.0.0.1 }
  option http-buffer-request
  http-request return status 201 content-type text/plain lf-string "%[method] %[req.body] %[src]" if METH_PUT
`;
  const from = (request, expect) => ({ type: "request", request: { url: "shop.test", ...request }, expect });
  const put = { method: "put", body: "größe", client: "2001:db8::1" };
  const errors = await check(
    [
      from(put, { status: 201, body: "PUT größe 2001:db8::1", responseHeaders: { "Content-Type": "text/plain" } }),
      from({ client: "10.0.0.1" }, { status: 0 }),
      get("/", { body: "" }),
      from(put, { body: "" }),
      from(put, { backend: "app", requestHeaders: { a: "" }, body: "other" }),
      get("/a?b", {
        status: 404,
        backend: "shop",
        path: "/a",
        requestHeaders: { host: "" },
        responseHeaders: { a: "1" },
      }),
    ],
    {},
    rules,
  );
  assert.equal(errors, [
    undefined,
    undefined,
    undefined,
    "expected an empty body",
    'expected backend app, but no pod answered; expected no request header a, but no pod answered; expected a body that contains "other"',
    'expected status 404, got 200; expected backend shop, got app; expected path "/a", got "/a?b"; ' +
      'expected no request header host, got "shop.test"; expected response header a "1", got none',
  ]);
});

test("a mistake in a request names its field and leaves the other requests alone", async () => {
  const ok = { status: 200 };
  const from = (request) => ({ type: "request", request: { url: "shop.test", ...request }, expect: ok });
  const stating = (verdict) => get("/", ok, { verdicts: [{ service: "a", verdict: "allow", ...verdict }] });
  const cases = [
    [{ type: "request", expect: ok }, /request\.url is required/],
    [get("/", { requestHeaders: {} }), /expect needs at least one field/],
    [from({ url: "ftp://shop.test" }), /the URL is invalid/],
    [from({ url: "http:/shop.test" }), /the URL is invalid/],
    [from({ url: "https//shop.test" }), /the URL is invalid/],
    [get("/", ok, { pattern: "a" }), /pattern does not apply/],
    [get("/", { backend: "" }), /expect\.backend must name/],
    [get("/", { responseHeaders: { "X-A:": "" } }), /expect\.responseHeaders\.X-A:/],
    [from({ url: "shop.test:81" }), /^not evaluated: nothing listens on port 81.*8080/],
    [from({ client: "office" }), /request\.client/],
    [from({ method: "GET /" }), /request\.method/],
    [from({ headers: { a: "1\r\nb: 2" } }), /request\.headers\.a/],
    [stating({ status: 403 }), /verdicts\[0\]\.status must be from 200 to 299/],
    [stating({ variables: { "txn.a": "1; show env" } }), /verdicts\[0\]\.variables/],
    [stating({}), /^a is listed in verdicts, but was not asked$/],
    [{ type: "haproxy_valid", expect: ok }, /need type: request/],
    [get("/", ok), /^undefined$/],
  ];
  const errors = await check(cases.map(([assertion]) => assertion));
  for (const [index, [, pattern]] of cases.entries()) assert.match(String(errors[index]), pattern);
  for (const now of ["2031-05-06", "2031-02-30T11:00:00Z"]) {
    assert.match((await check([get("/", ok)], { now }))[0], /now must be a time/);
  }
});

test("the controller runs request tests, and its message has neither the trace nor the values that HAProxy sent", async () => {
  const template = `${HEAD}  http-request set-header x-origin hunter2\n${WEB}`;
  const assertions = [get("/", { backend: "app" }), get("/a?hunter2", { requestHeaders: { "x-origin": "b" } })];
  const assembled = assemble(config({ haproxyConfig: { template }, validationTests: { a: { assertions } } }));
  const haproxy = { path: testHaproxy("3.4"), version: "3.4" };
  const message = await new TestGate(() => {}).check(
    { assembled, documents: [], haproxy },
    new AbortController().signal,
  );
  assert.equal(message.split("\n").slice(1), [
    'spec.validationTests.a.assertions[1]: GET shop.test/a: expected request header x-origin "b", got something else',
  ]);
});

test.run();
