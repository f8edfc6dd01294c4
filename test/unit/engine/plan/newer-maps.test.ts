/** The fast lane's plan for templates other than the bundled ones. */
import { test } from "uvu";
import * as assert from "uvu/assert";
import { parseMapText } from "../../../../src/common/map-file.ts";
import {
  assemblePlan,
  cutBlocks,
  followMaps,
  planFile,
  textOf,
  withMapsOf,
  workerView,
} from "../../../../src/engine/plan/index.ts";
import { plan, server, type World } from "./worlds.ts";

const CLOSED = "haptic-reload-pending";
const ROUTES = "maps/routes.map";
const fields = { [ROUTES]: { backends: [["^(\\w+)"]], keys: [], files: [], guards: [["guard=(\\w+)"]] } };
const web = { upstream: "web", servers: [server("s")] };
const next = { upstream: "next", servers: [server("s", "10.0.0.2")] };

const routing = (routes: string, more: World = {}) =>
  plan({ fields, backends: { web }, maps: { [ROUTES]: routes }, ...more });
const combine = (base, ...later) => withMapsOf(base, later.reduce(followMaps, workerView(base)));
const routesOf = ({ files }) =>
  parseMapText(files.get(ROUTES).blocks.map(textOf).join("")).map(({ key, value }) => `${key} ${value}`);

test("a plan that differs only in its maps is taken whole", () => {
  assert.is(combine(routing("/a web\n"), routing("/b web\n")).files.digest, routing("/b web\n").files.digest);
});

test("a route to a missing backend keeps its previous one only while its guards are the same", () => {
  const base = routing("/a web,guard=x\n");
  const moved = routing("/a next,guard=x\n/b next\n", { backends: { next } });
  assert.equal(routesOf(combine(base, moved)), ["/a web,guard=x", `/b ${CLOSED}`]);
  assert.equal(routesOf(combine(base, moved, routing("/a next\n", { backends: { next } }))), [`/a ${CLOSED}`]);
  assert.is(combine(base, moved).backends, base.backends);
});

test("the routes to a backend that gains a rule are closed", () => {
  const withWeb = (more: object) => routing("/a web\n/b next\n", { backends: { web: { ...web, ...more }, next } });
  assert.equal(routesOf(combine(withWeb({}), withWeb({ body: "http-request deny" }))), [`/a ${CLOSED}`, "/b next"]);
});

test("a route that loses a guard is closed while a frontend rule waits that may replace it", () => {
  const before = routing("/a web,guard=x\n/b web,guard=x\n", { structure: { "frontend a": "old" } });
  const after = routing("/a web\n/b web,guard=y\n", { structure: { "frontend a": "new" } });
  assert.equal(routesOf(combine(before, after)), [`/a ${CLOSED}`, "/b web,guard=y"]);
});

test("a file for another process comes with the maps, and one that HAProxy loads waits", () => {
  const base = routing("/a web\n");
  const file = (path: string, reloadOnChange: boolean) => [
    path,
    planFile(path, "general", cutBlocks("text\n"), { reloadOnChange }),
  ];
  const files = base.files.update(new Map([file("files/rules", false), file("files/page", true)]));
  const combined = combine(base, assemblePlan({ ...base, files }));
  assert.equal([combined.files.get("files/rules")?.size, combined.files.get("files/page")], [5, undefined]);
});

test("new content of an existing file waits for validation, even if it needs no reload", () => {
  const base = routing("/a web\n");
  const withPage = (text: string) => {
    const page = planFile("files/page", "general", cutBlocks(text), { reloadOnChange: false });
    return assemblePlan({ ...base, files: base.files.update(new Map([[page.path, page]])) });
  };
  assert.is(combine(withPage("valid\n"), withPage("invalid\n")).id, withPage("valid\n").id);
});

test.run();
