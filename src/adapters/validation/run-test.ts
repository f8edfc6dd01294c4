/** Runs one validation test. */
import { fieldPath, type SourcePosition, type TestAssertion, type ValidationTest } from "../../engine/config/index.ts";
import { compareVersions } from "../haproxy/index.ts";
import { checkWithHaproxy, evaluate, type Subject, targetOf } from "./assertions.ts";
import type { CheckPool } from "./check-pool.ts";
import { DefinitionError } from "./definition-error.ts";
import { createCopyCheck } from "./outdated-copies.ts";
import { type Environment, Scenario } from "./scenario.ts";
import { type Rendered, RENDERING_ERROR } from "./targets.ts";
import type { AssertionResult, Failure, TestResult } from "./types.ts";

export interface TestEnvironment extends Environment {
  readonly checks: CheckPool;
  /** Sends the requests of one test. */
  readonly send: (
    rendered: Rendered,
    assertions: readonly TestAssertion[],
  ) => Promise<readonly (Failure | undefined)[]>;
  readonly haproxyVersion: string;
  readonly keepOutput?: boolean;
  /** Spares an isolated test its render with the libraries' defaults if it passes with the deployed `extraContext`. */
  readonly prefersDeployed?: boolean;
  /** Finds a field of a test in its source file. */
  readonly locate?: (test: string, field: string) => SourcePosition | undefined;
}

type Outcome = Omit<TestResult, "testName" | "description" | "duration">;
type Check = Pick<AssertionResult, "type" | "description" | "target">;
type Recorder = (check: Check, failure: Failure | undefined, ...path: (string | number)[]) => void;

const SETUP: Check = { type: "setup", description: "The test is well-formed" };
const RENDERING: Check = { type: "rendering", description: "The templates render" };
const DEPLOYED: Check = { type: "deployed_context", description: "The fixtures render with the deployed extraContext" };

function findSkipReason({ minHAProxyVersion = "0" }: ValidationTest, version: string): string | undefined {
  return compareVersions(version, minHAProxyVersion) < 0
    ? `requires HAProxy ${minHAProxyVersion}, found ${version}`
    : undefined;
}

/**
 * Checks the render of the test's fixtures with the configuration's real `extraContext`. Those settings may
 * reject single fixtures by design, so only a failure of the whole render counts.
 */
async function checkDeployed(
  test: ValidationTest,
  rendered: Rendered,
  checks: CheckPool,
): Promise<Failure | undefined> {
  if (!rendered.hasOutput) return { error: rendered.error, position: rendered.settingPosition };
  return test.assertions?.some(({ type }) => type === "haproxy_valid") ? checkWithHaproxy(rendered, checks) : undefined;
}

const readsOnlyOutput = (assertion: TestAssertion): boolean =>
  targetOf(assertion) !== undefined || assertion.type === "haproxy_valid" || assertion.type === "not_exists";

async function passesAll(assertions: readonly TestAssertion[], subject: Subject): Promise<boolean> {
  if (subject.rendered.error !== "") return false;
  for (const assertion of assertions) if ((await evaluate(assertion, subject)) !== undefined) return false;
  return true;
}

export function describeAssertion({ type, description, request }: TestAssertion): string {
  if (description !== undefined || type !== "request" || request === undefined) return description ?? type;
  const method = /^tcp:\/\//i.test(request.url) ? "" : `${request.method ?? "GET"} `;
  // The controller's status shows the description, so it omits the parts of a URL that may hold a credential.
  return `${method}${request.url.replace(/[?#].*/s, "").replace(/(?<=^|\/\/)[^/]*@/, "")}`;
}

const toCheck = (assertion: TestAssertion): Check => ({
  type: assertion.type,
  description: describeAssertion(assertion),
  target: targetOf(assertion),
});

async function runAssertions(
  name: string,
  test: ValidationTest,
  environment: TestEnvironment,
  record: Recorder,
): Promise<Partial<Outcome>> {
  if (!test.assertions?.length) throw new DefinitionError("the test needs at least one assertion", "assertions");
  const { checks } = environment;
  const scenario = new Scenario(name, test, environment);
  const toSubject = (rendered: Rendered): Subject => ({
    rendered,
    checks,
    renderAgain: () => scenario.render(),
    context: () => scenario.describe(),
  });
  const triesDeployed =
    environment.prefersDeployed === true && scenario.restoresDefaults && test.assertions.every(readsOnlyOutput);
  const deployed = triesDeployed ? await scenario.render("deployed") : undefined;
  if (deployed !== undefined && (await passesAll(test.assertions, toSubject(deployed)))) {
    for (const [index, assertion] of test.assertions.entries()) {
      record(toCheck(assertion), undefined, "assertions", index);
    }
    return {};
  }
  const rendered = await scenario.render();
  const subject = toSubject(rendered);
  const expectsError = test.assertions.some((assertion) => targetOf(assertion) === RENDERING_ERROR);
  if (rendered.error !== "" && !expectsError) {
    record(RENDERING, { error: rendered.error, position: rendered.settingPosition });
  }
  const requests = rendered.hasOutput ? test.assertions.filter(({ type }) => type === "request") : [];
  const responses = requests.length === 0 ? [] : [...(await environment.send(rendered, requests))];
  const warnings = [...scenario.warnings];
  const blameCopy = createCopyCheck(name, test, environment);
  for (const [index, assertion] of test.assertions.entries()) {
    const check = toCheck(assertion);
    if (requests.includes(assertion)) {
      record(check, responses.shift(), "assertions", index);
    } else if (rendered.hasOutput || check.target === RENDERING_ERROR) {
      const failure = await evaluate(assertion, subject);
      const excuse = failure && check.target && (await blameCopy(assertion, subject));
      if (excuse) warnings.push(`assertion ${index + 1} on ${check.target} is not met, because ${excuse}`);
      record(check, excuse ? undefined : failure, "assertions", index);
    } else if (expectsError) {
      record(check, { error: "there is no output to check, because rendering failed" }, "assertions", index);
    }
  }
  if (rendered.error === "" && scenario.differsFromDeployed) {
    record(DEPLOYED, await checkDeployed(test, deployed ?? (await scenario.render("deployed")), checks));
  }
  return {
    events: rendered.outputs.get("events")?.text.split("\n").filter(Boolean) ?? [],
    ...(rendered.error !== "" && { renderError: rendered.error }),
    ...(warnings.length > 0 && { warnings }),
    ...(environment.keepOutput === true && {
      rendered: Object.fromEntries([...rendered.outputs].map(([target, { text }]) => [target, text])),
    }),
  };
}

export async function runTest(name: string, test: ValidationTest, environment: TestEnvironment): Promise<Outcome> {
  const assertions: AssertionResult[] = [];
  const record: Recorder = (check, failure, ...path) => {
    const field = fieldPath("spec", "validationTests", name, ...path);
    const { file, fileLine = 1 } = failure?.origin ?? {};
    // The mistake is in the template, not in the test that found it.
    const position =
      file === undefined
        ? failure && (failure.position ?? environment.locate?.(name, field))
        : { file, line: fileLine };
    assertions.push({
      ...check,
      passed: failure === undefined,
      field,
      ...(failure && { ...failure, position }),
    });
  };
  try {
    const skipped = findSkipReason(test, environment.haproxyVersion);
    if (skipped !== undefined) return { passed: false, skipped, assertions };
    const { events = [], ...details } = await runAssertions(name, test, environment, record);
    const passed = assertions.every((assertion) => assertion.passed);
    return { passed, assertions, ...details, ...(!passed && events.length > 0 && { events }) };
  } catch (error) {
    if (!(error instanceof DefinitionError)) throw error;
    record(SETUP, { error: error.message }, ...error.path);
    return { passed: false, assertions };
  }
}
