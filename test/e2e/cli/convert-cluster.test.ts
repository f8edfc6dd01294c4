// runner: tier full
// runner: needs haproxy, kubernetes
// runner: limit 600 s
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { test } from "uvu";
import { parseAllDocuments } from "yaml";
import { EMPTY_CONFIG, withBundledLibraries } from "../../../src/engine/config/index.ts";
import { missingRealPlane, startRealPlane } from "../../cluster/kube/real-plane.ts";
import { crdFiles } from "../../conformance/cluster.ts";
import { ingress, issue, secret } from "../../libraries/harness/objects.ts";
import { testHaproxy } from "../../support/parts.ts";
import { eventually } from "../../support/poll.ts";
import { needing } from "../../support/skip.ts";
import { CONFIG, webhookRegistration } from "../harness/configuration.ts";
import { InProcessCluster, readObjects } from "../harness/in-process.ts";
import { CONVERTIBLE, references } from "./convert/site.ts";
import { Folder } from "./harness.ts";

const ADDRESS = "127.41.9.3";
const missingGo = spawnSync("go", ["version"]).error && "Go, which downloads the Gateway API CRDs, is not installed";

const withoutUID = (object) => ({ ...object, metadata: { ...object.metadata, uid: undefined } });

/** More hosts with a certificate than a Gateway has listeners. */
async function manyHosts() {
  const hosts = Array.from({ length: 70 }, (_, index) => `h${index}.many.test`);
  const paths = Object.fromEntries(hosts.map((host) => [`${host}/`, "web"]));
  const spec = { ingressClassName: "many", tls: [{ hosts, secretName: "many" }] };
  return [secret("team/many", await issue(["*.many.test"])), ingress("team/many", paths, spec)];
}

needing(test, missingRealPlane() ?? missingGo)(
  "`haptic convert` turns a cluster's Ingresses into routes that pass admission, and writes nothing to the cluster",
  async () => {
    const plane = await startRealPlane(ADDRESS);
    const cluster = await new InProcessCluster().open(plane);
    const folder = new Folder();
    try {
      await cluster.define(...crdFiles().flatMap((file) => readObjects(file)));
      const own = { ...EMPTY_CONFIG, metadata: { name: CONFIG.name, namespace: "default" } };
      const { config, libraries } = withBundledLibraries(["nginx-ingress", "haproxytech", "haproxy-ingress"], own);
      const withoutTests = ({ object }) => ({ ...object, spec: { ...object.spec, validationTests: undefined } });
      const team = { apiVersion: "v1", kind: "Namespace", metadata: { name: "team" } };
      const objects = [...(await references()), ...CONVERTIBLE, ...(await manyHosts())];
      await cluster.apply(team, ...libraries.map(withoutTests), config, ...objects.map(withoutUID));
      const webhook = { certDir: cluster.webhookCertDir, host: ADDRESS, port: 0, timeoutMs: 29_000 };
      const replica = await cluster.startReplica({ identity: "a", relativeBaseDir: true, webhook });
      await eventually("the controller is ready", () => replica.ready(), 180_000);
      const url = `https://${ADDRESS}:${replica.webhookPort}/validate`;
      const strict = { failurePolicy: "Fail", timeoutSeconds: 30 };
      await cluster.apply(webhookRegistration(config, url, cluster.identities.authority, strict));

      const routes = await cluster.targetOf("gateway.networking.k8s.io/v1", "HTTPRoute");
      const converted = [];
      for (const [name, kind] of [
        ["", "ReferenceGrant"],
        ["many", "ListenerSet"],
      ]) {
        const flags = ["--kubeconfig", plane.kubeconfig, "--haproxy", testHaproxy("3.4"), "--class", name];
        flags.push("--listeners", "gateway");
        const { code, out, err } = await folder.haptic(["convert", ...flags, "--gateway", `default/edge${name}`]);
        assert.equal(code, 0, err);
        assert.match(out, new RegExp(`^kind: ${kind}$`, "m"));
        converted.push(...parseAllDocuments(out).map((document) => document.toJS()));
      }
      assert.deepEqual((await cluster.admin.list(routes)).items, []);
      await cluster.apply(...converted);

      // The webhook was in effect: it denies a route that the CRD accepts.
      const route = structuredClone(converted.find(({ metadata }) => metadata.name === "plain"));
      route.spec.rules[0].matches[0].path = { type: "RegularExpression", value: "(" };
      await assert.rejects(cluster.apply(route), /denied the request/);
    } finally {
      folder.remove();
      await cluster.close();
    }
  },
);

test.run();
