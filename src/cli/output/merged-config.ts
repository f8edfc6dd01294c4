import { isRecord } from "../../common/json.ts";
import {
  ANY_URL,
  type Assembled,
  GLOBAL_TEST,
  type HAProxyTemplateConfig,
  type ValidationTest,
} from "../../engine/config/index.ts";
import { sameJson } from "../../engine/stores/index.ts";
import { mergeContext } from "../../adapters/validation/index.ts";

/**
 * Some library tests run in isolation: with the library's default settings instead of the user's, and with a mock for
 * every URL. Adds both to those tests explicitly, so that they behave the same in the merged configuration.
 */
function inlineIsolatedTests({ spec, isolatedTests: { names, defaults } }: Assembled): Record<string, ValidationTest> {
  const { extraContext = {}, testExtraContext } = spec.templatingSettings ?? {};
  const overridden = Object.keys(defaults).filter(
    (key) => testExtraContext === undefined && !sameJson(defaults[key], extraContext[key]),
  );
  const global = spec.validationTests?.[GLOBAL_TEST];
  const inline = (test: ValidationTest): ValidationTest => {
    const values = mergeContext(mergeContext(defaults, global?.extraContext ?? {}), test.extraContext ?? {});
    const restored = overridden.map((key) => {
      const value = values[key];
      return [key, isRecord(value) ? { ...value, __replace__: true } : value] as const;
    });
    const mocksAnyUrl = global?.httpResources?.some(({ url }) => url === ANY_URL) === true;
    return {
      ...test,
      extraContext: { ...test.extraContext, ...Object.fromEntries(restored) },
      httpResources: [...(mocksAnyUrl ? [] : [{ url: ANY_URL, content: "" }]), ...(test.httpResources ?? [])],
    };
  };
  return Object.fromEntries(
    Object.entries(spec.validationTests ?? {}).map(([name, test]) => [
      name,
      names.includes(name) ? inline(test) : test,
    ]),
  );
}

/** A self-contained configuration: its libraries are inlined, and status and server-set metadata are left out. */
export function toMergedConfig(
  { apiVersion, kind, metadata: { name, namespace } }: HAProxyTemplateConfig,
  merged: Assembled,
): unknown {
  const tests = merged.isolatedTests.names.length > 0 && { validationTests: inlineIsolatedTests(merged) };
  return { apiVersion, kind, metadata: { name, namespace }, spec: { ...merged.spec, ...tests } };
}
