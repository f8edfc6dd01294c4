/** Which Ingresses are served while their IngressClass does not exist. */
import { test } from "uvu";
import * as assert from "uvu/assert";
import { ingress, Libraries, reasons, service } from "../harness/index.ts";

const ingressClass = (name, controller, isDefault = false) => ({
  apiVersion: "networking.k8s.io/v1",
  kind: "IngressClass",
  metadata: { name, annotations: { "ingressclass.kubernetes.io/is-default-class": String(isDefault) } },
  spec: { controller },
});
const ours = ingressClass("edge", "haproxy-haptic.org/ingress", true);
const theirs = ingressClass("other", "example.test/other");
const site = (name, ingressClassName?, annotations?) =>
  ingress(name, { [`${name}/`]: "web" }, { ingressClassName }, annotations);
const served = async (live) =>
  (await live.render())
    .map("host.map")
    .map((line) => line.split(" ")[0])
    .toSorted();

async function withoutClass(...objects) {
  const live = new Libraries().put(service("web"), ours, ...objects);
  await live.render();
  live.remove(ours);
  await live.render();
  return live;
}

test("only the Ingresses that a deleted class served stay served, with a warning until it is back", async () => {
  const annotated = site("annotated", undefined, { "kubernetes.io/ingress.class": "edge" });
  const live = await withoutClass(
    theirs,
    site("named", "edge"),
    annotated,
    site("moved", "other"),
    site("foreign", "other"),
  );
  live.put(site("new", "edge"), site("moved", "edge")).remove(theirs);
  assert.equal(await served(live), ["annotated", "named"]);
  const rendered = await live.render();
  assert.equal(reasons(rendered, "Ingress default/named"), ["IngressClassDeleted"]);
  assert.equal(reasons(rendered, "Ingress default/new"), ["IngressClassNotFound"]);
  assert.equal(await served(live.put(ours)), ["annotated", "moved", "named", "new"]);
  assert.equal(reasons(await live.render(), "Ingress default/named"), []);
});

test("an Ingress is released for good when it names another class, or another controller takes the name", async () => {
  const live = await withoutClass(site("a", "edge"), site("b", "edge"));
  assert.equal(await served(live.put(site("a", "typo"))), ["b"]);
  assert.equal(await served(live.put(site("a", "edge"))), ["b"]);
  const taken = ingressClass("edge", "example.test/other");
  assert.equal(await served(live.put(taken)), []);
  live.remove(taken);
  assert.equal(await served(live), []);
});

test("an Ingress without a class stays served if the deleted class was one of two defaults", async () => {
  const live = await withoutClass(ingressClass("other", "example.test/other", true), site("old"));
  assert.equal(await served(live.put(site("new"))), ["old"]);
  assert.equal(await served(live.put(ingressClass("edge", ours.spec.controller))), []);
});

test.run();
