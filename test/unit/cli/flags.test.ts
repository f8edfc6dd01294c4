import { test } from "uvu";
import * as assert from "uvu/assert";
import { byteCount, milliseconds, integer } from "../../../src/cli/program/flags.ts";
import { UsageError } from "../../../src/common/errors.ts";

function usageErrorOf(act: () => unknown): string {
  try {
    act();
  } catch (error) {
    assert.instance(error, UsageError);
    return (error as UsageError).message;
  }
  return assert.unreachable("no error") as never;
}

test("an integer flag rejects an out-of-range or non-integer value with an error that names the flag", () => {
  assert.is(integer(1, 9)("--pods", "2"), 2);
  for (const wrong of ["0", "10", "2.5", "", "two"]) {
    assert.match(
      usageErrorOf(() => integer(1, 9)("--pods", wrong)),
      "--pods",
    );
  }
});

test("a duration flag accepts values such as 500ms and 1h1m1.5s, and rejects one without a unit", () => {
  assert.is(milliseconds("--t", "500ms"), 500);
  assert.is(milliseconds("--t", "9s"), 9_000);
  assert.is(milliseconds("--t", "1h1m1.5s"), 3_661_500);
  for (const wrong of ["", "9", "9 s", "s", "9sx"]) {
    assert.match(
      usageErrorOf(() => milliseconds("--t", wrong)),
      "--t",
    );
  }
});

test("a memory flag accepts Kubernetes quantities such as 512Mi, and rejects values such as 512MB", () => {
  const amounts = ["512Mi", "1Gi", "1.5Gi", "64M", "1048576"].map((text) => byteCount("--m", text));
  assert.equal(amounts, [536_870_912, 1_073_741_824, 1_610_612_736, 64_000_000, 1_048_576]);
  for (const wrong of ["", "Mi", "-1Mi", "1 Gi", "1Ti", "512MB", "1e3"]) {
    assert.match(
      usageErrorOf(() => byteCount("--m", wrong)),
      /^--m: ".*" is not an amount of memory such as 512Mi or 1Gi$/,
    );
  }
});

test.run();
