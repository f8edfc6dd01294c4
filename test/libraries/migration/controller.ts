/** The objects of an ingress-nginx installation. */
import { checkMigration } from "../../../src/toolkit/migration/check/check.ts";
import { fromFiles, loadRules } from "../../../src/toolkit/migration/check/input.ts";
import { parseObjects } from "../../../src/engine/config/index.ts";

export const settings = (name, data) => ({
  apiVersion: "v1",
  kind: "ConfigMap",
  metadata: { name, namespace: "nginx", labels: { "app.kubernetes.io/name": "ingress-nginx" } },
  data,
});

export const deployment = (name, ...flags) => ({
  apiVersion: "apps/v1",
  kind: "Deployment",
  metadata: { name, namespace: "nginx" },
  spec: { template: { spec: { containers: [{ name: "controller", args: ["/nginx-ingress-controller", ...flags] }] } } },
});

const rules = loadRules();

export function check(objects, options = {}) {
  const list = JSON.stringify({ apiVersion: "v1", kind: "List", items: objects.flat() });
  return checkMigration(fromFiles(parseObjects(list, "in.json"), rules), rules, options);
}

export const contextOf = ({ helmValues }) => helmValues.controller.config.templatingSettings.extraContext;

export const findingsOf = ({ objects }, name) => objects.find((each) => each.name === name).findings;
