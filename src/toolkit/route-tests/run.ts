/** Runs test files against the model of the cluster around an application's manifests. */
import { ConfigError } from "../../common/errors.ts";
import type { LocatedHaproxy } from "../../adapters/haproxy/index.ts";
import { compile } from "../input/compile.ts";
import { inNamespace, type Loaded } from "../input/loading.ts";
import { type ClusterModel, describeModel, modelCluster } from "../input/model/cluster-model.ts";
import type { RenderPlan } from "../../engine/plan/index.ts";
import type { RenderProgram } from "../../engine/render/index.ts";
import {
  describeAssertion,
  type Failure,
  mockSources,
  type RequestSubject,
  startStopwatch,
  type SuiteResult,
  type TestResult,
} from "../../adapters/validation/index.ts";
import { renderForRequests } from "../deployment/index.ts";
import { declaredHosts, listWarnings, nameOf, namesHost, needsCluster } from "../../diagnosis/explain/index.ts";
import { evaluateRequests, toProbe } from "../../diagnosis/requests/api.ts";
import { hasFlag, RouteTable } from "../../diagnosis/route-table/index.ts";
import type { RouteTest, TestFile } from "./test-file.ts";
import { type KubeObject } from "../../engine/stores/index.ts";

interface Options {
  readonly loaded: Loaded;
  readonly haproxy: LocatedHaproxy;
  /** For the files that set no time. */
  readonly now: number;
  readonly signal: AbortSignal;
  /** Called before each file's render, and after each test. */
  readonly onRender?: () => void;
  readonly onTest?: () => void;
  /** Receives what was assumed or left out, once for each file. */
  readonly note: (text: string) => void;
  /** Receives the problems of the manifests, once for each file. */
  readonly warn: (text: string) => void;
}

function listProblems({ outcome }: RequestSubject, { loaded, warnings, undecided }: ClusterModel): string[] {
  const names = new Set(loaded.resources.map(({ object }) => nameOf(inNamespace(object, loaded.namespace))));
  const ofInput = warnings.map(({ text }) => text);
  const untested = undecided.map(({ object }) => `${nameOf(object)} was not tested`);
  const reported = listWarnings(outcome, names).filter((warning) => !needsCluster(warning));
  const ofObjects = reported.map(({ object, reason, message }) => `${object}: ${reason}: ${message}`);
  return [...ofInput, ...untested, ...ofObjects];
}

function hasRoutes(plan: RenderPlan, { stores }: ClusterModel): boolean {
  const { data, entries } = RouteTable.of(plan);
  if (!data.hasRouteModel) {
    // Only custom templates know what their routes are, so any watched object counts.
    const snapshot = stores.snapshot();
    const hasObjects = (alias: string): boolean => snapshot.alias(alias)!.list().length > 0;
    return [...snapshot.aliases()].some(hasObjects);
  }
  if (entries.some((route) => !hasFlag(route, "implicit"))) return true;
  return [...plan.backends.values()].some(({ origin }) => origin?.startsWith("Service "));
}

/** Fails a test whose host a cluster may serve with an object that the model had to leave out. */
function findDoubt({ assertion }: RouteTest, { undecided }: ClusterModel): Failure | undefined {
  const { headers } = toProbe(assertion.request!);
  const host = String(headers["host"]).replace(/:\d+$/, "").toLowerCase();
  const mayServeHost = (object: KubeObject): boolean => namesHost(object, host) || declaredHosts(object).length === 0;
  const found = undecided.find(({ object }) => object.kind !== "Gateway" && mayServeHost(object));
  return found && { error: `not evaluated: ${nameOf(found.object)} may serve this host, but ${found.reason}` };
}

function toResult(
  { name, assertion, field, position }: RouteTest,
  failure: Failure | undefined,
  duration = 0,
): TestResult {
  const passed = failure === undefined;
  const check = { type: "request", description: describeAssertion(assertion), passed, field, ...failure, position };
  return { testName: name, passed, duration, assertions: [check] };
}

async function runFile(file: TestFile, program: RenderProgram, options: Options): Promise<TestResult[]> {
  const { haproxy, signal, note, warn } = options;
  const { tests, now = options.now } = file;
  const model = await modelCluster(options.loaded, { standIns: true, now });
  const { loaded, stores } = model;
  for (const text of describeModel(model)) note(text);
  const external = mockSources(loaded.merged, file.httpResources, note);
  const service = program.createService();
  options.onRender?.();
  const subject = await renderForRequests({ loaded, stores, haproxy, now, external, service }, signal);
  for (const text of listProblems(subject, model)) warn(text);
  const assertions = tests.map(({ assertion }) => assertion);
  const durations: number[] = [];
  let elapsed = startStopwatch();
  const failures = await evaluateRequests(subject, assertions, (index) => {
    durations[index] = elapsed();
    options.onTest?.();
    elapsed = startStopwatch();
  });
  // The plan does not list a backend that a snippet writes as text.
  const hasReachedPod = assertions.some(({ expect }, index) => expect?.backend !== undefined && !failures[index]);
  if (!hasReachedPod && !hasRoutes(subject.outcome.result!.plan, model)) {
    throw new ConfigError(
      "no route was loaded",
      [],
      "Check that the files of -f have an Ingress or a route, and that its class or Gateway is served.",
    );
  }
  return tests.map((test, index) => toResult(test, findDoubt(test, model) ?? failures[index], durations[index]));
}

/** The results are in the order of the files. Throws InputError and ConfigError. */
export async function runTestFiles(
  files: readonly TestFile[],
  options: Options,
): Promise<Omit<SuiteResult, "haproxyChecks">> {
  const elapsed = startStopwatch();
  const program = await compile(options.loaded);
  for (const { text } of program.warnings) options.warn(text);
  const tests: TestResult[] = [];
  for (const file of files) tests.push(...(await runFile(file, program, options)));
  const passedTests = tests.filter(({ passed }) => passed).length;
  const failedTests = tests.length - passedTests;
  return { totalTests: tests.length, passedTests, failedTests, skippedTests: 0, duration: elapsed(), tests };
}
