/** The range of Gateway listeners in the HAProxy pods' NetworkPolicy. */
import assert from "node:assert/strict";
import { test as base } from "uvu";
import { missingPrograms } from "../../parts/index.ts";
import { needing } from "../../support/skip.ts";
import { admits } from "./network-policy.ts";
import { renderSlimChart } from "./render.ts";

const test = needing(base, missingPrograms("helm"));
const client = { namespace: "shop", labels: {} };

/** The ports that a client cannot reach, from one below the range to one above it. */
async function listClosedPorts(first, last) {
  const release = await renderSlimChart(
    {
      networkPolicy: { enabled: true, monitoringFrom: [{ podSelector: { matchLabels: { app: "prometheus" } } }] },
      controller: {
        templateLibraries: { spoaHub: { enabled: true } },
        config: { templatingSettings: { extraContext: { gateway: { podPorts: { first, last } } } } },
      },
      haproxy: { telemetry: { enabled: true } },
      cache: { varnish: { enabled: true } },
      signIn: { enabled: true, allowedIssuers: ["https://id.example.com"] },
      spoaHub: { agent: { image: "example.com/waf" } },
    },
    "--no-hooks",
  );
  const pod = release.get("Deployment", "haptic-haproxy").spec.template;
  // Parse the policies only once.
  const policies = release.all("NetworkPolicy");
  for (const { port, endPort = port } of policies.flatMap(({ spec }) => spec.ingress).flatMap(({ ports }) => ports)) {
    assert.ok(port <= endPort, `the API server rejects the range ${port} to ${endPort}`);
  }
  const ports = Array.from({ length: last - first + 3 }, (_, index) => first - 1 + index);
  return ports.filter((port) => !admits({ all: () => policies }, pod, client, port));
}

test("a wide range does not open the ports of the agent, the sidecars, the cache's origin or the status", async () => {
  assert.deepEqual(await listClosedPorts(900, 10_500), [899, 5555, 5557, 5558, 5559, 5561, 8090, 8404, 9000, 10_501]);
});

test("a range may start and end on a private port", async () => {
  assert.deepEqual(await listClosedPorts(5557, 5561), [5556, 5557, 5558, 5559, 5561, 5562]);
});

test.run();
