// runner: tier ci
/** A feature behaves the same as an annotation, a policy's field and a custom route's setting, and guards keep their order. */
import * as assert from "uvu/assert";
import { withSites } from "./custom-resource.ts";
import { featureNamed, features, isReported, pairsOf, placementsOf } from "./features.ts";
import { oneThread } from "./one-thread.ts";
import { collectFaults, faultsOf, featureSuite, isRejection, sendTo, sitesOf, violate } from "./routes.ts";
import { preflight } from "./traffic.ts";

const SHAPE = ["body size", "methods", "required headers", "content types"];
const LIMITS = ["concurrent requests", "rate limit"];
const CREDENTIALS = ["basic authentication", "API key", "JWT"];
const EXTERNAL = "external authentication";

/** The released orders, as `[form, names]`. CORS stands for its preflight response. */
const annotationOrder = [
  ["annotation", ["HTTPS redirect", "CORS", "deny list", ...SHAPE, "client certificate", ...LIMITS, "allow list"]],
  ["annotation", [...CREDENTIALS, EXTERNAL, "rate limit by consumer"]],
];
const ORDERS = [
  ["Ingress", annotationOrder],
  ["HTTPRoute", annotationOrder],
  [
    "HTTPRoute",
    [
      ["policy", ["deny list", "allow list"]],
      ["filter", ["CORS"]],
      ["policy", [...SHAPE, ...LIMITS, ...CREDENTIALS, "rate limit by consumer"]],
      ["filter", [EXTERNAL]],
    ],
  ],
  [
    "HTTPRoute",
    [
      ["Gateway policy", ["allow list"]],
      ["annotation", ["HTTPS redirect", "CORS"]],
      ["Gateway policy", ["JWT"]],
      ["policy", ["required headers"]],
      ["annotation", ["deny list", "body size"]],
      ["filter", [EXTERNAL]],
    ],
  ],
];

const rejectionOf = (row) => (row.name === "CORS" ? { request: preflight, status: 204 } : row.rejects[0]);

/** Whether one request can violate both guards, and the response tells which one rejected it. */
function isDecisive([first, second]) {
  const one = rejectionOf(first);
  const other = rejectionOf(second);
  const isAmbiguous = one.status === other.status && !one.challenge;
  const holdsRejectedRequest = one.needsPod && other.request?.isOutside;
  return !isAmbiguous && !holdsRejectedRequest && !(one.request?.method && other.request?.method);
}

const ordered = ORDERS.flatMap(([kind, order]) => {
  const rows = order.flatMap(([form, names]) => names.map((name) => ({ ...featureNamed(name), form })));
  return pairsOf(rows.filter((row) => kind === "Ingress" || !row.isIngressOnly))
    .filter(
      (placed) => isDecisive(placed) && !isReported(placed) && !placed.every(({ form }) => form === "Gateway policy"),
    )
    .map((placed) => ({ kind, placed }));
});
const single = features.flatMap((row) => ["Ingress", "HTTPRoute", "Site"].flatMap((kind) => placementsOf([row], kind)));
const sites = sitesOf([...single, ...ordered]);
const alone = sites.slice(0, single.length);
const inOrder = sites.slice(single.length);

/** A response without the parts that identify the route, the client or the pod. */
function comparable({ status, headers, body, echo }) {
  const { date: _date, "content-length": _length, ...kept } = headers;
  const {
    "x-probe": _probe,
    "x-client": _client,
    "x-forwarded-port": _port,
    authorization: _token,
    ...received
  } = echo?.headers ?? {};
  const seen = { status, headers: kept, body: echo ? { url: echo.url, headers: received } : body };
  return JSON.stringify(seen)
    .replaceAll(/site-\d+(\.test)?|127(\.\d+){3}|\b[\da-f]{32}\b|(?<=pod=)[^;]+/g, "*")
    .replaceAll(/(?<="(retry-after|x-request-id)":")[^"]+/g, "*");
}

function defineTests(test) {
  test("each route feature takes effect in every way it can be configured, such as by annotation or policy", async (context) => {
    assert.is(await collectFaults(alone, (site) => faultsOf(context, site)), "");
  });

  test("a route policy or a custom route gives the same responses as the equivalent Ingress annotations", async (context) => {
    const responsesOf = async (site) => {
      const responses = [await sendTo(context, site), await sendTo(context, site, { tls: true })];
      for (const rejection of site.placed[0].rejects ?? []) responses.push(await violate(context, site, rejection));
      return responses.map(comparable);
    };
    const others = alone.filter(({ kind, placed }) => kind === "Site" || placed[0].form.endsWith("policy"));
    const differences = await collectFaults(others, async (site) => {
      const reference = alone.find(({ kind, placed }) => kind === "Ingress" && placed[0].name === site.placed[0].name);
      const expected = await responsesOf(reference);
      const actual = await responsesOf(site);
      return actual.flatMap((response, i) => (response === expected[i] ? [] : [`${response}, not ${expected[i]}`]));
    });
    assert.is(differences, "");
  });

  test("a request that fails two access checks gets the rejection of the check that runs first", async (context) => {
    const faults = await collectFaults(inOrder, async (site) => {
      const rejections = site.placed.map(rejectionOf);
      const response = await violate(context, site, ...rejections);
      return isRejection(response, rejections[0]) ? [] : [`gives ${response.status}, not ${rejections[0].status}`];
    });
    assert.is(faults, "");
  });
}

featureSuite("forms of route features", sites, defineTests, { ...oneThread, ...withSites });

/** One form for each feature and kind of route. */
const firstForms = features.flatMap((row) =>
  ["Ingress", "HTTPRoute"].flatMap((kind) => placementsOf([row], kind).slice(0, 1)),
);
const limited = sitesOf(firstForms);

function defineUploadTests(test) {
  test("an upload that a size limit counts gets the same response as one with a Content-Length", async (context) => {
    const upload = async (site, isChunked: boolean) => {
      const response = await sendTo(context, site, { body: "{}", isChunked });
      delete response.echo?.headers["content-length"];
      delete response.echo?.headers["transfer-encoding"];
      const headers = Object.fromEntries(Object.entries(response.headers).sort());
      return comparable({ ...response, headers }).replace(/(?<=session=)[^;]+/, "*");
    };
    const differences = await collectFaults(limited, async (site) => {
      const expected = await upload(site, false);
      const actual = await upload(site, true);
      return actual === expected ? [] : [`${actual}, not ${expected}`];
    });
    assert.is(differences, "");
    await context.proxy.logLine('"body_limit"');
  });
}

featureSuite("route features under a default size limit", limited, defineUploadTests, {
  extraContext: { routeDefaults: { "max-request-body-size": "1m" } },
});
