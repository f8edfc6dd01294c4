/** The inputs of one test, merged over the `_global` entry that all tests share, ready to render. */
import { parseStrictTimestamp } from "../../common/timestamps.ts";
import {
  dataplaneOf,
  GLOBAL_TEST,
  type HAProxyTemplateConfigSpec,
  type IsolatedTests,
  PODS_ALIAS,
  type ValidationTest,
} from "../../engine/config/index.ts";
import { type RenderContext, type RenderProgram, traceOrigins } from "../../engine/render/index.ts";
import { sameJson } from "../../engine/stores/index.ts";
import { type AdmissionMode, readAdmissionMode, warnOfAbsentSubjects, warnOfIgnoredMode } from "./admission-mode.ts";
import { buildCurrentConfig, type ExtraContext, mergeContext } from "./context.ts";
import { DefinitionError } from "./definition-error.ts";
import type { FixtureLoader } from "./fixtures.ts";
import { mockHttp } from "./http-mocks.ts";
import { Rendered } from "./targets.ts";

/** The clock of a test that sends requests and sets none. With the real clock, it could start to fail any day. */
const DEFAULT_NOW = "2026-01-01T00:00:00Z";

/** Shared by all tests of a suite. */
export interface Environment {
  readonly spec: HAProxyTemplateConfigSpec;
  readonly program: RenderProgram;
  readonly isolatedTests?: IsolatedTests;
  readonly loadFixtures: FixtureLoader;
  readonly capabilities: RenderContext["capabilities"];
  readonly signal: AbortSignal;
}

/** Undefined for the real clock. */
export function findFixedTime(
  { now, assertions = [] }: ValidationTest,
  inherited: string | undefined,
): string | undefined {
  return now ?? inherited ?? (assertions.some(({ type }) => type === "request") ? DEFAULT_NOW : undefined);
}

function readClock(test: ValidationTest, inherited: string | undefined): number | undefined {
  const text = findFixedTime(test, inherited);
  if (text === undefined) return undefined;
  const time = parseStrictTimestamp(text);
  if (time === undefined || time < 0) {
    throw new DefinitionError(`now must be a time since 1970 with its zone, such as ${DEFAULT_NOW}`, "now");
  }
  return time;
}

export class Scenario {
  readonly warnings: readonly string[];
  readonly #environment: Environment;
  readonly #layers: readonly Partial<ValidationTest>[];
  readonly #context: RenderContext;
  readonly #admission: AdmissionMode | undefined;
  readonly #isIsolated: boolean;
  readonly #testValues: ExtraContext;
  readonly #deployedValues: ExtraContext;

  /** Throws DefinitionError. */
  constructor(name: string, test: ValidationTest, environment: Environment) {
    const { spec, capabilities, isolatedTests } = environment;
    this.#isIsolated = isolatedTests?.names.includes(name) === true;
    const global: Partial<ValidationTest> = spec.validationTests?.[GLOBAL_TEST] ?? {};
    const { extraContext = {}, testExtraContext } = spec.templatingSettings ?? {};
    const layered = (base: ExtraContext): ExtraContext =>
      mergeContext(mergeContext(base, global.extraContext ?? {}), test.extraContext ?? {});
    this.#environment = environment;
    this.#layers = [global, test];
    this.#testValues = layered(
      testExtraContext ?? { ...extraContext, ...(this.#isIsolated && isolatedTests?.defaults) },
    );
    this.#deployedValues = layered(extraContext);
    const { snapshot, warnings } = environment.loadFixtures(this.#layers);
    const currentConfig = buildCurrentConfig(test) ?? buildCurrentConfig(global);
    this.#admission = readAdmissionMode(test.extraContext ?? {}, snapshot);
    this.warnings = [
      ...warnings,
      ...(this.#isIsolated ? [] : warnOfIgnoredMode(test.extraContext ?? {}, global.extraContext ?? {})),
      ...warnOfAbsentSubjects(this.#admission ?? {}, snapshot),
    ];
    this.#context = {
      snapshot,
      haproxyPods: snapshot.alias(PODS_ALIAS),
      capabilities,
      renderMode: "reconcile",
      now: readClock(test, this.#isIsolated ? undefined : global.now),
      deployed: {
        currentConfig,
        currentFiles: { ...global.currentFiles, ...test.currentFiles },
        currentSensitiveFiles: { ...global.currentSensitiveFiles, ...test.currentSensitiveFiles },
      },
    };
  }

  /** Whether the configuration's real `extraContext` has other values than the test's. */
  get differsFromDeployed(): boolean {
    return !sameJson(this.#testValues, this.#deployedValues);
  }

  /** Whether the test's render differs from the deployed one only because it is isolated from the configuration's settings. */
  get restoresDefaults(): boolean {
    const { testExtraContext } = this.#environment.spec.templatingSettings ?? {};
    return this.#isIsolated && testExtraContext === undefined && !this.#admission && this.differsFromDeployed;
  }

  /** Each call starts from a fresh render state. */
  async render(values: "test" | "deployed" = "test"): Promise<Rendered> {
    const { spec, program, signal } = this.#environment;
    const overrides = { extraContext: values === "test" ? this.#testValues : this.#deployedValues };
    // A URL without a mock is an error, unless the test's author could not know it: it may come from the real
    // `extraContext` or, in a bundled library's test, from the user's templates.
    const external = mockHttp(
      this.#layers.flatMap(({ httpResources = [] }) => httpResources),
      { strict: values === "test" && !this.#isIsolated },
    );
    // The deployed settings may deny a fixture by design, so that render is always a reconciliation.
    const context = { ...this.#context, ...(values === "test" && this.#admission), external };
    const service = program.createService(overrides);
    return new Rendered(
      { outcome: await service.render(context, signal), context, service, ...overrides },
      Object.keys(spec.k8sResources ?? {}),
      (files) => traceOrigins(files, program, context, { ...overrides, signal }),
    );
  }

  /** The render context as plain data, for `jsonpath` assertions. */
  describe(): unknown {
    const { spec } = this.#environment;
    const { snapshot, haproxyPods, deployed, capabilities, renderMode } = { ...this.#context, ...this.#admission };
    return {
      ...this.#testValues,
      ...deployed,
      capabilities,
      renderMode,
      extraContext: this.#testValues,
      dataplane: dataplaneOf(spec),
      templateSnippets: Object.keys(spec.templateSnippets ?? {}).sort(),
      controller: { haproxy_pods: haproxyPods?.list() },
      resources: Object.fromEntries(
        Object.keys(spec.watchedResources ?? {}).map((alias) => [alias, snapshot.alias(alias)?.list()]),
      ),
    };
  }
}
