// runner: needs haproxy
/**
 * `haptic validate`, startup included, against the bare `haproxy -c` runs of the same outputs at equal parallelism.
 * Every test has a distinct output, so no check is shared. HAPTIC_BENCH_TESTS sets the size (default 600).
 */
import { execFileSync } from "node:child_process";
import { mkdirSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { compile } from "../../src/toolkit/input/compile.ts";
import { capabilitiesOf } from "../../src/adapters/haproxy/index.ts";
import { createMirror } from "../../src/adapters/haproxy/binary/mirror.ts";
import { createFixtureLoader } from "../../src/adapters/validation/fixtures.ts";
import { Scenario } from "../../src/adapters/validation/scenario.ts";
import { Folder } from "../e2e/cli/harness.ts";
import { testHaproxy } from "../support/parts.ts";
import { recordRow } from "../support/report.ts";
import { config, loadText, toYaml } from "../unit/adapters/validation/suite.ts";

const COUNT = Number(process.env["HAPTIC_BENCH_TESTS"] ?? 600);
const haproxy = testHaproxy("3.4");
const workers = String(availableParallelism());
const bundled = { bundled: ["default"] };

/** Copies of the bundled Ingress test, each in a namespace of its own. */
function generateTests() {
  const model = loadText("", bundled).spec.validationTests["ingress-routing"];
  const { namespace } = model.fixtures.ingresses[0].metadata;
  return Array.from({ length: COUNT }, (_, index) => ({
    ...JSON.parse(
      JSON.stringify(model, (key, value) => (key === "namespace" && value === namespace ? `team-${index}` : value)),
    ),
    assertions: [
      { type: "contains", pattern: `backend team-${index}_` },
      ...(index % 10 === 0 ? [] : [{ type: "haproxy_valid" }]),
    ],
  }));
}

async function writeOutputs(loaded, tests, parent) {
  const { spec, schemas } = loaded;
  const environment = {
    spec,
    program: await compile(loaded),
    loadFixtures: createFixtureLoader(spec, schemas),
    capabilities: capabilitiesOf("3.4"),
    signal: new AbortController().signal,
  };
  const paths = [];
  for (const [index, each] of tests.entries()) {
    mkdirSync(join(parent, String(index)));
    const mirror = await createMirror(join(parent, String(index)));
    await mirror.update((await new Scenario(each, environment).render()).files);
    paths.push(mirror.config);
  }
  return paths;
}

test(`haptic validate passes ${COUNT} tests, and its run time is compared with haproxy -c alone`, async () => {
  const tests = generateTests();
  const text = toYaml({
    ...config(),
    spec: { validationTests: Object.fromEntries(tests.map((each, index) => [`bench-${index}`, each])) },
  });
  const folder = new Folder().write({ "c.yaml": text });
  try {
    const paths = await writeOutputs(
      loadText(text, bundled),
      tests.filter(({ assertions }) => assertions.length > 1),
      folder.path,
    );
    const start = performance.now();
    execFileSync("xargs", ["-0", "-n1", "-P", workers, haproxy, "-c", "-q", "-dr", "-f"], { input: paths.join("\0") });
    const floor = performance.now() - start;
    const { code, out, err } = await folder.haptic([
      ..."validate -f c.yaml --library default --test bench-* -o json".split(" "),
      "--workers",
      workers,
      "--haproxy",
      haproxy,
    ]);
    const ms = performance.now() - start - floor;
    assert.is(code, 0, err + out.slice(0, 2000));
    const { passedTests, haproxyChecks } = JSON.parse(out);
    assert.equal([passedTests, haproxyChecks], [COUNT, paths.length]);
    recordRow({
      name: "haptic validate, bundled libraries",
      objects: COUNT,
      p50: ms,
      p95: ms,
      p99: ms,
      max: ms,
      floor,
      ratio: ms / floor,
    });
  } finally {
    folder.remove();
  }
});

test.run();
