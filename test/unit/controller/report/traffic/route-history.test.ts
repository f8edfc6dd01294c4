import { test } from "uvu";
import * as assert from "uvu/assert";
import { RouteHistory } from "../../../../../src/controller/report/traffic/route-history.ts";

const began = (successes: number) => ({ successes, endings: [] });
const ended = (state: string, status: number, count: number, successes = 0) => ({
  successes,
  endings: [{ backend: "web", state, status, count }],
});
const thrice = (...readings) => [...readings, ...readings, ...readings];
const stalls = thrice(began(1), ended("CD", 0, 1));

const CASES = {
  "an only response that stalls past a reading": [[began(1), ended("CD", 0, 1)], "unknown"],
  "responses that each stall past a reading": [stalls, "ResponseUnfinished"],
  "responses that each stall until the timeout": [thrice(began(1), ended("sD", 0, 1)), "ResponseUnfinished"],
  "stalls, then a response that has only begun": [[...stalls, began(1)], "ResponseUnfinished"],
  "a reading in the middle of five stalls": [[ended("CD", 0, 3, 4), ended("CD", 0, 2, 1)], "ResponseUnfinished"],
  "stalls, then successes": [[...stalls, began(2)], "healthy"],
  "a few cancelled downloads": [thrice(began(5), ended("CD", 0, 1)), "healthy"],
  "a pod that hangs in the reading of its last success": [[ended("CH", 400, 4, 1)], "RequestsUnanswered"],
  "a pod that keeps hanging on most requests": [thrice(ended("CH", 400, 90, 10)), "RequestsUnanswered"],
  "a hanging pod, then a success": [[ended("CH", 400, 4, 1), began(1)], "healthy"],
  "half of the clients leaving": [thrice(ended("CH", 400, 10, 10)), "healthy"],
};

for (const [title, [readings, expected]] of Object.entries(CASES)) {
  test(`a route with ${title}: ${expected}`, () => {
    const history = new RouteHistory();
    let now = 0;
    for (const reading of readings) history.add([{ route: "site", ...reading }], (now += 5000));
    const verdict = history.judge(now);
    assert.is(verdict?.reason ?? (history.hasSucceeded(now) ? "healthy" : "unknown"), expected);
    assert.is.not(verdict?.severity, "error", "one client cannot fail the route");
  });
}

test.run();
