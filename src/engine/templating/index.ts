/**
 * The template engine: the language of docs/reference/template-language.md, compiled to suspendable JavaScript that
 * runs in a VM context without globals.
 *
 *     const set = createEngine({ sources, entries, incremental, globals, hostTypes });
 *     if (set.problems.length > 0) …                       // every problem of everything the entry points reach
 *     const run = set.start("haproxy.cfg", { globals, sink, due: clock.due });
 *     runSync(run);                                        // or call run.next() once per time slice
 *
 * The host is the program that uses this engine; `hostObject` creates the objects that it passes to templates. Methods
 * declared `suspends` are generator functions and call template functions with `yield* callFunction(fn, args)`. Hosts
 * report template mistakes with `TemplateFault`; a run throws `TemplateError`.
 */
export { createEngine, createEngineInSlices, type EngineOptions } from "./engine.ts";
export { CompileCache } from "./cache/compile-cache.ts";
export { openCompileCache } from "./cache/locations.ts";
export { isWatchdogTimeout, watched } from "./runtime/watchdog.ts";
export { runSync } from "./driver.ts";
export { callFunction, hostObject, HostObject, type HostMethod } from "./runtime/host.ts";
export { Provenance, withoutMarks, type ExplainedLine, type LineOrigin } from "./provenance.ts";
export { Profile, type ProfileRow } from "./profile.ts";
export { Interruption } from "./runtime/runtime.ts";
export { LimitFault, TemplateFault } from "./runtime/faults.ts";
export { plainJson } from "./functions/values.ts";
export { jsonPathSegments, setAtPath } from "./functions/jsonpath.ts";
export { durationOf } from "./runtime/durations.ts";
export { bytesOfText, textOfBytes } from "./runtime/bytes.ts";
export { textOf } from "./runtime/text.ts";
export { KEYWORDS } from "./syntax/tokens.ts";
export { globMatcher, hasReversedRange } from "./runtime/glob.ts";
export { typeName } from "./check/types.ts";
export { families } from "./functions/registry.ts";
export type { FunctionPageFamily } from "./functions/reference.ts";
export {
  AddressList,
  hasCutPrefix,
  LINES_PER_TURN,
  readAddressList,
  splitLines,
} from "./functions/codecs/address-lists.ts";
export { readSchemas, type ObjectType, type Schemas } from "./schema/index.ts";
export type { GlobalDeclaration } from "./check/declarations.ts";
export type { HostTypeDeclaration } from "./runtime/host-types.ts";
export type { CompiledSet, Suspension, TemplateProblem, TemplateSource } from "./types.ts";
export { parseTemplate } from "./syntax/parser.ts";
export type { Expression, Statement } from "./syntax/tree.ts";
export { type SyntaxNode, visitNodes } from "./syntax/names.ts";
