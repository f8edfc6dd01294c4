/** The annotation type `timestamp`, and what it costs when one passes. */
import { test } from "uvu";
import * as assert from "uvu/assert";
import { app } from "../checks/changes.ts";
import { Libraries, reasons, service } from "../harness/index.ts";

const START = Date.parse("2030-01-31T11:00:00Z");
const MINUTE_MS = 60_000;

const create = (wallClock: () => number, condition = "timeHasPassed(tostring(s.from))") =>
  new Libraries({
    wallClock,
    extraContext: {
      annotationDialects: {
        company: { detect: { annotationPrefixes: ["example.com/"] }, annotations: { from: { type: "timestamp" } } },
      },
    },
    snippets: {
      "annotation-policy-490-closed": `{% import "util-route-backends" for RespondStep, Response %}
        {% if s.from and ${condition} %}{{ RespondStep(Response{Status: 503}) }}{% end %}`,
    },
  });

const timed = (name: string, from: string) => {
  const ingress = app(name);
  return [service(name), { ...ingress, metadata: { ...ingress.metadata, annotations: { "example.com/from": from } } }];
};

test("when a timestamp passes, as many templates run with 150 waiting Ingresses as with 3", async () => {
  const costs = [];
  for (const count of [3, 150]) {
    let now = START;
    const live = create(() => now);
    for (let index = 1; index <= count; index++) {
      live.put(timed(`app${index}`, new Date(START + index * MINUTE_MS).toISOString()));
    }
    const first = await live.render();
    const seen = [];
    for (now of [START + MINUTE_MS - 1, START + MINUTE_MS, START + 2 * MINUTE_MS - 1, START]) {
      const { result } = await live.render();
      seen.push({ isFirstPlan: result.plan.id === first.result.plan.id, executed: result.stats.executed });
    }
    costs.push(seen);
  }
  assert.equal(costs[1], costs[0]);
  assert.equal(
    costs[0].map(({ isFirstPlan, executed }) => [isFirstPlan, executed > 0]),
    [
      [true, false],
      [false, true],
      [false, false],
      [true, true],
    ],
  );
});

test("a timestamp needs a real date and a zone, and the Event shows the form", async () => {
  const valid = ["2030-01-31T22:00:00Z", "2032-02-29T22:00:00.5-05:30", "0001-01-01T00:00:00Z", "9999-12-31T23:59:59Z"];
  const invalid = ["tomorrow", "2030-01-31T22:00:00", "2030-02-30T22:00:00Z", "2030-01-31T25:00:00Z", "2030-01-31"];
  const values = [...valid, ...invalid];
  const rendered = await create(() => START)
    .put(values.map((value, index) => timed(`app${index}`, value)))
    .render();
  assert.equal(
    values.filter((_, index) => reasons(rendered, `Ingress default/app${index}`).includes("InvalidAnnotationValue")),
    invalid,
  );
  assert.match(rendered.events.join("\n"), /example\.com\/from.*such as 2030-01-31T22:00:00Z/);
});

test("now() in a hook is rejected with a hint that names timeHasPassed", () => {
  assert.throws(() => create(Date.now, "now().Year() > 2030"), /now is not available[^]*use timeHasPassed/);
});

test.run();
