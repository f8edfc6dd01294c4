import { test } from "uvu";
import * as assert from "uvu/assert";
import { resolveText, Tokens } from "../../../../../src/engine/render/assembly/segments.ts";
import { PathResolver, sanitizeName } from "../../../../../src/engine/render/globals/path-resolver.ts";
import { backendRecord } from "../../../../../src/engine/render/registry/arguments.ts";
import { PlanRecorder, ProfileCache } from "../../../../../src/engine/render/registry/plan-registry.ts";
import { FileRecorder } from "../../../../../src/engine/render/globals/file-registry.ts";

const FOLDERS = {
  mapsDir: "/etc/haproxy/maps",
  sslCertsDir: "/etc/haproxy/ssl",
  generalStorageDir: "/etc/haproxy/general",
};

const recorder = (tokens = new Tokens("n"), latest = true): PlanRecorder =>
  new PlanRecorder(tokens, { profiles: new ProfileCache(), mapPath: (setting) => `maps/${setting}.map`, latest });

test("the name of a rendered map, certificate or error page resolves to a path in the folder configured for that file type", () => {
  const paths = new PathResolver(FOLDERS);
  assert.is(paths.resolve("host.map", "map"), "maps/host.map");
  assert.is(paths.resolve("503.http", "file"), "general/503.http");
  assert.is(paths.resolve("example.com.pem", "cert"), "ssl/example_com.pem");
  assert.is(paths.resolve("my list.txt", "crt-list"), "general/my_list.txt");
  assert.is(paths.resolve("", "cert"), "ssl");
  assert.is(paths.baseDir, "/etc/haproxy");
  assert.is(
    new PathResolver({ ...FOLDERS, sslCertsDir: "/etc/haproxy/certs" }).resolve("a.pem", "cert"),
    "certs/a.pem",
  );
  assert.is(sanitizeName("a..b  c.pem"), "a_b_c.pem");
});

test("a map file name is rejected if it contains '../' or whitespace, or starts with a dot", () => {
  const paths = new PathResolver(FOLDERS);
  for (const name of ["../x", "a/../b", ".hidden", "a b", "x\n"]) {
    assert.throws(() => paths.resolve(name, "map"), /is not a valid file name/);
  }
  assert.throws(() => paths.resolve("x", "certificate"), /unknown file type/);
});

test("a template may register the same output file twice only with the same content", () => {
  const files = new FileRecorder(new PathResolver(FOLDERS));
  assert.is(files.register("cert", "a.b.pem", "one"), "ssl/a_b.pem");
  assert.is(files.register("cert", "a.b.pem", "one"), "ssl/a_b.pem");
  assert.throws(() => files.register("cert", "a_b.pem", "two"), /twice with different contents/);
  assert.throws(() => files.register("socket", "x", "y"), /unknown/);
  assert.throws(() => files.register("map", "x", "y", false), /applies only/);
  files.register("file", "x.http", "y", false);
  assert.equal(
    [...files.files().values()].map(({ path, kind, reloadOnPush }) => [path, kind, reloadOnPush]),
    [
      ["ssl/a_b.pem", "cert", true],
      ["general/x.http", "general", false],
    ],
  );
});

test("a template cannot declare a defaults section with errorfiles or cache-use, which crash HAProxy in that section", () => {
  const plan = recorder();
  const name = plan.profile({ mode: "http", balance: "roundrobin", body: "timeout server 5s\n  retries 3\n" });
  assert.match(name, /^haptic-be-[0-9a-f]{16}$/);
  assert.is(plan.profile({ mode: "http", balance: "roundrobin", body: "timeout server 5s\nretries 3" }), name);
  assert.is.not(plan.profile({ mode: "http" }), name);
  assert.is(
    plan.declared().profiles.get(name)?.text,
    `defaults ${name}\n    mode http\n    balance roundrobin\n    timeout server 5s\n    retries 3\n`,
  );
  for (const [body, line] of [
    ["errorfiles mine", 1],
    ["retries 3\n  http-request  cache-use c", 2],
    ['"errorfiles" mine', 1],
    ["# fine\n\nhttp-request \\\n  cache-use c", 4],
    ["http-request cache\\-use c", 1],
  ] as const) {
    assert.throws(() => plan.profile({ body }), new RegExp(`in line ${line}, which crashes HAProxy`), body);
    assert.throws(() => recorder().section("profile", "p", `defaults p\n${body}\n`), /crashes HAProxy/);
  }
  assert.throws(() => plan.profile({ balance: "roundrobin\n errorfiles mine" }), /crashes HAProxy/);
  for (const body of ["# errorfiles mine", "errorfile 503 x.http", "http-request set-var(txn.errorfiles) int(1)"]) {
    plan.profile({ body });
  }
  assert.throws(() => plan.profile({ balnace: "x" }), /unknown/);
});

test("backends with different server timeouts share one defaults section that reads the value from a map", () => {
  const plan = recorder();
  const of = (backend: string, value: string, more: object = {}): string =>
    plan.profile({ backend, body: "timeout server 60s", settings: { "timeout server": value, ...more } });
  const name = of("a", "5s");
  assert.is(of("b", "1m"), name);
  assert.is(of("c", ""), name);
  assert.is(
    plan.declared().profiles.get(name)?.text,
    `defaults ${name}
    mode http
    http-request set-var(txn.haptic_timeout_server) be_name,map_str(maps/timeout-server.map)
    http-request set-timeout server var(txn.haptic_timeout_server) if { var(txn.haptic_timeout_server) -m found }
    timeout server 60s
`,
  );
  for (const backend of ["a", "b", "c"]) plan.backend({ name: backend }, `backend ${backend} from ${name}\n`);
  assert.equal(
    plan.declared().backends.map(({ settings }) => settings.get("timeout-server")),
    ["5000", "60000", ""],
  );
  assert.equal([...plan.declared().settings], ["timeout-server"]);
});

test("in the HAProxy rules that a template gives for a custom backend setting, $value expands to that setting's txn variable", () => {
  const plan = recorder();
  const rules = "http-response set-header X-Frame-Options %[$value]\nhttp-request deny if { $value -m str NO }";
  const name = plan.profile({ backend: "a", settings: { "frame-options": { value: "DENY all", rules } } });
  const variable = "var(txn.haptic_frame_options)";
  assert.equal(plan.declared().profiles.get(name)?.text.split("\n").slice(3), [
    `    http-response set-header X-Frame-Options %[${variable}] if { ${variable} -m found }`,
    `    http-request deny if { ${variable} -m str NO }`,
    "",
  ]);
  assert.throws(() => plan.profile({ backend: "a", settings: { x: { value: "1", rules: "retries 3" } } }), /\$value/);
  assert.throws(() => plan.profile({ backend: "a", settings: { x: { value: "1", rule: "$value" } } }), /key "rule"/);
});

test("a backend timeout that HAProxy cannot read from a map, as in TCP mode, is rendered as a plain timeout directive", () => {
  const text = (record: object, latest = true): string => {
    const plan = recorder(new Tokens("n"), latest);
    return plan.declared().profiles.get(plan.profile(record))?.text ?? [...plan.declared().profiles.values()][0]!.text;
  };
  const lines = (record: object, latest = true): string[] => text(record, latest).trimEnd().split("\n").slice(2);
  assert.equal(lines({ settings: { retries: "3" }, body: "retries 1" }), ["    retries 1", "    retries 3"]);
  assert.equal(lines({ mode: "tcp", settings: { "timeout server": "3s" } }), ["    timeout server 3s"]);
  assert.equal(lines({ settings: { "timeout connect": "3s" } }, false), ["    timeout connect 3s"]);
  assert.is(lines({ backend: "a", settings: { "timeout connect": "3s" } }).length, 2);
  assert.equal(lines({ settings: { retries: "" } }), []);
});

test("a backend setting whose value could inject a directive is rejected", () => {
  const of = (settings: object, backend?: string) => () => recorder().profile({ settings, backend });
  for (const value of ["5 s", "-1s", "1y", "0", "25d", "5s\nerrorfiles x"]) {
    assert.throws(of({ "timeout server": value }, "a"), /has the value/, value);
  }
  for (const value of ["3\n    errorfiles x", "3 # x", '"3', "$HOME", "a\\"]) {
    assert.throws(of({ retries: value }), /has the value/, value);
  }
  assert.throws(of({ x: { value: "a\nb c", rules: "$value" } }, "a"), /invalid map value/);
  assert.throws(of({ "timeout server": "3s" }), /names no backend/);
  assert.throws(of({ "Timeout server": "3s" }), /invalid name/);
  assert.throws(of({ "a b": { value: "1", rules: "$value" }, "a-b": { value: "1", rules: "$value" } }, "x"), /twice/);
  assert.throws(of([]), /must be a map/);
});

test("a backend whose section has a directive such as 'option httpchk' is marked as needing a reload to be added", () => {
  const shape = (record: object, text: string): string | undefined => {
    const plan = recorder();
    plan.backend(
      { name: "b", shape: "dynamic", profile: "p", servers: [{ name: "s", address: "10.0.0.1", port: 80 }], ...record },
      text,
    );
    return plan.declared().backends[0]?.plan.record.shapeReason;
  };
  assert.is(shape({}, "# words\nbackend b from p\n    server s 10.0.0.1:80\n"), undefined);
  assert.is(shape({ guid: "g" }, "backend b from p\n    guid g\n    server s 10.0.0.1:80\n"), undefined);
  assert.match(shape({ guid: "g" }, "backend b from p\n    guid h\n") as string, "guid");
  assert.match(shape({}, "backend b\n") as string, "backend b");
  assert.match(shape({}, "backend b from p\n    option httpchk\n") as string, "option");
  assert.match(shape({ balance: "leastconn" }, "backend b from p\n") as string, "balance");
});

test("a backend declaration is rejected for an unknown key, a bad name, port or weight, or duplicate servers", () => {
  const backend = (record: object) => () => recorder().backend({ name: "b", ...record }, "backend b\n");
  assert.throws(backend({ sever: [] }), /unknown/);
  assert.throws(backend({ name: "a b" }), /name/);
  assert.throws(backend({ name: "" }), /has no name/);
  assert.throws(backend({ servers: [{ name: "s", address: "x", port: -1 }] }), /port is not/);
  assert.throws(backend({ servers: [{ name: "s", address: "x", port: 80, weight: 300 }] }), /weight/);
  assert.throws(
    backend({
      servers: [
        { name: "s", address: "x", port: 80 },
        { name: "s", address: "y", port: 80 },
      ],
    }),
    /two servers/,
  );
  assert.throws(backend({ shape: "fluid" }), /shape/);
  assert.throws(() => recorder().backend({ name: "b" }, "backend other\n"), /no section header/);
});

test("a backend that a template declares but the renderer omits leaves no empty line in haproxy.cfg", () => {
  const tokens = new Tokens("secret");
  const plan = recorder(tokens);
  const one = plan.backend({ name: "one" }, "backend one\n    server s 10.0.0.1:80\n");
  const two = plan.backend({ name: "two" }, "backend two");
  const segments = tokens.split(`# head\n${one}\n  ${two}\n# tail\n`);
  const text = (loser: string): string =>
    resolveText(segments, (place) =>
      place.kind === "backend" && place.backend.name !== loser ? place.backend.text : "",
    );
  assert.is(text(""), "# head\nbackend one\n    server s 10.0.0.1:80\n  backend two\n# tail\n");
  assert.is(text("two"), "# head\nbackend one\n    server s 10.0.0.1:80\n# tail\n");
  assert.is(text("one"), "# head\n  backend two\n# tail\n");
});

test("template output that forges one of the renderer's placeholders is kept as literal text", () => {
  const tokens = new Tokens("secret");
  tokens.make({ kind: "profiles" });
  assert.equal(tokens.split("a \u0001haptic:guess:0\u0001 b"), ["a \u0001haptic:guess:0\u0001 b"]);
});

test("a template may declare the same backend section twice only with the same text", () => {
  const plan = recorder();
  assert.is(plan.section("backend", "b", "backend b\n"), plan.section("backend", "b", "backend b\n"));
  assert.throws(() => plan.section("backend", "b", "backend b\n    mode tcp\n"), /different texts/);
  assert.throws(() => plan.section("frontend", "f", "frontend f\n"), /unknown/);
  assert.is(plan.declared().backends.length, 1);
});

test("declaring a crt-list both with and without a default certificate is an error", () => {
  const plan = recorder();
  plan.crtListMeta("general/l", false);
  plan.crtListMeta("general/l", false);
  assert.throws(() => plan.crtListMeta("general/l", true), /both with and without/);
  assert.equal([...plan.declared().crtLists], [["general/l", false]]);
});

test("a regex that a template declares for extracting a field from map entries must have exactly one capture group", () => {
  const plans = recorder();
  plans.mapFields("maps/a.map", { backends: ["^(\\w+)", ["=(.*)", "(\\w+)"]] });
  assert.equal(plans.declared().mapFields.get("maps/a.map"), {
    backends: [["^(\\w+)"], ["=(.*)", "(\\w+)"]],
    keys: [],
    files: [],
  });
  const rejects = (fields: object, message: RegExp) =>
    assert.throws(() => plans.mapFields("maps/a.map", fields), message);
  rejects({}, /declared twice/);
  rejects({ backend: [] }, /key "backend" is unknown/);
  rejects({ backends: "(a)" }, /is not a list/);
  for (const pattern of ["a", "(a)(b)", "(a", "(a)\\1", "(?i)(a)"]) {
    rejects({ guards: [pattern] }, /pattern .* is invalid/);
  }
});

test("the name of a server keyword may have an argument in parentheses, but that of a server may not", () => {
  const serverOf = (name, keyword) =>
    backendRecord({ name: "b", servers: [{ name, address: "192.0.2.1", extra: [{ name: keyword, args: ["x"] }] }] })
      .servers[0];
  assert.is(serverOf("s", "set-proxy-v2-tlv-fmt(0xE4)").extra, "set-proxy-v2-tlv-fmt(0xE4) x");
  for (const keyword of ["a(b c)", "a(b\n)", "a(b", "a(#)", "(b)"]) {
    assert.throws(() => serverOf("s", keyword), /has the name/, keyword);
  }
  assert.throws(() => serverOf("s(1)", "check"), /has the name/);
});

test("server keywords in a list of strings are rejected with the forms that work", () => {
  assert.throws(
    () => backendRecord({ name: "b", defaultServer: ["check", "inter 2s"] }),
    (error) => error.message.endsWith("defaultServer is a list of strings") && error.hint.includes('"args"'),
  );
});

test.run();
