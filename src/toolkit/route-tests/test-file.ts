/** Reads the files of `haptic test`. Their fields are checked with the CRD's schema of a validation test. */
import type { ValidateFunction } from "ajv";
import { UsageError } from "../../common/errors.ts";
import { isRecord } from "../../common/json.ts";
import { parseStrictTimestamp } from "../../common/timestamps.ts";
import {
  LIBRARY_KIND,
  type SourcePosition,
  type TestAssertion,
  type TestHttpResource,
} from "../../engine/config/index.ts";
import { describeError, describeUnknown, type Finding } from "../input/config-schema.ts";
import { specSchemas, validateLibrarySpec } from "../input/crd-validator.generated.ts";
import { InputError } from "../../common/input-error.ts";
import { ofFile, type ReportedProblem } from "../input/problems.ts";
import { type Document, type FileProblem, readDocuments } from "../../engine/manifest/index.ts";
import { prune, type StructuralSchema } from "../../engine/schema/index.ts";
import { describeAssertion } from "../../adapters/validation/index.ts";
import { checkAssertion, describeError as describeUsage } from "../../diagnosis/requests/api.ts";

export interface RouteTest {
  readonly name: string;
  readonly assertion: TestAssertion;
  readonly field: string;
  readonly position: SourcePosition;
}

/** One YAML document. Its requests go in order to one HAProxy. */
export interface TestFile {
  /** Milliseconds since 1970. */
  readonly now: number | undefined;
  readonly httpResources: readonly TestHttpResource[];
  readonly tests: readonly RouteTest[];
}

interface Content {
  readonly now?: string;
  readonly httpResources?: readonly TestHttpResource[];
  readonly tests: readonly (Omit<TestAssertion, "type"> & { readonly name?: string })[];
}

type Mistake = Omit<Finding, "kind">;

/** Also takes what `date` prints: a space before the time, and an offset without a colon. */
const parseTime = (text: string): number | undefined =>
  parseStrictTimestamp(text.replace(" ", "T").replace(/([+-]\d\d)(\d\d)$/, "$1:$2"));

function buildSchema(): StructuralSchema {
  const pick = ({ properties }: StructuralSchema, ...names: string[]): Record<string, StructuralSchema> =>
    Object.fromEntries(names.map((name) => [name, properties![name] ?? {}]));
  const library = specSchemas[LIBRARY_KIND] as StructuralSchema;
  const test = library.properties!["validationTests"]!.additionalProperties as StructuralSchema;
  const assertion = test.properties!["assertions"]!.items!;
  const items = { properties: pick(assertion, "name", "description", "type", "request", "verdicts", "expect") };
  return { properties: { tests: { items }, ...pick(test, "now", "httpResources") } };
}

/** Validates a part of a validation test. `prefix` replaces the path of that part in the results. */
function checkTypes(test: object, prefix: string): Mistake[] {
  const validate = validateLibrarySpec as unknown as ValidateFunction;
  if (validate({ revision: "1", validationTests: { test } })) return [];
  return validate.errors!.map(describeError).map(({ field, message }) => ({
    field: field.replace(/^spec\.validationTests\.test\.(assertions\[0\])?/, prefix),
    message,
    ...(message === "must be a string" && { hint: "put the value in quotes" }),
  }));
}

function checkTest(test: unknown, index: number): Mistake[] {
  const field = `tests[${index}]`;
  if (!isRecord(test)) return [{ field, message: "must be a map with request and expect" }];
  const { name = "", type = "request", ...others } = test;
  if (typeof name !== "string") {
    return [{ field: `${field}.name`, message: "must be a string", hint: "put the value in quotes" }];
  }
  if (type !== "request") {
    return [{ field: `${field}.type`, message: "must be request", hint: "`haptic validate` runs other assertions" }];
  }
  const assertion: TestAssertion = { type, ...others };
  const mistakes = checkTypes({ assertions: [assertion] }, field);
  try {
    if (mistakes.length === 0) checkAssertion(assertion);
    return mistakes;
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    return [{ field, message: describeUsage(error) }];
  }
}

function checkContent(value: unknown): Mistake[] {
  const hint = "write `tests:`, and below it a list of entries with request and expect";
  if (!isRecord(value)) return [{ field: "", message: "this is not a test file", hint }];
  if ("kind" in value) {
    return [{ field: "", message: "this is a Kubernetes object, not a test file", hint: "pass manifests with -f" }];
  }
  const schema = buildSchema();
  const unknown: string[] = [];
  prune(value, schema, "", unknown, false);
  // A field that starts with an underscore holds YAML anchors.
  const misspelled = unknown.filter((field) => !field.startsWith("_"));
  if (misspelled.length > 0) return misspelled.map((field) => describeUnknown(field, value, schema));
  const { tests, now, httpResources } = value;
  if (!Array.isArray(tests) || tests.length === 0) {
    return [{ field: "tests", message: "must list at least one test", hint }];
  }
  const isTime = now === undefined || (typeof now === "string" && (parseTime(now) ?? -1) >= 0);
  return [
    ...(isTime ? [] : [{ field: "now", message: "must be a time with its zone, such as 2030-01-31T22:00:00Z" }]),
    ...checkTypes({ assertions: [], httpResources }, ""),
    ...tests.flatMap(checkTest),
  ];
}

function toTestFile({ value, file, locate }: Document): TestFile {
  const { now, httpResources = [], tests } = value as Content;
  return {
    now: now === undefined ? undefined : parseTime(now),
    httpResources,
    tests: tests.map(({ name, ...fields }, index) => {
      const assertion: TestAssertion = { ...fields, type: "request" };
      const field = `tests[${index}]`;
      return {
        name: name || describeAssertion(assertion),
        assertion,
        field,
        position: { file, line: locate(field).line },
      };
    }),
  };
}

const toProblem = ({ file, line, message, hint }: FileProblem): ReportedProblem =>
  ofFile(file, hint === undefined ? message : `${message}; ${hint}`, line);

function readPath(path: string, recursive: boolean): TestFile[] {
  const { documents, problems } = readDocuments([path], { recursive });
  const mistakes = documents.flatMap(({ value, file, locate }) =>
    checkContent(value).map(({ field, message, hint }) => ({
      file,
      line: locate(field).line,
      message: field === "" ? message : `${field}: ${message}`,
      hint,
    })),
  );
  if (problems.length + mistakes.length > 0) throw new InputError([...problems, ...mistakes].map(toProblem));
  if (documents.length === 0) throw new InputError([ofFile(path, "has no tests; add a list under `tests:`")]);
  return documents.map(toTestFile);
}

/** Reads files, directories and `-`. Throws InputError, also for a path without tests. */
export function readTestFiles(paths: readonly string[], recursive: boolean): TestFile[] {
  return paths.flatMap((path) => readPath(path, recursive));
}
