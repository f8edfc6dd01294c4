// runner: tier ci
/** migrate-check reads a repository whose files Kustomize builds. */
import assert from "node:assert/strict";
import { test } from "uvu";
import { ingress, service } from "../harness/objects.ts";
import { check, findingsOf } from "./controller.ts";

const annotations = {
  "nginx.ingress.kubernetes.io/ssl-redirect": false,
  "nginx.ingress.kubernetes.io/limit-rps": 5,
};
const site = [service("web"), ingress("wiki", { "wiki.test/": "web" }, { ingressClassName: "nginx" }, annotations)];
const kustomization = { apiVersion: "kustomize.config.k8s.io/v1beta1", kind: "Kustomization" };

test("unquoted annotations are read as Kustomize writes them, and all kustomizations share one note", async () => {
  const report = await check([...site, kustomization, kustomization]);
  const keys = findingsOf(report, "wiki").flatMap(({ key, status }) => (status === "lost" ? [] : key));
  assert.deepEqual(keys.sort(), Object.keys(annotations).sort());
  assert.equal(report.notes.filter((note) => /kustomizations/i.test(note)).length, 1);
});

test("without a kustomization, an unquoted annotation is an error", () =>
  assert.rejects(check(site), /ssl-redirect: expected string/));

test.run();
