// runner: tier ci
/** The block list example with a real controller and HAProxy, while its source misbehaves. */
import { randomBytes } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { parse } from "yaml";
import { until } from "../../support/poll.ts";
import { startSource } from "../../unit/adapters/httpcontent/server.ts";
import { get } from "../agent/harness.ts";
import { CONFIG_NAME, startStage } from "./harness.ts";

const source = await startSource();
const stage = await startStage("127.92.41", { example: true });
const { objects } = stage.api;
const config = parse(readFileSync(new URL("../../../examples/ip-blocklist/config.yaml", import.meta.url), "utf8"));
const { spec } = config;
config.metadata.name = CONFIG_NAME;
delete spec.validationTests;
spec.templatingSettings.extraContext = { url: `${source.url}/list?key=s3cret`, interval: "1s" };
spec.watchedResources.files = { apiVersion: "v1", resources: "configmaps", indexBy: ["metadata.name"] };
spec.haproxyConfig.template += `{% for _, file := range resources.files.Fetch("file") %}
# {{ fileRegistry.Register("file", "data.bin", blob.Fetch(file.data["url"], map[string]any{"critical": true})) }}
{% end %}`;

test.after(async () => {
  await stage.close();
  source.close();
});

const status = async () => (await get(stage.pods[0].address, "any").catch(() => undefined))?.status;
const responds = (code) => until(`HAProxy responds with ${code}`, async () => (await status()) === code, 30_000);
const events = () => objects.list("v1", "Event").map(({ reason, message }) => `${reason} ${message}`);
const warns = (pattern) =>
  until(`an Event matches ${pattern}`, () => events().some((text) => pattern.test(text)), 30_000);
const variable = (name) => stage.controller().variables[name]();

test("if a URL that a template must download returns 503, the configuration is deployed once that URL recovers", async () => {
  objects.apply(config);
  await warns(/HTTPFetchFailed.*503/);
  await warns(/is critical/);
  source.routes["/list"] = "127.0.0.0/8\n";
  await responds(403);
});

test("HAProxy keeps enforcing the previous IP block list if a newly downloaded list is invalid or too large", async () => {
  for (const [body, warning] of [
    ["<html>", /HTTPContentRejected.*line 1 of the block list/s],
    ["192.0.2.0/99", /HTTPContentRejected.*ALERT/s],
    [Buffer.alloc(11 << 20), /HTTPFetchFailed.*exceeds maximum size/],
  ]) {
    source.routes["/list"] = body;
    await warns(warning);
    assert.is(await status(), 403);
  }
  source.routes["/list"] = "192.0.2.0/24\n";
  await responds(200);
  assert.equal([stage.counters().reloads, variable("inputRejections")], [1, []]);
});

test("a template's hanging HTTP download does not keep another downloaded file from reaching HAProxy", async () => {
  let held;
  source.routes["/list"] = (response) => (held ??= response);
  await until("a refresh hangs", () => held !== undefined);
  objects.apply({
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: { name: "file", namespace: "default" },
    data: { url: `${source.url}/file` },
  });
  await until("the object is quarantined", () => variable("inputRejections").length === 1);
  const bytes = (source.routes["/file"] = Buffer.concat([randomBytes(200_000), Buffer.from([0xff])]));
  const path = `${stage.pods[0].baseDir}/general/data.bin`;
  await until("the pod has the file", () => existsSync(path), 25_000);
  assert.ok(readFileSync(path).equals(bytes));
  assert.equal([held.destroyed, variable("inputRejections")], [false, []]);
});

test("an IP block list that a template downloads stays enforced after a controller restart", async () => {
  source.routes["/list"] = (response, { headers }) =>
    response.end(headers.authorization === "Bearer s3cret" ? "127.0.0.0/8" : "");
  objects.apply({
    apiVersion: "v1",
    kind: "Secret",
    metadata: { name: "blocklist", namespace: "default" },
    data: { token: btoa("s3cret") },
  });
  await responds(403);
  await stage.restartController();
  const seen = new Set();
  await until(
    "the list is refreshed",
    async () => {
      seen.add(await status());
      return variable("httpSources").some(({ accepted, attempts }) => accepted && attempts > 2);
    },
    30_000,
  );
  assert.equal([...seen], [403]);
  assert.not.match(JSON.stringify([events(), variable("httpSources"), variable("faults")]), "s3cret");
});

test.run();
