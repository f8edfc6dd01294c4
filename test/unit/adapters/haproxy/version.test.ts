import { readFileSync } from "node:fs";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { capabilitiesOf, compareVersions, lowestVersion } from "../../../../src/adapters/haproxy/index.ts";
import { parseHaproxyVersion } from "../../../../src/adapters/haproxy/binary/version.ts";

test("release and development versions are parsed from the output of haproxy -v", () => {
  assert.equal(
    parseHaproxyVersion("HAProxy version 3.4.7-1~bpo12+1 2026/11/01 - https://haproxy.org/\nStatus: LTS\n"),
    {
      version: "3.4.7",
      fullVersion: "3.4.7-1~bpo12+1",
      major: 3,
      minor: 4,
    },
  );
  assert.is(parseHaproxyVersion("HAProxy version 3.5-dev2-abc 2026/11/01")?.version, "3.5-dev2");
  assert.is(parseHaproxyVersion("nginx version: 1"), undefined);
});

test("HAProxy versions are compared numerically, not as strings", () => {
  assert.ok(compareVersions("3.10.0", "3.4.7") > 0);
  assert.ok(compareVersions("3.4", "3.4.1") < 0);
  assert.is(lowestVersion(["3.4.7", "3.2.26", "3.10.1"]), "3.2.26");
  assert.is(lowestVersion([]), undefined);
});

test("supports_crt_list is set for HAProxy 3.2 but not 3.0, and supports_dynamic_backends for 3.4 but not 3.2", () => {
  assert.is(capabilitiesOf("3.0.9")["supports_crt_list"], false);
  assert.is(capabilitiesOf("3.2.1")["supports_crt_list"], true);
  assert.is(capabilitiesOf("3.2.1")["supports_dynamic_backends"], false);
  assert.is(capabilitiesOf("3.4.0")["supports_dynamic_backends"], true);
  assert.is(capabilitiesOf("3.4.0")["is_enterprise"], false);
});

test("traces and QUIC's initial rules are supported from HAProxy 3.1, and CA files, CRLs and ACME from 3.2", () => {
  const names = ["traces", "quic_initial_rules", "ssl_ca_files", "ssl_crl_files", "acme_providers"];
  const supported = (version) => names.filter((name) => capabilitiesOf(version)[`supports_${name}`]);
  assert.equal(["3.0.9", "3.1.0", "3.2.0", "3.4.1"].map(supported), [[], names.slice(0, 2), names, names]);
});

test("the reference lists each capability under the first version that has it", () => {
  const page = readFileSync(new URL("../../../../docs/reference/functions.md", import.meta.url), "utf8");
  const rows = [...page.matchAll(/^- From HAProxy (\d\.\d+): (`supports_.*)$/gm)];
  const documented = rows.flatMap(([, since, keys]) => keys.match(/supports_\w+/g).map((key) => [key, since]));
  const versions = [...rows.map(([, since]) => since), "99.0"];
  const actual = Object.keys(capabilitiesOf("99.0"))
    .map((key) => [key, versions.find((version) => capabilitiesOf(version)[key])])
    .filter(([, since]) => since !== undefined);
  assert.equal(Object.fromEntries(documented), Object.fromEntries(actual));
});

test.run();
