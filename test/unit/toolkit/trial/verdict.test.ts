import assert from "node:assert/strict";
import { test } from "uvu";
import { NO_ROUTE, Tally } from "../../../../src/toolkit/trial/tally.ts";
import { decide } from "../../../../src/toolkit/trial/verdict.ts";
import { fromHAProxy } from "./traffic.ts";

const good = (route, successes) => ({ route, successes });
const inGroups = (route, answer, groups) => ({
  route,
  successes: 0,
  endings: Array.from({ length: groups }, (_, group) => ({ ...answer, client_group: group, count: 10 })),
});

function verdict(onTrial, progress, expected = []) {
  const sides = { trial: new Tally(expected), others: new Tally(expected), pods: 2 };
  sides.trial.add(onTrial);
  sides.others.add([good("shop", 2_000), good("quiet", 20)]);
  return decide(sides, progress, 500);
}

test("a withdrawal names the route, both sides' answers and the setting that announces them", () => {
  const onTrial = [good("shop", 950), inGroups("shop", fromHAProxy(403, "office_only"), 5)];
  assert.deepEqual(verdict(onTrial, "early").message.split("\n"), [
    "The new release answers differently. If that is intended, add {status: 403, reason: office_only} to trial.expect.",
    "The trial pod answered 1000 requests, and the others 2020. 1 of 2 routes with traffic had at least 50 on the trial pod.",
    "shop: 403 from HAProxy (office_only) for 50 of 1000 requests on the trial pod, and 0 of 2000 on the others",
  ]);
  assert.equal(verdict(onTrial, "over", [{ status: 403, reason: "office_only" }]).result, "Passed");
  assert.equal(verdict(onTrial, "over", [{ status: 403 }]).result, "Passed");
  assert.equal(verdict(onTrial, "over", [{ status: 403, reason: "other" }]).result, "Withdrawn");
});

test("lost routes are withdrawn", () => {
  assert.match(verdict([inGroups(NO_ROUTE, fromHAProxy(404), 8)], "early").message, /^no route: 404 from HAProxy/m);
});

test("behind one address, its vote counts once the trial has settled, also beside an answer without a client", () => {
  const unfinished = { route: "shop", successes: 950, endings: [{ backend: "b", state: "SD", status: 0, count: 1 }] };
  const onTrial = [unfinished, inGroups("shop", fromHAProxy(504), 1)];
  assert.equal(verdict(onTrial, "early"), undefined);
  assert.equal(verdict(onTrial, "settled").result, "Withdrawn");
});

test("a quiet route is compared too, and a pass says that its faults can be missed", () => {
  const broken = verdict([good("shop", 950), inGroups("quiet", fromHAProxy(504), 1)], "over");
  assert.match(broken.message, /^quiet: 504 from HAProxy for 10 of 10 requests/m);
  const { result, message } = verdict([good("shop", 950), good("quiet", 10)], "over");
  assert.equal(result, "Passed");
  assert.match(message, /1 of 2 routes.*\nA fault on a route with fewer requests can go unnoticed/);
});

test("too few requests are inconclusive", () => {
  assert.equal(verdict([good("shop", 499)], "settled"), undefined);
  assert.equal(verdict([good("shop", 499)], "over").result, "Inconclusive");
  assert.equal(verdict([good("shop", 500)], "over").result, "Passed");
});

test.run();
