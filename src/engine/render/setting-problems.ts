/**
 * Improves template errors: points errors about a setting to the user's value, and adds hints for functions that
 * the template libraries have replaced.
 */
import { isRecord } from "../../common/json.ts";
import { expandSettingPaths, type SettingsLocation } from "../../common/setting-paths.ts";
import { type JsonMap, settingAt } from "../config/index.ts";
import { sameJson } from "../stores/index.ts";
import type { TemplateProblem } from "../templating/index.ts";
import type { CompileOptions } from "./compile/spec.ts";

/** Names the replacement in a compile error on a line with a replaced function. */
export function withReplacementHint(problem: TemplateProblem, { spec }: CompileOptions): TemplateProblem {
  const settings = spec.templatingSettings?.extraContext as JsonMap | undefined;
  const functions = settings?.["replacedFunctions"];
  const advice = new Map<string, unknown>(Object.entries(isRecord(functions) ? functions : {}));
  const words = new Set(problem.sourceLine?.match(/\w+/g));
  const names = [...words].filter((word) => advice.has(word));
  if (names.length === 0) return problem;
  const hint = names.map((name) => `the libraries have no ${name}: ${String(advice.get(name))}`).join("; ");
  return { ...problem, hint, text: `${problem.text.replace(/\n {2}hint: .*$/, "")}\n  hint: ${hint}` };
}

/** Prints the settings that a template's `fail` names with their whole path. Quoted source lines stay as they are. */
export function withWholePaths(problem: TemplateProblem, settings: SettingsLocation): TemplateProblem {
  const message = expandSettingPaths(problem.message, settings);
  if (message === problem.message) return problem;
  return { ...problem, message, text: problem.text.replace(problem.message, () => message) };
}

/** Moves an error that starts with `extraContext.PATH` from the template that found it to the user's value. */
export function atSetting(problem: TemplateProblem, options: CompileOptions, settings: unknown): TemplateProblem {
  const path = /^extraContext\.([-\w]+(?:\.[-\w]+)*)/.exec(problem.message)?.[1];
  const origin = path === undefined ? undefined : options.locateSetting?.(path);
  if (path === undefined || origin === undefined) return problem;
  // A validation test may have overridden the value. The configured one is then not at fault.
  const configured = options.spec.templatingSettings?.extraContext as JsonMap | undefined;
  if (!sameJson(settingAt(settings as JsonMap, path), settingAt(configured, path))) return problem;
  const { code, template, message } = problem;
  const { object, field, file, line } = origin;
  const text = `${file}:${line}: ${message}\n  in ${object} ${field}`;
  return { code, template, line: 1, column: 1, message, origin, file: { file, line }, chain: [], text };
}
