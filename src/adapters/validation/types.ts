/** Results of validation tests. `haptic validate -o json` prints them as they are. */
import type { SourcePosition, TestAssertion } from "../../engine/config/index.ts";
import type { RenderContext, RenderOutcome, RenderService } from "../../engine/render/index.ts";
import type { LineOrigin } from "../../engine/templating/index.ts";

export interface Failure {
  readonly error: string;
  /** The value that caused the failure, if it is a setting. */
  readonly position?: SourcePosition | undefined;
  /** A request's trace, or numbered lines of the output near the failure. Never from a file that may hold a private key. */
  readonly excerpt?: string | undefined;
  /** The template line that wrote the first line that HAProxy rejected. */
  readonly origin?: LineOrigin | undefined;
}

/** A successful render, to send requests through. */
export interface RequestSubject {
  readonly outcome: RenderOutcome;
  readonly context: RenderContext;
  /** The service that rendered `outcome`. */
  readonly service: RenderService;
  /** The keys of `watchedResources`. */
  readonly aliases: readonly string[];
  readonly extraContext: Readonly<Record<string, unknown>>;
  /** Milliseconds since 1970. */
  readonly now: number;
  /** The path of the HAProxy binary. */
  readonly haproxy: string;
  readonly masksInput: boolean;
  readonly signal: AbortSignal;
}

/** Returns the failure of each `request` assertion, or undefined if it passed. src/diagnosis/requests implements it. */
export type EvaluateRequests = (
  subject: RequestSubject,
  assertions: readonly TestAssertion[],
) => Promise<readonly (Failure | undefined)[]>;

export interface AssertionResult extends Partial<Failure> {
  /** An assertion type, or one of the implicit checks `setup`, `rendering` and `deployed_context`. */
  readonly type: string;
  readonly description: string;
  readonly passed: boolean;
  readonly target?: string | undefined;
  /** For example `spec.validationTests.tls.assertions[2]`. */
  readonly field: string;
  readonly position?: SourcePosition | undefined;
}

export interface TestResult {
  readonly testName: string;
  readonly description?: string | undefined;
  /** False for a skipped test. */
  readonly passed: boolean;
  /** Why the test did not run. */
  readonly skipped?: string;
  /** Seconds. */
  readonly duration: number;
  readonly assertions: readonly AssertionResult[];
  readonly renderError?: string | undefined;
  readonly warnings?: readonly string[];
  /** The Warning Events of a failed test's render, which often explain missing output. */
  readonly events?: readonly string[];
  /** Content by target, with `keepOutput`. */
  readonly rendered?: Readonly<Record<string, string>>;
}

export interface SuiteResult {
  readonly totalTests: number;
  readonly passedTests: number;
  readonly failedTests: number;
  readonly skippedTests: number;
  /** Runs of `haproxy -c`. Identical outputs share one. */
  readonly haproxyChecks: number;
  /** Seconds. */
  readonly duration: number;
  /** In name order. */
  readonly tests: readonly TestResult[];
}
