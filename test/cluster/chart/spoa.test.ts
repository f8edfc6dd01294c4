// runner: tier ci
import assert from "node:assert/strict";
import { basename, dirname } from "node:path";
import { test as base } from "uvu";
import { recipeValues } from "../../libraries/spoa/recipe.ts";
import { missingPrograms } from "../../parts/index.ts";
import { needing } from "../../support/skip.ts";
import { renderSlimChart } from "./render.ts";

const test = needing(base, missingPrograms("helm"));
const container = { image: "example.com/waf" };
const own = { name: "own", socketPath: "/own.sock", files: ["haproxy.cfg"] };
const values = (spoaHub, files = {}) => ({
  spoaHub,
  controller: {
    templateLibraries: { spoaHub: { enabled: true } },
    config: { validators: [own], templatingSettings: { extraContext: { spoaHub: { files } } } },
  },
});

test("an SPOE agent without configuration files is rendered as a native sidecar", async () => {
  const { initContainers, containers } = (await renderSlimChart(values({ agent: container }))).pod("haproxy");
  assert.partialDeepStrictEqual(initContainers.at(-1), {
    ...container,
    restartPolicy: "Always",
    securityContext: containers[0].securityContext,
  });
  assert.equal(containers.length, 1);
});

test("an SPOE agent sidecar that has configuration files mounts /etc/haproxy read-only", async () => {
  const { pod, get } = await renderSlimChart(
    values({ agent: container, validator: container }, { "config.yaml": "a", "rules.conf": "b" }),
  );
  assert.partialDeepStrictEqual(pod("haproxy").containers[1], {
    volumeMounts: [{ mountPath: "/etc/haproxy", readOnly: true }],
    lifecycle: { preStop: { sleep: { seconds: pod("haproxy").terminationGracePeriodSeconds } } },
  });
  const [{ mountPath }] = pod("controller").containers[1].volumeMounts;
  assert.deepEqual(get("HAProxyTemplateConfig").spec.validators, [
    own,
    {
      name: "spoa-hub",
      socketPath: `${mountPath}/spoa-hub.sock`,
      files: ["general/spoa-hub-config.yaml"],
      dataFiles: ["general/spoa-hub-rules.conf"],
    },
  ]);
});

test("the Coraza WAF sidecar gets its configuration file from a ConfigMap and has a writable /tmp", async () => {
  const { pod, get } = await renderSlimChart(recipeValues);
  const { initContainers, volumes } = pod("haproxy");
  const { volumeMounts, command } = initContainers.find(({ name }) => name === "spoa-hub");
  const volumeAt = (path) =>
    volumes.find(({ name }) => name === volumeMounts.find((each) => each.mountPath === path).name);
  const file = command[command.indexOf("-config") + 1];
  assert.ok(get("ConfigMap", volumeAt(dirname(file)).configMap.name).data[basename(file)]);
  assert.ok(volumeAt("/tmp").emptyDir);
  const withCatalogs = structuredClone(recipeValues);
  withCatalogs.controller.config.templatingSettings.extraContext.spoaHub.allowCatalogs = true;
  await assert.rejects(renderSlimChart(withCatalogs), /loads no catalogs/);
});

test("the chart rejects incomplete spoaHub values, such as an SPOE agent container without an image", async () => {
  await assert.rejects(renderSlimChart({ spoaHub: { agent: container } }), /needs its library/);
  await assert.rejects(renderSlimChart(values({ validator: container })), /nothing to check/);
  await assert.rejects(renderSlimChart(values({ agent: { args: [] } })), /image/);
});

test("the chart rejects spoaHub.routes while the SPOA template library is disabled", async () => {
  const extraContext = { spoaHub: { address: "10.0.0.9:9000", routes: { "*": "default" } } };
  const controller = { config: { templatingSettings: { extraContext } } };
  await assert.rejects(renderSlimChart({ controller }), /needs its library/);
});

base.run();
