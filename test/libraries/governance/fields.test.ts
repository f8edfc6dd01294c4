/** Defaults, bounds and required fields from the governance library. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test as plain } from "uvu";
import { parse } from "yaml";
import { native, repeat } from "../annotations/fixtures.ts";
import {
  explainedSuite,
  ingress,
  issue,
  Libraries,
  reasons,
  secret,
  service,
  startBackend,
  workload,
} from "../harness/index.ts";

const web = await startBackend("web");
const site = (id, annotations = {}, spec = {}) =>
  ingress(id, { [`${id.split("/").at(-1)}.test/`]: "web" }, spec, native(annotations));
const governed = (governance, version?) =>
  new Libraries({ version, libraries: ["governance"], extraContext: { governance } });
const onIngresses = (fields) => ({ enabled: true, resource: "ingresses", ...fields });
const annotation = (name) => `metadata.annotations['haproxy-haptic.org/${name}']`;

/** Renders as admission does. Returns the reason for denying the object, or else its Events. */
const admit = (libraries, object, alias = "ingresses") =>
  libraries
    .put(object)
    .render({ alias, id: `${object.metadata.namespace}/${object.metadata.name}` })
    .then(
      ({ events }) =>
        events.filter(
          (event) =>
            event.startsWith("Governance") && event.includes(` ${object.metadata.namespace}/${object.metadata.name}:`),
        ),
      ({ message }) => /Rule .*/.exec(message)?.[0] ?? message,
    );

const rules = {
  limit: onIngresses({ path: annotation("rate-limit-requests"), default: 2, min: 1, max: 4, onViolation: "clamp" }),
  period: onIngresses({ path: annotation("rate-limit-period"), default: "1h" }),
  tls: onIngresses({ satisfiedBy: "tls" }),
};
const sites = [site("unset"), site("low", { "rate-limit-requests": 3 }), site("high", { "rate-limit-requests": 50 })];

// Without a certificate, HAProxy 3.0 warns about the HTTPS listener.
const defaultCertificate = secret("default-certificate", await issue(["default.test"]));

explainedSuite(
  "governance",
  (version) => governed({ rules }, version).put(defaultCertificate, workload(web), sites),
  (test) => {
    test("an Ingress's rate limit outside the range that the admin allows is clamped to that range, with an Event", async ({
      proxy,
      rendered,
    }) => {
      const served = async (host) => (await repeat(6, () => proxy.request({ host }))).filter((each) => each === "web");
      for (const [name, count] of Object.entries({ unset: 2, low: 3, high: 4 })) {
        assert.equal((await served(`${name}.test`)).length, count, name);
      }
      assert.deepEqual(reasons(rendered, "Ingress default/low"), ["GovernanceViolation"]);
      assert.match(rendered.events.join("\n"), /default\/high: Rule limit: .* so 4 applies instead/);
    });
  },
);

plain(
  "admission denies an object that breaks any kind of admin-defined field rule, and admits a compliant one",
  async () => {
    const libraries = governed({
      exemptNamespaces: ["platform"],
      rules: {
        retries: onIngresses({ path: annotation("retries"), min: 1, max: 3 }),
        balance: onIngresses({ path: annotation("load-balance"), allowed: ["leastconn"], message: "Use leastconn." }),
        hosts: onIngresses({ path: "$.spec.rules[*].host", required: true, pattern: String.raw`\.test$` }),
        types: onIngresses({ path: "spec.rules[*].http.paths[*].pathType", allowed: ["Prefix"] }),
        guard: onIngresses({
          anyOf: [annotation("auth-url"), annotation("allowlist-source-range")],
          namespaces: ["hr"],
        }),
        audit: onIngresses({ satisfiedBy: "tls", enforcement: "audit", namespaces: ["audited"] }),
        off: { enabled: false },
        services: { enabled: true, resource: "services", path: "metadata.labels.team", required: true },
      },
    });
    const cases = [
      [site("a", { retries: 4 }), /retries'\] must be at most 3/],
      [site("a", { retries: 0 }), /must be at least 1/],
      [site("a", { retries: "4x" }), /must be a number/],
      [site("a", { "load-balance": "first" }), /^Rule balance: Use leastconn/],
      [ingress("a", { "a.test/": "web", "b.example/": "web" }), /host must be a match of/],
      [ingress("a", { "a.test/": "web", "/": "web" }), /host must be set/],
      [ingress("a", { "a.test/": "web", "~a.test/b": "web" }), /pathType must be one of Prefix/],
      [site("hr/a"), /One of .* must be set/],
      [site("a", { retries: 3, "load-balance": "leastconn" }), []],
      [site("hr/b", { "allowlist-source-range": "10.0.0.0/8" }), []],
      [site("platform/c", { retries: 9 }), []],
      [site("foreign", { retries: 9 }, { ingressClassName: "other" }), []],
      [site("audited/d"), ["GovernanceViolation Ingress audited/d: Rule audit: spec.tls must be set."]],
    ];
    for (const [object, expected] of cases) {
      const result = await admit(libraries, object);
      if (expected instanceof RegExp) assert.match(result, expected);
      else assert.deepEqual(result, expected);
    }
    assert.match(await admit(libraries, service("web"), "services"), /metadata.labels.team must be set/);
  },
);

plain(
  "with the example rules from docs/guides/governance.md, the admission webhook denies an Ingress without TLS",
  async () => {
    const guide = readFileSync("docs/guides/governance.md", "utf8");
    const [values, manifest] = Array.from(guide.matchAll(/```yaml\n(.*?)```/gs), ([, text]) => parse(text));
    const blog = site("blog", {}, { ...manifest.spec, ingressClassName: undefined });
    const { extraContext } = values.controller.config.templatingSettings;
    const { governance } = extraContext;
    const libraries = new Libraries({ libraries: ["governance"], extraContext });
    assert.match(await admit(libraries, blog), /^Rule tls: spec.tls must be set\./);
    assert.deepEqual(await admit(governed({ ...governance, enabled: false }), blog), []);
  },
);

plain(
  "an invalid admin-defined admission rule fails config generation with an error that says how to fix it",
  async () => {
    const cases = [
      [{ resource: "ingresses", satisfiedBy: "tls" }, /rules.bad: set enabled/],
      [onIngresses({ path: "spec.tls", selector: {} }), /selector is not supported\. Limit the rule/],
      [onIngresses({ path: "spec.tls", defaultFrom: {} }), /defaultFrom is not supported\. Use default/],
      [onIngresses({ path: "spec.tls", requird: true }), /requird is not a field/],
      [onIngresses({ path: "spec.rules[*].host", default: "a" }), /need a path without/],
      [onIngresses({ path: "spec.a", pattern: "(" }), /correct the pattern/],
      [onIngresses({ path: "status.loadBalancer", required: true }), /Remove it from ignoreFields/],
      [onIngresses({ resource: "tlsSecrets", anyOf: ["$.metadata.labels['a/b']"] }), /Remove it from ignoreFields/],
      [onIngresses({ path: "spec.a", max: "3" }), /must be numbers/],
      [onIngresses({ satisfiedBy: "tls", resource: "httproutes" }), /httproutes/],
      [onIngresses({ setting: "hsts", required: true }), /remove resource/],
      [{ enabled: true, setting: "limit-rps", max: 1 }, /there is no setting limit-rps/],
      [{ enabled: true, setting: "timeout-server", max: "soon" }, /"soon" is no value of timeout-server/],
      [{ enabled: true, setting: "retries", default: 1 }, /default can only be used with path/],
      [{ enabled: true, setting: "rate-limit-rps", max: [1] }, /bad: max must be a single value/],
      [onIngresses({ path: "spec.a", pattern: ["a"] }), /bad: pattern must be a single value/],
      [{ enabled: true, setting: "auth-realm", allowed: [{ namespace: null }] }, /bad: allowed has a list or a map/],
      [{ enabled: true, hosts: ["{team}.example.com"] }, /Use lower-case names/],
    ];
    for (const [bad, expected] of cases) {
      await assert.rejects(async () => governed({ rules: { bad } }).render(), expected);
    }
  },
);

plain.run();
