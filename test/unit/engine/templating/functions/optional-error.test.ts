import { test } from "uvu";
import * as assert from "uvu/assert";
import { failures, run } from "../../../adapters/validation/suite.ts";

async function check(template, assertion) {
  const result = await run({ haproxyConfig: { template }, validationTests: { a: { assertions: [assertion] } } });
  assert.equal([failures(result), result.passedTests], [{}, 1], template);
}
const prints = (template, text) => check(template, { type: "equals", expected: `${text}\n` });

const CASES = [
  { name: "tofloat", good: ['"0.5"'], result: "0.5", bad: ['"much"'], message: "is not a number" },
  { name: "indent", good: ['"a"', "1", "true"], result: '" a"', bad: ['"a"', "-1"], message: "is negative" },
  {
    name: "cidr_partition",
    good: ['[]string{"::1"}'],
    result: '{"::1":["::1/128"]}',
    bad: ['[]string{"x"}'],
    message: '"x"',
  },
];

for (const { name, good, result, bad, message } of CASES) {
  test(`a second result captures the error of ${name}`, async () => {
    await prints(`{% v, err := ${name}(${good.join()}) %}{{ toJSON(v) }} {{ err == nil }}`, `${result} true`);
    await check(`{% var _, err = ${name}(${bad.join()}) %}{{ err }}`, { type: "contains", pattern: message });
  });

  test(`with one result, a failure of ${name} stops the render, also in a pipe`, async () => {
    for (const call of [`${name}(${bad.join()})`, `${bad[0]} | ${name}(${bad.slice(1).join()})`]) {
      await check(`{{ toJSON(${call}) }}`, { type: "contains", target: "rendering_error", pattern: message });
    }
  });
}

test("as a value, such a function has one result", () =>
  prints('{% var f func(any) float64 = tofloat %}{{ f("2") }} {{ []any{"1"} | map(tofloat) | toJSON() }}', "2 [1]"));

test.run();
