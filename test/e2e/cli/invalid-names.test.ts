// runner: tier ci
import assert from "node:assert/strict";
import { test } from "uvu";
import { Folder } from "./harness.ts";

const MANIFESTS = `apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: my shop
spec: {ingressClassName: haptic, defaultBackend: {service: {name: web, port: {number: 80}}}}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: shop, namespace: my team}
spec: {ingressClassName: haptic, defaultBackend: {service: {name: web, port: {number: 80}}}}
---
apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata: {name: haptic}
spec: {controller: haproxy-haptic.org/ingress}
`;

test("haptic render reports the file and line of a name or namespace that Kubernetes rejects", async () => {
  const folder = new Folder().write({ "app.yaml": MANIFESTS });
  const { code, err } = await folder.call(["render", "--library", "default", "-f", "app.yaml"]);
  folder.remove();
  assert.equal(code, 1);
  assert.match(err, /app\.yaml:4\b.*Kubernetes rejects this name\./);
  assert.match(err, /app\.yaml:9\b.*Kubernetes rejects this namespace\./);
  assert.doesNotMatch(err, /templateSnippets/);
});

test.run();
