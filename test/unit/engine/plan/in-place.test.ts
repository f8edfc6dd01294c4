/** What a waiting worker gets from templates other than the bundled ones. */
import { test } from "uvu";
import * as assert from "uvu/assert";
import { decodeView, diffInPlace, encodeView, planProfile, workerView } from "../../../../src/engine/plan/index.ts";
import { OPTIONS, plan, PROFILE, server, type World } from "./worlds.ts";

const CLOSED = "haptic-reload-pending";
const ROUTES = "maps/routes.map";
const options = { ...OPTIONS, haproxyVersion: "3.2.0" };
const fields = { [ROUTES]: { backends: [["^(\\w+)"]], keys: [], files: [], guards: [["guard=(\\w+)"]] } };
const app = (more: object = {}) => ({ upstream: "app", servers: [server("s")], ...more });
const elsewhere = { upstream: "elsewhere", servers: [server("s", "10.0.0.2")] };

/** The value that the worker has for the key `new` afterwards. */
function valueAfter(before: World, after: World): string | undefined {
  const { view } = diffInPlace(plan(after), workerView(plan(before)), options);
  return view.entries.get(ROUTES)?.get("new")?.actual ?? /^new (.*)/m.exec(after.maps![ROUTES]!)![1];
}

/** The backend of a new route to `planned`, for a worker that has `loaded`. */
const standIn = (loaded: object, planned: object, shared: World = {}) =>
  valueAfter(
    { ...shared, backends: { loaded }, maps: { ...shared.maps, [ROUTES]: "" } },
    { ...shared, backends: { loaded, planned }, maps: { ...shared.maps, [ROUTES]: "new planned\n" } },
  );

test("until a reload adds its backend, a new route borrows a running backend only if Service, ACLs and protocol are equal", () => {
  const deny = { body: "http-request deny" };
  const marked = { body: "http-request set-header a b # haptic:no-guard" };
  const connecting = (extra: string) => app({ servers: [server("s", "10.0.0.1", { extra })] });
  assert.is(standIn(app(), app(marked)), "loaded");
  assert.is(standIn(app(deny), app(deny)), "loaded");
  assert.is(standIn(connecting("maxconn 1"), connecting("check")), "loaded");
  assert.is(standIn(app(), app(deny)), CLOSED);
  assert.is(standIn(app(deny), app()), CLOSED);
  assert.is(standIn(elsewhere, app()), CLOSED);
  assert.is(standIn(app({ mode: "tcp" }), app()), CLOSED);
  assert.is(standIn({ servers: [server("s")] }, { servers: [server("s")] }), CLOSED);
  for (const extra of ["ssl", "crt a.pem", "proto h2", "send-proxy-v2"]) {
    assert.is(standIn(connecting(extra), app()), CLOSED, extra);
    assert.is(standIn(app(), connecting(extra)), CLOSED, extra);
  }
});

test("if a new route's backend forwards to a backend that awaits a reload, the route uses an equivalent running backend", () => {
  const relay = { forwardsTo: "planned" };
  const structural = app({ shape: "structural" });
  const before = plan({ backends: { loaded: app() }, maps: { [ROUTES]: "" } });
  const after = plan({ backends: { loaded: app(), relay, planned: structural }, maps: { [ROUTES]: "new relay\n" } });
  const { ops } = diffInPlace(after, workerView(before), OPTIONS);
  assert.equal(ops, [{ kind: "map_add", path: ROUTES, key: "new", value: "loaded" }]);
});

test("until a reload adds its backend, a new route does not borrow a running backend whose map-based deny rules differ", () => {
  const path = "maps/haptic-setting-limit.map";
  const lookUp = `http-request set-var(txn.limit) be_name,map_str(${path})`;
  const profiles = (rule: string) => [planProfile(PROFILE.name, `mode http\n${lookUp}\n${rule}\n`)];
  const guard = "http-request deny if { var(txn.limit) -m found }";
  const timeout = "http-request set-timeout server var(txn.limit)";
  assert.is(standIn(app(), app(), { profiles: profiles(guard), maps: { [path]: "planned 1\n" } }), CLOSED);
  assert.is(standIn(app(), app(), { profiles: profiles(guard), maps: { [path]: "loaded 1\nplanned 1\n" } }), "loaded");
  assert.is(standIn(app(), app(), { profiles: profiles(timeout), maps: { [path]: "planned 1\n" } }), "loaded");
  const direct = profiles(`http-request deny if { be_name,map_str(${path}) -m found }`);
  assert.is(standIn(app(), app(), { profiles: direct, maps: { [path]: "planned 1\n" } }), CLOSED);
  assert.is(standIn(app(), app(), { maps: { "maps/sizes.map": "planned 1\n" } }), CLOSED);
});

test("until a reload adds a route's new backend, the old backend serves the route only if the route's access rules are unchanged", () => {
  const move = (from: string, to: string, more: World = {}) =>
    valueAfter(
      { ...more, backends: { old: app() }, maps: { [ROUTES]: `new old${from}\n` } },
      { ...more, backends: { planned: elsewhere }, maps: { [ROUTES]: `new planned${to}\n` } },
    );
  assert.is(move(",guard=a,x", ",guard=a,y", { fields }), "old,guard=a,x");
  assert.is(move(",guard=a", "", { fields }), CLOSED);
  assert.is(move("", ",guard=a", { fields }), `${CLOSED},guard=a`);
  // In an undeclared map, any other text may be a guard.
  assert.is(move(",x", ",x"), "old,x");
  assert.is(move(",x", ",y"), `${CLOSED},y`);
});

test("a map value's reference to a backend that HAProxy has not loaded yet is replaced by the placeholder haptic-reload-pending", () => {
  const change = (more: World) =>
    valueAfter(
      { ...more, backends: { loaded: app() }, maps: { [ROUTES]: "" } },
      { ...more, backends: { loaded: app(), planned: elsewhere }, maps: { [ROUTES]: "new loaded:planned\n" } },
    );
  assert.equal([change({ fields }), change({})], ["loaded:planned", `loaded:${CLOSED}`]);
});

test("while a backend's new crl-file awaits a reload, a server added through the Runtime API uses the old crl-file", () => {
  const verified = (crl: string, ...names: string[]) =>
    app({ servers: names.map((name) => server(name, "10.0.0.1", { extra: `ssl crl-file ${crl}` })) });
  const before = plan({ backends: { old: verified("old.pem", "s") }, maps: { [ROUTES]: "own old\n" } });
  const after = plan({
    backends: { planned: verified("new.pem", "s", "t") },
    maps: { [ROUTES]: "new planned\nown planned\n" },
  });
  const none = new Set<string>();
  const loaded = {
    maps: new Set([ROUTES]),
    crlFiles: new Set(["old.pem"]),
    certs: none,
    caFiles: none,
    crtLists: none,
  };
  const { ops } = diffInPlace(after, workerView(before), { ...options, loaded });
  const added = ops.find(({ kind }) => kind === "server_add");
  assert.equal(
    [added?.backend, added?.keywords?.find(({ name }) => name === "crl-file")],
    ["old", { name: "crl-file", args: ["old.pem"] }],
  );
  assert.equal(
    ops.filter(({ path }) => path === ROUTES),
    [{ kind: "map_add", path: ROUTES, key: "new", value: CLOSED }],
  );
});

test("the saved list of Runtime API changes made to an HAProxy worker is discarded if its configuration changed", () => {
  const world = (name: string, address: string): World => ({
    backends: { [name]: app({ servers: [server("s", address)] }) },
    maps: { [ROUTES]: `new ${name}\n` },
    structure: { "frontend a": name },
  });
  const first = plan(world("a", "10.0.0.1"));
  const second = plan(world("b", "10.0.0.1"));
  const third = plan(world("c", "10.0.0.2"));
  const { view } = diffInPlace(second, workerView(first), options);
  const stored = encodeView(view);
  const { ops } = diffInPlace(third, decodeView(stored, second)!, options);
  assert.equal(ops, [{ kind: "server_set_addr", backend: "a", server: "s", address: "10.0.0.2", port: 80 }]);
  assert.equal(ops, diffInPlace(third, view, options).ops);
  assert.is(decodeView(stored, third), undefined);
});

test.run();
