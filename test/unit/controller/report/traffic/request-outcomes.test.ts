import { test } from "uvu";
import * as assert from "uvu/assert";
import { RequestOutcomes } from "../../../../../src/controller/report/traffic/request-outcomes.ts";

const record = { name: "web", upstream: "shop/web:80", servers: [{ name: "pod", port: 80 }] };
const plan = { backends: new Map([["web", { record }]]) };
const ONE_CLIENT = 0b01;
const TWO_CLIENTS = 0b11;

const served = (requests: number) => ({ requests, successes: requests });
const failed = (kind: string, ending: string, count: number, clients: number, successes = 0) => ({
  requests: count + successes,
  successes,
  errors: { connection: 0, response: 0, other: 0, [kind]: count },
  endings: [ending],
  client_groups: clients,
});
const podErrors = (count: number, clients = TWO_CLIENTS, successes = 0) =>
  failed("other", "-- 500", count, clients, successes);
const rejected = (count: number, clients: number) => ({
  ...served(0),
  requests: count,
  client_errors: count,
  endings: ["-- 400"],
  client_groups: clients,
});

/** Each poll is five seconds after the last, and has one outcome for each HAProxy pod. */
function start({ hasEndings = true } = {}) {
  let now = 0;
  const requests = new RequestOutcomes(() => now);
  const run = {
    requests,
    changes: 0,
    failing: new Map(),
    finding: () => requests.findings.get("web"),
    poll(...outcomes: object[]): string | undefined {
      now += 5_000;
      const readings = outcomes.map((outcome) => ({ age_ms: 0, backends: [{ backend: "web", ...outcome }] }));
      requests.add(readings.map((reading) => ({ has_endings: hasEndings, readings: [reading] })));
      run.changes += Number(requests.judge(plan, run.failing, [true]));
      return run.finding()?.severity;
    },
    repeat: (polls: number, ...outcomes: object[]) => Array.from({ length: polls }, () => run.poll(...outcomes)).at(-1),
  };
  return run;
}

test("a finding counts the pods' own errors apart from HAProxy's, over all HAProxy pods", () => {
  const run = start();
  assert.is(run.poll(podErrors(20), failed("response", "sH 504", 10, TWO_CLIENTS)), "error");
  assert.is(
    run.finding().message,
    "20 of 30 recent requests got a 5xx from the pods. 10 got 504 from HAProxy: the pod took longer than the server timeout.",
  );
});

test("errors of both kinds at one HAProxy pod are counted together, because retries blur its counters", () => {
  const run = start();
  run.poll({ ...failed("response", "SH 502", 12, TWO_CLIENTS), endings: ["SH 502", "-- 500"] });
  assert.is(run.finding().reason, "PodErrors");
  assert.match(
    run.finding().message,
    /^12 of 12 recent requests got a 5xx from the pods, or 502 from HAProxy: [^.]*\.$/,
  );
});

/** A backend with 30 requests of which `errors` failed, and the routes' own failures by status. */
function judgeWithRoutes(errors: number, routes: Record<string, Record<number, number>>) {
  const requests = new RequestOutcomes(() => 0);
  const backends = [{ backend: "web", ...failed("other", "-- 502", errors, TWO_CLIENTS, 30 - errors) }];
  const toEnding = ([status, count]) => ({ backend: "web", server: "pod", state: "--", status: Number(status), count });
  const outcomes = Object.entries(routes).map(([route, statuses]) => {
    return { route, successes: 5, endings: Object.entries(statuses).map(toEnding) };
  });
  requests.add([{ has_endings: true, has_routes: true, readings: [{ age_ms: 0, backends, routes: outcomes }] }]);
  requests.judge(plan, new Map(), [true]);
  return { findings: [...requests.findings.values()], warned: requests.traffic.warnedRoutes.get("web") };
}

test("a backend's finding names the statuses that its routes have counted, not the last one alone", () => {
  const messageOf = (statuses) => judgeWithRoutes(10, { a: statuses }).findings[0].message;
  assert.is(messageOf({}), "10 of 30 recent requests got a 5xx from the pods.");
  assert.is(messageOf({ 500: 9, 502: 1 }), "10 of 30 recent requests got 500 or 502 from the pods.");
  assert.match(messageOf({ 500: 1, 501: 1, 502: 1, 503: 7 }), "500 or 501 or 502 or another status from");
});

test("a backend's warning stays one finding, for the routes whose own counts explain it", () => {
  for (const [routes, expected] of [
    [{ a: { 500: 10 }, b: {} }, new Set(["a"])],
    [{ a: { 500: 9 }, b: { 500: 1 }, c: {} }, new Set(["a", "b"])],
    [{ a: { 500: 4 } }, undefined],
  ]) {
    const { findings, warned } = judgeWithRoutes(10, routes);
    assert.equal([findings.map(({ object }) => object), warned], [["Service shop/web"], expected]);
  }
});

test("a finding blames only some pods if requests still succeed, because a retry hides the other pods' failures", () => {
  const servers = ["web-1", "web-2"].map((name) => ({ name, port: 80 }));
  const twoPods = { backends: new Map([["web", { record: { ...record, servers } }]]) };
  /** In each poll, ten requests fail on web-2 at last. */
  const messageAfter = (hasBackendCounts: boolean, ...successesByPoll: number[]): string => {
    const requests = new RequestOutcomes(() => 0);
    for (const successes of successesByPoll) {
      const backends = [{ backend: "web", ...failed("response", "SH 502", 10, TWO_CLIENTS, successes) }];
      const endings = [{ backend: "web", server: "web-2", state: "SH", status: 502, count: 10 }];
      const routes = [{ route: "a", successes, endings }];
      const readings = [{ age_ms: 0, backends: hasBackendCounts ? backends : [], routes }];
      requests.add([{ has_endings: true, has_routes: true, readings }]);
    }
    requests.judge(twoPods, new Map(), [true]);
    return requests.findings.get(hasBackendCounts ? "web" : "a").message;
  };
  for (const hasBackendCounts of [true, false]) {
    assert.match(messageAfter(hasBackendCounts, 10, 10), "Of 2 pods, only web-2 failed.");
    assert.not.match(messageAfter(hasBackendCounts, 0), "only");
    assert.not.match(messageAfter(hasBackendCounts, 10, 0), "only");
  }
});

test("a route keeps its own finding if its backend's warning is about other routes", () => {
  // The status 0 stands for a response that broke off.
  const { findings, warned } = judgeWithRoutes(10, { a: { 500: 10 }, b: { 0: 4 }, c: {} });
  assert.equal([findings.map(({ name }) => name), warned], [["b", "web"], new Set(["a"])]);
});

test("a working backend fails only if several clients get nothing but errors, or its connections fail", () => {
  for (const [outcome, expected] of [
    [podErrors(1_000, ONE_CLIENT), "warning"],
    [failed("response", "sH 504", 1_000, ONE_CLIENT), "warning"],
    [rejected(1_000, ONE_CLIENT), undefined],
    [failed("other", "CQ 503", 1_000, TWO_CLIENTS), undefined],
    [failed("other", "LR 503", 1_000, TWO_CLIENTS), undefined],
    [{ requests: 1_000, successes: 0, client_errors: 1_000 }, undefined],
    [podErrors(1_000, TWO_CLIENTS, 1), "warning"],
    [podErrors(4, TWO_CLIENTS, 96), undefined],
    [podErrors(3), "error"],
    [rejected(3, TWO_CLIENTS), "error"],
    [failed("connection", "SC 503", 3, ONE_CLIENT), "error"],
  ]) {
    const run = start();
    run.poll(served(1));
    assert.is(run.repeat(12, outcome), expected, JSON.stringify(outcome));
  }
});

test("a backend behind one proxy address fails after five minutes without a success", () => {
  const run = start();
  run.poll(served(100));
  assert.equal([run.repeat(60, podErrors(9, ONE_CLIENT)), run.poll(podErrors(9, ONE_CLIENT))], ["warning", "error"]);
});

test("two failed requests are no finding", () => {
  assert.is(start().poll(podErrors(2)), undefined);
});

test("a total failure ends with the first success, and a partial one after a run of successes", () => {
  const total = start();
  const partial = start();
  assert.equal([total.poll(podErrors(50)), total.poll(served(1))], ["error", undefined]);
  assert.equal(
    [partial.poll(podErrors(10, TWO_CLIENTS, 90)), partial.poll(served(20)), partial.poll(served(30))],
    ["warning", "warning", undefined],
  );
});

test("without requests, a finding changes no more and ends after five minutes", () => {
  const run = start();
  run.poll(podErrors(50));
  assert.equal([run.repeat(60), run.changes], ["error", 1]);
  assert.equal([run.repeat(1_000), run.changes, run.requests.traffic.backends.size], [undefined, 2, 0]);
});

test("successes change no finding, and rising counts change it every 30 seconds", () => {
  const run = start();
  run.repeat(60, served(100));
  assert.is(run.changes, 0);
  run.repeat(24, podErrors(7));
  assert.is(run.changes, 4);
});

test("a failure that is noted one poll before it is counted keeps its cause", () => {
  const run = start();
  run.poll({ ...served(0), endings: ["-- 502"], client_groups: ONE_CLIENT });
  run.poll({ ...podErrors(3), endings: undefined });
  assert.match(run.finding().message, "3 of 3 recent requests got a 5xx from the pods");
});

test("with templates that note no endings, a finding names all causes that fit the counters", () => {
  const run = start({ hasEndings: false });
  run.poll({ requests: 5, successes: 0, errors: { connection: 0, response: 5, other: 0 } });
  assert.match(run.finding().message, /got a 5xx from HAProxy: .*timeout; or .*buffers.size.*; or .*closed/);
});

test("the failures of an unavailable backend are no second finding, even after its repair", () => {
  const run = start();
  run.failing.set("web", { reason: "BackendUnavailable" });
  assert.is(run.poll(failed("connection", "SC 503", 9, TWO_CLIENTS)), undefined);
  run.failing.clear();
  assert.is(run.poll(), undefined);
});

test("requests are counted in the minute in which they were read", () => {
  const run = start();
  run.poll(served(5));
  run.repeat(23);
  run.poll(podErrors(2, TWO_CLIENTS, 1));
  run.repeat(12);
  const minutes = run.requests.traffic.minutes("web").map(({ requests, errors }) => `${errors}/${requests}`);
  assert.equal([minutes.length, ...minutes.slice(-5)], [15, "0/0", "0/5", "0/0", "2/3", "0/0"]);
});

test("one client cannot fail a working route, and rejections fail none", () => {
  const guard = { state: "LR", status: 500, reason: "auth_service_unavailable" };
  for (const [ending, groups, expected] of [
    [guard, [0], "warning"],
    [guard, [0, 1], "error"],
    [{ state: "CH", status: 400 }, [0], "warning"],
    [{ state: "CH", status: 400 }, [0, 1], "error"],
    [{ state: "SD", status: 0 }, [undefined, 3], "warning"],
    [{ state: "--", status: 200, server: "pod", grpc_status: 13 }, [0], "warning"],
    [{ state: "LR", status: 503, reason: "rate_limit" }, [0, 1], "warning"],
  ]) {
    const run = start();
    const endings = groups.map((group) => ({ ...ending, backend: "web", client_group: group, count: 100 }));
    for (const outcome of [{ successes: 1 }, { successes: 0, endings }]) {
      const routes = [{ route: "ingress/shop/site/1", ...outcome }];
      run.requests.add([{ has_routes: true, readings: [{ age_ms: 0, backends: [], routes }] }]);
      run.poll();
    }
    assert.is(run.requests.findings.get("ingress/shop/site/1").severity, expected, JSON.stringify(endings));
  }
});

const ROUTE = "ingress/shop/site/1";
const ending = (state: string, status: number, count: number, more = {}) =>
  [0, 1].map((group) => ({ backend: "web", server: "pod", state, status, count, client_group: group, ...more }));
const left = (count: number) => ({ endings: ending("CH", 400, count) });
const notFound = { endings: ending("--", 404, 1) };
const redirected = { endings: ending("LR", 308, 1, { server: undefined, reason: "https_redirect" }) };

/** `send` reports the same outcomes of the route and its backend in each of a number of polls. */
function startRoute() {
  const run = start();
  const object = { metadata: { generation: 1, annotations: {} } };
  function send(polls: number, outcome: object | undefined, ...backends: object[]): string {
    const routes = outcome === undefined ? [] : [{ route: ROUTE, successes: 0, ...outcome }];
    for (let poll = 0; poll < polls; poll++) {
      run.requests.add([{ has_routes: true, readings: [{ age_ms: 0, backends: [], routes }] }], () => object);
      run.poll(...backends);
    }
    return [...run.requests.findings.values()].map((each) => `${each.severity} ${each.reason} ${each.object}`).join();
  }
  return { run, object, send };
}

test("a long poll whose clients sometimes leave has no finding while others complete, and fails once none does", () => {
  const { run, send } = startRoute();
  for (let round = 0; round < 20; round++) {
    send(1, { successes: 6 });
    send(4, left(2));
  }
  assert.is(run.changes, 0);
  assert.is(send(14, left(1)), "error RequestsUnanswered Ingress shop/site");
  assert.match(run.requests.findings.get(ROUTE).message, "the clients stopped waiting before the pod answered.");
});

test("a busy route that hangs fails without the delay for long polls", () => {
  const { send } = startRoute();
  send(10, { successes: 100 });
  assert.match(send(5, left(50)), "error RequestsUnanswered");
});

test("a route that worked gets a warning after minutes of only its HTTPS redirect or its pods' 404", () => {
  for (const [outcome, reason] of [
    [redirected, "OnlyRedirects"],
    [notFound, "OnlyNotFound"],
  ]) {
    const { send } = startRoute();
    send(1, { successes: 1 });
    const warning = `warning ${reason} Ingress shop/site`;
    assert.equal([send(30, outcome), send(10, outcome), send(500, outcome)], ["", warning, warning]);
    assert.equal([send(1, { successes: 1 }), send(40, outcome), send(61, undefined)], ["", warning, ""]);
  }
});

test("redirects and 404 are no finding if the route never worked, also answers otherwise, or was edited since", () => {
  assert.is(startRoute().send(100, notFound), "");
  for (const other of [{ successes: 1 }, { endings: [...notFound.endings, ...ending("--", 401, 1)] }]) {
    const { send } = startRoute();
    send(1, { successes: 1 });
    assert.is(send(100, { ...notFound, ...other }), "");
  }
  for (const [change, isEdit] of [
    [{ generation: 2 }, true],
    [{ annotations: { "https-redirect": "true" } }, true],
    [{ resourceVersion: "7" }, false],
  ]) {
    const { object, send } = startRoute();
    send(1, { successes: 1 });
    object.metadata = { ...object.metadata, ...change };
    // This reading still has requests from before the edit.
    send(1, { successes: 1 });
    assert.is(send(100, redirected) === "", isEdit);
    send(1, { successes: 1 });
    assert.match(send(40, redirected), "OnlyRedirects");
  }
});

test("one outage is one finding, of the Service or else of the route", () => {
  const timeouts = failed("response", "sH 504", 4, TWO_CLIENTS);
  const hanging = { endings: [...left(9).endings, ...ending("sH", 504, 2)] };
  assert.is(startRoute().send(1, hanging, timeouts), "error ResponseTimeout Service shop/web");
  const errors = { endings: ending("--", 500, 5) };
  assert.is(startRoute().send(1, errors, podErrors(10, TWO_CLIENTS, 50)), "error PodErrors Ingress shop/site");
  const unavailable = startRoute();
  unavailable.run.failing.set("web", { reason: "BackendUnavailable" });
  assert.is(unavailable.send(1, left(9)), "");
});

test("a failing guard and failing pods are two findings", () => {
  const guard = { endings: ending("LR", 500, 5, { server: undefined, reason: "auth_service_unavailable" }) };
  assert.is(
    startRoute().send(1, guard, podErrors(10)),
    "error RouteErrors Ingress shop/site,error PodErrors Service shop/web",
  );
});

test("a backend's minute has the status classes and times of all HAProxy pods, and none for TCP", () => {
  const run = start();
  const tcp = start();
  const timed = (outcome: object, ms: number) => ({
    ...outcome,
    http: { redirects: 1, average_ms: ms, longest_ms: ms },
  });
  run.poll(timed(served(30), 100), timed({ ...podErrors(2, TWO_CLIENTS, 5), requests: 10, client_errors: 3 }, 500));
  assert.equal(run.requests.traffic.minutes("web").at(-1), {
    requests: 40,
    errors: 2,
    statuses: { "2xx": 33, "3xx": 2, "4xx": 3, "5xx": 2 },
    averageMs: 200,
    longestMs: 500,
  });
  tcp.poll(served(30));
  assert.equal(tcp.requests.traffic.minutes("web").at(-1), { requests: 30, errors: 0 });
});

test("a busy route whose responses all break off fails, although some are running at each reading", () => {
  const broken = ending("SD", 0, 40, { client_group: undefined });
  for (const [successes, expected] of [
    [[81, 80, 82, 78, 81], /^error/],
    [[120, 120, 120], /^warning/],
  ]) {
    const { send } = startRoute();
    assert.match(successes.map((count) => send(1, { successes: count, endings: broken })).at(-1), expected);
  }
});

test.run();
