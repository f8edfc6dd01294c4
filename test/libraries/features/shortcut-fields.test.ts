// runner: tier ci
// runner: limit 600 s
/** HAProxy rules and Lua agree on every field of every native step in the catalog, and on headers with a meaning. */
import { constants } from "node:http2";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { missingHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { haproxyVersions, isFullTier } from "../../support/tier.ts";
import { filter } from "../gateway/objects.ts";
import { collectFaults, objectsOf, sendTo, sitesOf } from "./routes.ts";
import {
  catalog,
  chainOptions,
  donorSites,
  encodeStep,
  fieldSites,
  readDonorSteps,
  withChain,
} from "./shortcut-fields.ts";
import { assertEqual, describe, startTwins } from "./twins.ts";

const ORDINARY = {
  path: "/page/7?a=1",
  headers: { origin: "https://app.test", "x-action": "cors", "x-added": "127.0.0.9" },
};
/** The first request stores a check's verdict. */
const REQUESTS = {
  first: { headers: { origin: undefined } },
  ordinary: {},
  upload: { http2: true, hasBody: true, headers: { cookie: "sample=a.b.c" } },
  stranger: { isDenied: true, isOutside: true, headers: { origin: "https://other.test" } },
};

async function exchange(twins, sites, requests = REQUESTS) {
  const faults = await collectFaults(sites, async (site) => {
    for (const [label, request] of Object.entries(requests)) {
      await sendTo(twins.contextOf(site, label), site, ORDINARY, request);
    }
    return [];
  });
  assert.is(faults, "");
  return twins.takeExchanges();
}

const runsStepsInLua = (actions) => actions.some((action) => /route_(access|filters)/.test(action));

const HOP_HEADERS = {
  "proxy-authorization": "Basic YTpi",
  upgrade: "websocket",
  expect: "100-continue",
  "keep-alive": "timeout=5",
  trailer: "X-Sum",
  "proxy-authenticate": "Basic",
  "proxy-connection": "keep-alive",
};

/** The headers that Node.js knows by name. Steps may not change the framing, and the twins log by User-Agent. */
const HEADERS = Object.entries(constants)
  .filter(
    ([key, name]) =>
      key.startsWith("HTTP2_HEADER_") && !/^:|^(content-length|transfer-encoding|user-agent)$/.test(name),
  )
  .map(([, name]) => name);
const headerSites = HEADERS.filter((name, index) => isFullTier || name in HOP_HEADERS || index % 10 === 0).map(
  (name) => {
    const value = name === "expect" ? "100-continue" : "sample";
    const chain = encodeStep("set_request_header", name, value) + encodeStep("add_response_header", name, value);
    return { ...withChain(name, chain), header: name };
  },
);

const removalSites = Object.keys(HOP_HEADERS).flatMap((name) =>
  Object.entries({ Ingress: "annotation", HTTPRoute: "filter" }).map(([kind, form]) => {
    const annotations = { "request-remove-header": name.toUpperCase() };
    return {
      kind,
      removed: name,
      placed: [{ name, form, annotations, filter: filter("RequestHeaderModifier", { remove: [name] }) }],
    };
  }),
);

for (const version of haproxyVersions) {
  const test = needing(suite(`native fields on HAProxy ${version}`), missingHaproxy(version));

  test("each field of each native step has the same effect in rules and in Lua", async (context) => {
    context.sites = sitesOf([...fieldSites(catalog, await readDonorSteps(version)), ...headerSites, ...removalSites]);
    context.twins = await startTwins(version, chainOptions, objectsOf([...donorSites, ...context.sites]));
    context.exchanges = await exchange(
      context.twins,
      context.sites.filter(({ step }) => step),
    );
    assertEqual(context.exchanges);
  });

  if (version === "3.4") {
    test("rules have run each native step, and the reference has used Lua", ({ exchanges }) => {
      const ordinary = exchanges.filter(({ site, label }) => !site.field && label === "ordinary");
      assert.is(ordinary.length, Object.values(catalog).filter(({ native }) => native).length);
      const missed = ordinary.filter(
        ({ status, lua }) => status >= 400 || runsStepsInLua(lua[0]) || !runsStepsInLua(lua[1]),
      );
      assert.equal(missed.map(describe), [], "Give the step's fields usable values in shortcut-fields.ts");
    });
  }

  test("each standard header is set alike", async ({ twins, sites }) => {
    assertEqual(
      await exchange(
        twins,
        sites.filter(({ header }) => header),
        { ordinary: {} },
      ),
    );
  });

  test("a removed hop-by-hop header does not reach the pod", async ({ twins, sites }) => {
    for (const site of sites.filter(({ removed }) => removed)) {
      const headers = { [site.removed]: HOP_HEADERS[site.removed] };
      const handshake = { headers: { connection: "upgrade", "sec-websocket-key": btoa("sixteen bytes...") } };
      const request = site.removed === "upgrade" ? handshake : { hasBody: true, isChunked: true };
      const { status, echo } = await sendTo(twins.contextOf(site), site, request, { headers });
      assert.equal([status, echo?.headers[site.removed]], [200, undefined], `${site.kind} without ${site.removed}`);
    }
    assertEqual(await twins.takeExchanges());
  });

  test.after((context) => context.twins?.close());
  test.run();
}

/** Three steps gain a field that only Lua implements. The last wrongly claims that rules handle it. */
const withTiming = (step, properties) => ({
  ...catalog[step],
  fields: `${catalog[step].fields} timing:bool`,
  ...properties,
});
const routeSteps = {
  cors: withTiming("cors"),
  static_cors: withTiming("static_cors", { luaFields: "timing" }),
  set_path: withTiming("set_path", { nativeFields: "path timing" }),
};
const TIMING_SCRIPT = `for _, name in ipairs({ "cors", "static_cors", "set_path" }) do
  local handler = Routes.request[name]
  Routes.request[name] = function(context, step)
    if step.timing then Routes.on_response(context.txn, "set", "timing-allow-origin", "*") end
    return handler(context, step)
  end
end`;
const timingOptions = {
  ...chainOptions,
  extraContext: { ...chainOptions.extraContext, routeSteps },
  snippets: {
    ...chainOptions.snippets,
    "global-settings-900-timing": `{%- import "util-lua" for LoadLua -%}{{ LoadLua("timing.lua", \`${TIMING_SCRIPT}\`) }}`,
  },
};
const timingSites = sitesOf(
  ["Ingress", "HTTPRoute"]
    .flatMap((kind) => fieldSites(routeSteps, [], kind))
    .filter(({ field }) => !field || field === "timing"),
);
const test = needing(suite("a new field of a native step"), missingHaproxy("3.4"));

test("it takes effect on both APIs without a translation", async (context) => {
  context.twins = await startTwins("3.4", timingOptions, objectsOf(timingSites));
  const sent = [];
  for (const site of timingSites) {
    const { headers } = await sendTo(context.twins.contextOf(site), site, ORDINARY);
    if (headers["timing-allow-origin"]) sent.push(`${site.kind} ${site.step}`);
  }
  context.exchanges = await context.twins.takeExchanges();
  assert.equal(sent, ["Ingress cors", "Ingress static_cors", "HTTPRoute cors", "HTTPRoute static_cors"]);
});

const namesOf = (exchanges) => [...new Set(exchanges.map(({ site }) => site.placed[0].name))];

test("it selects Lua, and in luaFields only while it is set", ({ exchanges }) => {
  const inLua = exchanges.filter(({ lua }) => runsStepsInLua(lua[0]));
  assert.equal(namesOf(inLua), ["cors", 'cors.timing "true"', 'static_cors.timing "true"']);
});

test("the generated routes expose it if it is in nativeFields without a translation", ({ exchanges }) => {
  assert.equal(namesOf(exchanges.filter(({ differences }) => differences.length > 0)), ['set_path.timing "true"']);
});

test.after((context) => context.twins?.close());
test.run();
