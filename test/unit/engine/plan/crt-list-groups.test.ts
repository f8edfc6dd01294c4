import { test } from "uvu";
import * as assert from "uvu/assert";
import { cutBlocks, groupCrtList, joinBlocks } from "../../../../src/engine/plan/index.ts";
import { ALL_OPS, diff } from "./worlds.ts";

const group = (text) => joinBlocks(groupCrtList(cutBlocks(text))).toString();
const names = (prefix, count = 8) => Array.from({ length: count }, (_, i) => `${prefix}${i}.test`);
const lines = (start, hosts) => hosts.map((host) => `${start} ${host}\n`).join("");
const DEFAULT = "d.pem *\n";

test("lines are joined only if their certificate and all options are equal", () => {
  const starts = { a: "a.pem", b: "a.pem [alpn h2]", c: "a.pem [alpn h2 ssl-min-ver TLSv1.3]", d: "b.pem" };
  const written = Object.entries(starts).map(([prefix, start]) => lines(start, names(prefix)));
  const joined = Object.entries(starts).map(([prefix, start]) => `${start} ${names(prefix).join(" ")}\n`);
  assert.is(group(DEFAULT + written.join("")), DEFAULT + joined.join(""));
});

test("lines stay apart if they are few, verify clients, or their order could matter", () => {
  const plain = lines("a.pem", names("a"));
  for (const text of [
    DEFAULT + lines("a.pem", names("a", 7)),
    DEFAULT + lines("a.pem [verify optional ca-file ca.pem]", names("a")),
    DEFAULT + plain + lines("rsa.pem", names("A")),
    `${DEFAULT}${plain}b.pem\n`,
    `${DEFAULT}${plain}b.pem !a1.test\n`,
    `# The first entry is the default.\n${plain}`,
  ]) {
    assert.is(group(text), text);
  }
});

test("a wildcard with a negative filter keeps no other lines apart", () => {
  const narrowed = "b.pem !a1.test *.test\n";
  assert.is(
    group(DEFAULT + lines("a.pem", names("a")) + narrowed),
    `${DEFAULT}a.pem ${names("a").join(" ")}\n${narrowed}`,
  );
});

test("a joined line fits into a runtime command, and no name is lost", () => {
  const hosts = names("x".repeat(200), 2000);
  const joined = group(DEFAULT + lines("a.pem", hosts)).split("\n");
  assert.ok(joined.length < 200 && joined.every((line) => line.length < 5000));
  assert.equal(joined.flatMap((line) => line.split(" ").slice(1)).sort(), ["*", ...hosts].sort());
});

test("a joined line that loses a name is deleted after its successor is added", () => {
  const list = (hosts) => ({ crtList: `${DEFAULT}a.pem ${hosts}\na.pem z.test\n` });
  const entry = { path: "general/list.txt", cert: "a.pem" };
  assert.equal(diff(list("a.test"), list("a.test b.test")).ops, [
    { kind: "crtlist_add", ...entry, options: [], sni_filters: ["a.test"] },
    { kind: "crtlist_del_former", ...entry, sni_filters: ["a.test", "b.test"], successors: ["a.test"] },
  ]);
  const agentOps = ALL_OPS.difference(new Set(["crtlist_del_former"]));
  assert.is(diff(list("a.test"), list("a.test b.test"), { agentOps }).verdict, "reload");
});

test.run();
