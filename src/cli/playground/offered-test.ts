/** Writes the validation test that repeats a request. Trial runs of the test find the fixtures that it needs. */
import { hash } from "node:crypto";
import { type RequestSubject, runSuite, type SuiteOptions } from "../../adapters/validation/index.ts";
import { CONFIG_KIND, type TestAssertion, type ValidationTest } from "../../engine/config/index.ts";
import { formatYaml } from "../../engine/manifest/index.ts";
import { type KubeObject, originalOf } from "../../engine/stores/index.ts";
import type { ClusterModel } from "../../toolkit/input/model/cluster-model.ts";
import { SecretStandIns } from "../../toolkit/input/model/secret-stand-ins.ts";
import { describeObject, listCertificates } from "../../toolkit/input/model/references.ts";
import type { SourceFile, TestOffer } from "./protocol.ts";
import { findPlace, indent, TESTS_KEY } from "./test-placement.ts";

export type FormSubject = RequestSubject &
  Pick<ClusterModel, "loaded" | "assumed"> & { readonly suite: SuiteOptions; readonly files: readonly SourceFile[] };
type Fixture = readonly [alias: string, object: KubeObject];

/** Bisects `candidates` to the ones that `passes` needs besides `kept`. It must pass with all of both. */
async function minimize<T>(kept: T[], candidates: T[], passes: (items: T[]) => Promise<boolean>): Promise<T[]> {
  if (candidates.length === 0 || (await passes(kept))) return [];
  if (candidates.length === 1) return candidates;
  const firstHalf = candidates.slice(0, candidates.length >> 1);
  const ofSecond = await minimize([...kept, ...firstHalf], candidates.slice(firstHalf.length), passes);
  return [...(await minimize([...kept, ...ofSecond], firstHalf, passes)), ...ofSecond];
}

/** Annotations are dropped too, because kubectl copies the data into one. */
async function replaceSecret([alias, object]: Fixture, standIns: SecretStandIns): Promise<Fixture> {
  if (object.kind !== "Secret") return [alias, object];
  const { annotations: _, ...metadata } = object.metadata;
  const entries = new Map(Object.keys(object["data"] ?? {}).map((name) => [name, undefined]));
  const source = { object, metadata, entries, type: object["type"] as string, isImmutable: false, origin: "" };
  return [alias, await standIns.create(source, true)];
}

/** Indents the test like the configuration's file, and adds the key `validationTests` if that has none yet. */
function formatTest(test: ValidationTest, { loaded, files }: FormSubject): string {
  const name = `request-${hash("sha256", JSON.stringify(test)).slice(0, 6)}`;
  const position = loaded.members.find(({ object }) => object.kind === CONFIG_KIND)!.position;
  const lines = files.find((file) => file.name === position.file)?.text.split("\n") ?? [];
  const { missingKeys = `  ${TESTS_KEY}:\n`, indentation = 4 } = findPlace(lines, position.line - 1) ?? {};
  return missingKeys + indent(formatYaml({ [name]: test }), indentation);
}

export async function offerTest(subject: FormSubject, assertion: TestAssertion): Promise<TestOffer> {
  const { context, suite, loaded } = subject;
  const now = new Date(subject.now);
  const mocks = Object.values(loaded.config.spec.validationTests ?? {}).flatMap((test) => test.httpResources ?? []);
  const httpResources = mocks.filter(({ content }) => content).reverse();
  const toTest = (needed: readonly Fixture[], assertions = [assertion]): ValidationTest => {
    const fixtures: Record<string, KubeObject[]> = {};
    for (const [alias, object] of needed) (fixtures[alias] ??= []).push(object);
    return { now: now.toISOString(), ...(httpResources.length > 0 && { httpResources }), fixtures, assertions };
  };
  const findFailure = async (fixtures: readonly Fixture[]): Promise<string | undefined> => {
    const spec = { ...suite.spec, validationTests: { ...suite.spec.validationTests, trial: toTest(fixtures) } };
    // Masking spares each failed trial its trace.
    const { tests } = await runSuite({ ...suite, spec, names: ["trial"], masksInput: true });
    return tests[0]!.assertions.find(({ passed }) => !passed)?.error;
  };
  const listObjects = (alias: string): readonly KubeObject[] => context.snapshot.alias(alias)!.list().map(originalOf);
  const stored = context.snapshot.aliases().flatMap((name) => listObjects(name).map((each): Fixture => [name, each]));
  // A test has no quarantine, so such an object would fail it.
  const quarantined = new Set(subject.outcome.isolated.map(({ object }) => object && describeObject(object)));
  const all = stored.filter(([, object]) => !quarantined.has(describeObject(object)));
  const failure = await findFailure(all);
  if (failure !== undefined) return { advice: `A validation test cannot repeat this request: ${failure}` };

  const needed = await minimize([], all, async (fixtures) => (await findFailure(fixtures)) === undefined);
  const objects = needed.map(([, object]) => object);
  const standIns = new SecretStandIns(objects, listCertificates(objects), subject.extraContext, now);
  const fixtures = await Promise.all(needed.map((fixture) => replaceSecret(fixture, standIns)));
  if ((await findFailure(fixtures)) === undefined) {
    return { advice: "As a validation test, to paste into spec:", test: formatTest(toTest(fixtures), subject) };
  }
  // The result depends on a Secret's data, so a header may hold that data too.
  const headers = Object.fromEntries(Object.keys(assertion.request!.headers ?? {}).map((name) => [name, "REPLACE"]));
  const secrets = objects.filter(({ kind }) => kind === "Secret").map(describeObject);
  const test = formatTest(toTest(fixtures, [{ ...assertion, request: { ...assertion.request!, headers } }]), subject);
  return { advice: `This test passes once its headers and ${secrets.join(" and ")} have matching test data:`, test };
}
