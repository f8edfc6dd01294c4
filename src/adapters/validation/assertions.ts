/** Evaluates one assertion against a render. */
import { MAIN_TEMPLATE, type TestAssertion } from "../../engine/config/index.ts";
import { JsonPathError } from "../../common/errors.ts";
import { canonicalJson } from "../../engine/plan/index.ts";
import { describeErrorOrigin, findErrorOrigins } from "../../engine/render/index.ts";
import { allValues, parseJsonPath } from "../../engine/stores/index.ts";
import type { CheckPool } from "./check-pool.ts";
import { DefinitionError } from "./definition-error.ts";
import { excerptAround } from "./excerpts.ts";
import type { Rendered } from "./targets.ts";
import { textAssertions } from "./text-assertions.ts";
import type { Failure } from "./types.ts";

export interface Subject {
  readonly rendered: Rendered;
  readonly checks: CheckPool;
  /** Renders the same inputs from a fresh state. */
  renderAgain(): Promise<Rendered>;
  /** The render context as plain data. */
  context(): unknown;
}

export async function checkWithHaproxy(rendered: Rendered, checks: CheckPool): Promise<Failure | undefined> {
  const { accepted, message } = await checks.check(rendered.files);
  if (accepted) return undefined;
  const line = /haproxy\.cfg:(\d+)/.exec(message)?.[1];
  const origins = findErrorOrigins(message, await rendered.trace());
  return {
    error: [message, ...origins.map(describeErrorOrigin)].join("\n"),
    excerpt: line && excerptAround(rendered.get(MAIN_TEMPLATE), Number(line)),
    origin: origins[0]?.origin,
  };
}

function compareRenders(first: Rendered, second: Rendered): Failure | undefined {
  for (const target of new Set([...first.outputs.keys(), ...second.outputs.keys()])) {
    const before = first.outputs.get(target);
    const after = second.outputs.get(target);
    if (before === undefined || after === undefined) return { error: `only one of two renders produced ${target}` };
    const failure = textAssertions.equals(after, { expected: before.text });
    if (failure !== undefined) return { ...failure, error: `second render of ${target}: ${failure.error}` };
  }
  return undefined;
}

function checkJsonPath(context: unknown, { jsonpath = "", expected }: TestAssertion): Failure | undefined {
  if (jsonpath === "") throw new DefinitionError("jsonpath is required");
  const values = allValues(parseJsonPath(jsonpath.replace(/^\{(.*)\}$/, "$1").replace(/^\$?\.?/, "")), context);
  if (values.length === 0) return { error: `${jsonpath} selects nothing` };
  const actual = values.map((value) => (typeof value === "string" ? value : canonicalJson(value))).join(" ");
  if (expected === undefined || actual === expected) return undefined;
  return { error: `${jsonpath}: expected ${JSON.stringify(expected)}, got ${JSON.stringify(actual)}` };
}

/** The target that an assertion reads; undefined for types that take none. */
export function targetOf({ type, target = "" }: TestAssertion): string | undefined {
  return Object.hasOwn(textAssertions, type) ? target || MAIN_TEMPLATE : undefined;
}

/** Undefined when the assertion passes. */
export async function evaluate(assertion: TestAssertion, subject: Subject): Promise<Failure | undefined> {
  const { rendered } = subject;
  if ((assertion.request ?? assertion.expect ?? assertion.verdicts) !== undefined) {
    return { error: "request, verdicts and expect need type: request" };
  }
  try {
    if (assertion.type === "not_exists") {
      if (!assertion.target) throw new DefinitionError("target is required");
      return rendered.find(assertion.target) && { error: `${assertion.target} was rendered` };
    }
    const output = rendered.get(assertion.target || MAIN_TEMPLATE);
    if (assertion.type === "haproxy_valid") return await checkWithHaproxy(rendered, subject.checks);
    if (assertion.type === "deterministic") return compareRenders(rendered, await subject.renderAgain());
    if (assertion.type === "jsonpath") return checkJsonPath(subject.context(), assertion);
    if (assertion.type === "request" || targetOf(assertion) === undefined) {
      return { error: `unknown assertion type "${assertion.type}"` };
    }
    return textAssertions[assertion.type](output, assertion);
  } catch (error) {
    if (error instanceof DefinitionError || error instanceof JsonPathError) return { error: error.message };
    throw error;
  }
}
