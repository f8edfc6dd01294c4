// runner: needs-in-full kubernetes
/** The embedded API and a real kube-apiserver both accept the CRDs, and validate objects against them alike. */
// runner: limit 300 s
import { hash } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { request as requestHttp } from "node:http";
import { request as requestHttps } from "node:https";
import { suite, type Test } from "uvu";
import * as assert from "uvu/assert";
import { readPublished } from "../../../src/adapters/publish/read.ts";
import { statusOf } from "../../../src/adapters/publish/status.ts";
import { parse } from "yaml";
import { loadFiles } from "../../../src/engine/config/index.ts";
import { startEmbeddedApi } from "../../../src/toolkit/devcluster/api/index.ts";
import { needing } from "../../support/skip.ts";
import { scaled } from "../../support/time-factor.ts";
import { missingRealPlane, startRealPlane } from "../kube/real-plane.ts";
import { isFullTier } from "../../support/tier.ts";

const root = new URL("../../../", import.meta.url);
const EXAMPLES = new URL("test/unit/engine/config/reference-examples/", root);

interface Api {
  readonly url: string;
  readonly ca: string | undefined;
  readonly token: string | undefined;
  close(): Promise<void>;
}

interface Answer {
  readonly status: number;
  readonly body: { readonly message?: string; readonly spec?: Record<string, unknown>; readonly status?: object };
}

/** Parses a response body. For a path that is not served yet, the body is plain text. */
const bodyOf = (text: string): Answer["body"] => {
  try {
    return JSON.parse(text) as Answer["body"];
  } catch {
    return { message: text };
  }
};

function call(api: Api, method: string, path: string, body?: object, accept?: string): Promise<Answer> {
  const url = new URL(path, api.url);
  const request = url.protocol === "https:" ? requestHttps : requestHttp;
  return new Promise((resolve, reject) => {
    const headers = {
      "content-type": "application/json",
      ...(accept === undefined ? {} : { accept }),
      ...(api.token === undefined ? {} : { authorization: `Bearer ${api.token}` }),
    };
    const outgoing = request(url, { method, headers, ...(api.ca === undefined ? {} : { ca: api.ca }) }, (incoming) => {
      let text = "";
      incoming.setEncoding("utf8").on("data", (chunk: string) => (text += chunk));
      incoming.once("end", () => resolve({ status: incoming.statusCode ?? 0, body: bodyOf(text) }));
    });
    outgoing.once("error", reject);
    outgoing.end(body === undefined ? undefined : JSON.stringify(body));
  });
}

const BASE = {
  podSelector: { matchLabels: { app: "haproxy" } },
  watchedResources: { secrets: { apiVersion: "v1", resources: "secrets", indexBy: ["metadata.name"] } },
  haproxyConfig: { template: "global\n" },
};
const { haproxyConfig: _haproxyConfig, ...withoutMain } = BASE;
const { podSelector: _podSelector, ...withoutSelector } = BASE;
const { watchedResources: _watchedResources, ...withoutWatches } = BASE;

const object = (spec: object | undefined, kind = "HAProxyTemplateConfig"): object => ({
  apiVersion: "haproxy-haptic.org/v1alpha1",
  kind,
  metadata: { name: "t", namespace: "default" },
  ...(spec === undefined ? {} : { spec }),
});
const watch = (entry: object): object =>
  object({ ...BASE, watchedResources: { x: { resources: "secrets", ...entry } } });

/** Invalid objects: the mistake, the object and the expected error message. */
const REFUSED: readonly [string, object, RegExp][] = [
  ["a configuration without spec", object(undefined), /spec: Required value/],
  ["a configuration without podSelector", object(withoutSelector), /podSelector is required/],
  ["a configuration without watchedResources", object(withoutWatches), /watchedResources needs at least one entry/],
  ["empty watchedResources", object({ ...BASE, watchedResources: {} }), /watchedResources needs at least one entry/],
  [
    "a configuration without haproxyConfig",
    object(withoutMain),
    /haproxyConfig is required: inline, or through libraryRefs/,
  ],
  ["empty libraryRefs without haproxyConfig", object({ ...withoutMain, libraryRefs: [] }), /haproxyConfig is required/],
  ["a podSelector without labels", object({ ...BASE, podSelector: { matchLabels: {} } }), /matchLabels/],
  [
    "both apiVersion and apiVersions",
    watch({ apiVersion: "v1", apiVersions: ["v1"] }),
    /exactly one of apiVersion and apiVersions/,
  ],
  ["a watched resource without apiVersion or apiVersions", watch({}), /exactly one of apiVersion and apiVersions/],
  [
    "a watched resource with an unknown store type",
    watch({ apiVersion: "v1", store: "half" }),
    /supported values: "full", "on-demand"/,
  ],
  ["a port out of range", object({ ...BASE, dataplane: { port: 70_000 } }), /less than or equal to 65535/],
  [
    "a validator's timeout out of range",
    object({ ...BASE, validators: [{ name: "v", socketPath: "/s", files: ["*"], timeoutMs: 0 }] }),
    /timeoutMs/,
  ],
  ["an unknown log level", object({ ...BASE, logging: { level: "loud" } }), /spec\.logging\.level/],
  [
    "an unsupported template engine",
    object({ ...BASE, templatingSettings: { engine: "eta" } }),
    /supported values: "scriggo"/,
  ],
  ["an empty template", object({ ...BASE, haproxyConfig: { template: "" } }), /at least 1 chars long/],
  [
    "an unknown value in incremental.effects",
    object({
      ...BASE,
      templateSnippets: { s: { template: "x", incremental: { source: "secrets", effects: ["fly"] } } },
    }),
    /supported values/,
  ],
  ["a library without a revision", object({}, "HAProxyTemplateLibrary"), /spec\.revision: Required value/],
  ["an unknown field", object({ ...BASE, podSelctor: {} }), /unknown field "spec\.podSelctor"/],
];

const CHECKSUM = `sha256:${"0".repeat(64)}`;
const CFG = { path: "haproxy.cfg", content: "global\n", checksum: CHECKSUM };
/** A valid spec of each kind that the controller publishes. */
const PUBLISHED: Readonly<Record<string, object>> = {
  HAProxyCfg: CFG,
  HAProxyMapFile: { mapName: "host.map", path: "maps/host.map", entries: "a b\n", checksum: CHECKSUM, size: 4 },
  HAProxyGeneralFile: { fileName: "e.http", path: "general/e.http", content: "e", checksum: CHECKSUM, size: 1 },
  HAProxyCRTListFile: { listName: "l", path: "general/l", entries: "a.pem\n", checksum: CHECKSUM, size: 6 },
};
const REFUSED_PUBLISHED: readonly [string, object, RegExp][] = [
  ["an HAProxyCfg without content", object({ ...CFG, content: undefined }, "HAProxyCfg"), /spec\.content/],
  ["a checksum that is not SHA-256", object({ ...CFG, checksum: "md5:0" }, "HAProxyCfg"), /spec\.checksum/],
  [
    "HAProxyCfg content over 1.5 MB",
    object({ ...CFG, content: "x".repeat(1_500_001) }, "HAProxyCfg"),
    /Too long|may not be (longer|more) than 1500000/i,
  ],
  [
    "a map file size over 64 MiB",
    object({ ...PUBLISHED["HAProxyMapFile"], size: 70_000_000 }, "HAProxyMapFile"),
    /67108864/,
  ],
];

const ACCEPTED: readonly [string, object][] = [
  ...Object.entries(PUBLISHED).map(([kind, spec]): [string, object] => [`a published ${kind}`, object(spec, kind)]),
  ["a minimal HAProxyTemplateConfig", object(BASE)],
  [
    "a configuration that takes its main template from a library",
    object({ ...withoutMain, libraryRefs: [{ name: "l", revision: "1" }] }),
  ],
  ["a debounceInterval that is no duration", watch({ apiVersion: "v1", debounceInterval: "soon!" })],
  ["a mixed-case log level", object({ ...BASE, logging: { level: "Debug" } })],
];

const pathOf = (value: object): string => {
  const { kind } = value as { kind: string };
  const plural = kind === "HAProxyTemplateLibrary" ? "haproxytemplatelibraries" : `${kind.toLowerCase()}s`;
  return `/apis/haproxy-haptic.org/v1alpha1/namespaces/default/${plural}`;
};
const create = (api: Api, value: object): Promise<Answer> =>
  call(api, "POST", `${pathOf(value)}?dryRun=All&fieldValidation=Strict`, value);

function completeExample(fragment: { kind?: string; status?: object }): object {
  if (fragment.kind !== undefined) return fragment;
  if (fragment.status === undefined) return object({ ...BASE, ...fragment });
  return { ...object(BASE), ...fragment };
}

function contract(test: Test, start: () => Promise<Api>): void {
  let api: Api;
  test.before(async () => {
    api = await start();
    for (const name of readdirSync(new URL("crds/", root))) {
      const crd = parse(readFileSync(new URL(`crds/${name}`, root), "utf8")) as object;
      const made = await call(api, "POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", crd);
      assert.is(made.status, 201, made.body.message);
    }
    // A new CRD is served after a delay. The response then changes from 404 to 201, or to 422 for an invalid object.
    for (const kind of ["HAProxyTemplateConfig", "HAProxyTemplateLibrary", ...Object.keys(PUBLISHED)]) {
      for (let tries = 0; (await create(api, object(BASE, kind))).status === 404; tries++) {
        if (tries === scaled(600)) throw new Error(`${kind} is not served`);
        await new Promise((resolve) => setTimeout(resolve, 50));
      }
    }
  });
  test.after(() => api.close());

  for (const [what, value, message] of [...REFUSED, ...REFUSED_PUBLISHED]) {
    test(`CRD validation rejects ${what} and gives the reason`, async () => {
      const answer = await create(api, value);
      assert.ok(answer.status === 422 || answer.status === 400, `${answer.status}`);
      assert.match(answer.body.message ?? "", message);
    });
  }
  for (const [what, value] of ACCEPTED) {
    test(`CRD validation accepts ${what}`, async () => {
      const answer = await create(api, value);
      assert.is(answer.status, 201, answer.body.message);
    });
  }

  test("CRD validation accepts every example in the configuration reference", async () => {
    for (const name of readdirSync(EXAMPLES)) {
      const fragment = parse(readFileSync(new URL(name, EXAMPLES), "utf8")) as { kind?: string; status?: object };
      const answer = await create(api, completeExample(fragment));
      assert.is(answer.status, 201, `${name}: ${answer.body.message}`);
    }
  });

  test("CRD validation accepts the configurations in examples/", async () => {
    for (const name of ["ingress", "custom-resource"]) {
      const { objects } = loadFiles([new URL(`examples/${name}/config.yaml`, root).pathname]);
      const answer = await create(api, objects[0]!.object);
      assert.is(answer.status, 201, answer.body.message);
    }
  });

  test("the HAProxyTemplateConfig CRD fills in default values under spec.dataplane, but none under spec.maps or spec.files", async () => {
    const answer = await create(
      api,
      object({ ...BASE, dataplane: { port: 5556 }, maps: { m: { template: "x" } }, files: { f: { template: "x" } } }),
    );
    const spec = answer.body.spec as { dataplane: Record<string, unknown>; maps: object; files: object };
    assert.is(spec.dataplane["minDeploymentInterval"], "2s");
    assert.is(spec.dataplane["mapsDir"], "/etc/haproxy/maps");
    assert.equal(spec.maps, { m: { template: "x" } });
    assert.equal(spec.files, { f: { template: "x" } });
  });

  test("a write to an HAProxyTemplateConfig's status subresource cannot change its spec", async () => {
    const made = await call(api, "POST", pathOf(object(BASE)), object(BASE));
    assert.is(made.status, 201, made.body.message);
    const condition = {
      type: "Validated",
      status: "True",
      reason: "ValidationSucceeded",
      message: "",
      lastTransitionTime: "2026-11-30T06:00:00Z",
    };
    const patched = await call(api, "PUT", `${pathOf(object(BASE))}/t/status`, {
      ...made.body,
      spec: { podSelector: { matchLabels: { ignored: "here" } } },
      status: { observedGeneration: 1, validationStatus: "Valid", conditions: [condition] },
    });
    assert.is(patched.status, 200, patched.body.message);
    assert.equal((patched.body.spec as typeof BASE).podSelector, BASE.podSelector);
    const twice = await call(api, "PUT", `${pathOf(object(BASE))}/t/status`, {
      ...patched.body,
      status: { conditions: [condition, condition] },
    });
    assert.is(twice.status, 422);
    const unknown = await call(api, "PUT", `${pathOf(object(BASE))}/t/status`, {
      ...patched.body,
      status: { validationStatus: "Perhaps" },
    });
    assert.is(unknown.status, 422);
  });

  test("the API server rejects a content change to a rendered file's custom resource, such as HAProxyMapFile, except for HAProxyCfg", async () => {
    for (const [kind, spec] of Object.entries(PUBLISHED)) {
      const made = await call(api, "POST", pathOf({ kind }), object(spec, kind));
      assert.is(made.status, 201, made.body.message);
      const changed = "entries" in spec ? { entries: "other" } : { content: "other" };
      const answer = await call(api, "PUT", `${pathOf({ kind })}/t`, { ...made.body, spec: { ...spec, ...changed } });
      if (kind === "HAProxyCfg") assert.is(answer.status, 200, "the configuration itself goes on under its name");
      else assert.match(answer.body.message ?? "", /a published file is immutable/);
    }
  });

  test("a published file may say empty: true in place of its content, and then reads as empty", async () => {
    const checksum = `sha256:${hash("sha256", "")}`;
    const auxiliaryFiles = {};
    const lists = {
      HAProxyMapFile: "mapFiles",
      HAProxyGeneralFile: "generalFiles",
      HAProxyCRTListFile: "crtListFiles",
    };
    for (const [kind, list] of Object.entries(lists)) {
      const spec = { ...PUBLISHED[kind], checksum, entries: undefined, content: undefined, size: undefined };
      const post = (more) =>
        call(api, "POST", pathOf({ kind }), { ...object({ ...spec, ...more }, kind), metadata: { name: "empty" } });
      for (const more of [{}, { empty: false }]) assert.match((await post(more)).body.message, /unless spec.empty/);
      const { status, body } = await post({ empty: true });
      assert.is(status, 201, body.message);
      assert.is((await call(api, "PUT", `${pathOf({ kind })}/empty/status`, { ...body, status: {} })).status, 200);
      auxiliaryFiles[list] = [{ kind, name: "empty" }];
    }
    const cfg = { metadata: {}, spec: { ...CFG, content: "", checksum }, status: { auxiliaryFiles } };
    const get = async ({ resource }, name) => {
      const kind = Object.keys(lists).find((each) => `${each.toLowerCase()}s` === resource);
      return kind === undefined ? cfg : (await call(api, "GET", `${pathOf({ kind })}/${name}`)).body;
    };
    const { files } = await readPublished({ get }, "default", "old", new AbortController().signal);
    assert.equal(
      Array.from(files.values(), ({ size }) => size),
      [0, 0, 0, 0],
    );
  });

  test("the API server rejects an invalid status.deployedToPods on an HAProxyCfg resource, such as a pod listed twice", async () => {
    const path = `${pathOf({ kind: "HAProxyCfg" })}/t`;
    const put = async (entries: readonly object[]): Promise<Answer> => {
      const { body } = await call(api, "GET", path);
      return call(api, "PUT", `${path}/status`, { ...body, status: { deployedToPods: entries } });
    };
    const entry = {
      podName: "a",
      mode: "reload",
      reasons: Array.from({ length: 8 }, () => "why"),
      consecutiveErrors: 0,
    };
    assert.is((await put([entry, { podName: "b", mode: "" }])).status, 200);
    assert.is((await put([entry, entry])).status, 422);
    assert.is((await put([{ ...entry, mode: "by hand" }])).status, 422);
    assert.is((await put([{ ...entry, reasons: [...entry.reasons, "one more"] }])).status, 422);
  });

  const WIDE: Readonly<Record<string, readonly string[]>> = {
    HAProxyTemplateConfig: ["Name", "Status", "Message", "Age"],
    HAProxyTemplateLibrary: ["Name", "Revision", "Age"],
    HAProxyCfg: ["Name", "Ready", "Validated", "Synced", "Pinned", "Size", "Checksum", "Age", "Pods"],
    HAProxyMapFile: ["Name", "Map", "Path", "Size", "Ready", "Pods", "Checksum", "Age"],
    HAProxyGeneralFile: ["Name", "File", "Path", "Size", "Ready", "Pods", "Checksum", "Age"],
    HAProxyCRTListFile: ["Name", "List", "Path", "Size", "Ready", "Pods", "Checksum", "Age"],
  };
  test("kubectl get shows the printer columns of each of the controller's CRDs", async () => {
    for (const [kind, columns] of Object.entries(WIDE)) {
      const { body } = await call(
        api,
        "GET",
        pathOf({ kind }),
        undefined,
        "application/json;as=Table;v=v1;g=meta.k8s.io",
      );
      const shown = (body as { columnDefinitions?: { name: string }[] }).columnDefinitions?.map(({ name }) => name);
      assert.equal(shown, columns, kind);
    }
  });

  test("the column Pods of an HAProxyCfg counts all pods", async () => {
    const path = `${pathOf({ kind: "HAProxyCfg" })}/t`;
    const { body: cfg } = await call(api, "GET", path);
    const pods = ["a", "b"].map((podName) => ({ podName, appliedPlanID: "p1", runningPlanID: "p1" }));
    const status = statusOf(cfg, { planId: "p1", pods }, "2026-01-01T00:00:00Z");
    assert.is((await call(api, "PUT", `${path}/status`, { ...cfg, status })).status, 200);
    const { body } = await call(api, "GET", path, undefined, "application/json;as=Table;v=v1;g=meta.k8s.io");
    assert.is(body.rows[0].cells.at(-1), "2 of 2 HAProxy pods run it");
  });
  test.run();
}

contract(suite("CRDs on the embedded API"), async () => {
  const embedded = await startEmbeddedApi({ host: "127.77.31.1" });
  return { url: embedded.url, ca: undefined, token: undefined, close: () => embedded.close() };
});

if (isFullTier) {
  contract(needing(suite("CRDs on a real kube-apiserver"), missingRealPlane()), async () => {
    const plane = await startRealPlane("127.77.31.2");
    return {
      url: `https://${plane.host}:${plane.port}`,
      ca: plane.ca,
      token: plane.adminToken,
      close: () => plane.close(),
    };
  });
}
