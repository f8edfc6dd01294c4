// runner: tier ci
// runner: needs helm
// Tests the Helm values in docs/guides/migrate-from-go-haptic.md.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test as base } from "uvu";
import { parse } from "yaml";
import { missingPrograms } from "../../parts/index.ts";
import { needing } from "../../support/skip.ts";
import { chart, renderSlimChart } from "./render.ts";

const test = needing(base, missingPrograms("helm"));
const page = readFileSync(`${chart}/../../docs/guides/migrate-from-go-haptic.md`, "utf8");

test("every replacement Helm value named in the migration guide exists in values.yaml", () => {
  const values = parse(readFileSync(`${chart}/values.yaml`, "utf8"));
  const rows = [.../^## Helm values\n.*?(?=^## )/ms.exec(page)[0].matchAll(/^\| (`.*?) \| (.*) \|$/gm)];
  for (const name of [
    "haproxy.replicaCount",
    "controller.replicaCount",
    "haproxy.enabled",
    "defaultSSLCertificate",
    "ingressClass.controllerName",
    "haproxyVersion",
  ]) {
    assert.ok(
      rows.some(([, from]) => from.includes(`\`${name}`)),
      name,
    );
  }
  for (const path of rows.flatMap(([, , to]) => to.match(/(?<=`)[\w.]+(?=`)/g) ?? [])) {
    assert.notEqual(
      path.split(".").reduce((value, key) => value?.[key], values),
      undefined,
      path,
    );
  }
});

test("enabling extraContext.proxyProtocol adds the PROXY protocol ports to HAProxy's Service and NetworkPolicy", async () => {
  const config = { templatingSettings: { extraContext: { proxyProtocol: { enabled: true, httpPort: 9081 } } } };
  const { all, get } = await renderSlimChart({
    controller: { config },
    ingressClass: { name: "edge" },
    networkPolicy: { enabled: true },
  });
  assert.deepEqual(
    get("Service", "haptic").spec.ports.map(({ port }) => port),
    [80, 443, 9081, 8444],
  );
  assert.match(JSON.stringify(all("NetworkPolicy")), /"port":9081.*"port":8444/);
  assert.equal(
    get("HAProxyTemplateConfig").spec.validationTests._global.fixtures.ingressClasses[0].metadata.name,
    "edge",
  );
});

base.run();
