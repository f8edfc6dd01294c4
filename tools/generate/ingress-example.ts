/**
 * Generates examples/ingress/config.yaml from the chart's single-file Ingress controller, so that the example's tests
 * also cover what the chart installs for `config.spec`. With --check, fails if the example is out of date.
 */
import { readFileSync, writeFileSync } from "node:fs";

const SOURCE = "charts/haptic/charts/libraries/legacy-ingress.yaml";
const TARGET = "examples/ingress/config.yaml";
const locate = (path: string): URL => new URL(`../../${path}`, import.meta.url);

const spec = readFileSync(locate(SOURCE), "utf8")
  .replace(/^(#.*\n)+/, "")
  .replace(
    /^ {2}extraContext:\n/m,
    "$&    # Serve every Ingress without a class. With `auto`, leave them to another controller's default class.\n" +
      "    classlessIngresses: serve\n",
  );
const example = `# An Ingress controller in one file.
#
# It serves networking.k8s.io/v1 Ingresses: hosts, wildcard hosts, exact and prefix paths, TLS from Secrets, endpoints
# from EndpointSlices. See docs/guides/writing-templates.md.
#
# Generated from ${SOURCE} by \`npm run generate examples\`. Edit a copy.
apiVersion: haproxy-haptic.org/v1alpha1
kind: HAProxyTemplateConfig
metadata:
  name: ingress
  namespace: default
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/component: loadbalancer

${spec.replaceAll(/^(?=.)/gm, "  ")}`;

if (!process.argv.includes("--check")) {
  writeFileSync(locate(TARGET), example);
} else if (readFileSync(locate(TARGET), "utf8") !== example) {
  console.error(`${TARGET} is out of date; run npm run generate examples`);
  process.exitCode = 1;
}
