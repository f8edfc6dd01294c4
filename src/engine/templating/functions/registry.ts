/** The registry of all template functions, for the checker and for emitted code. */
import { parseType, type FunctionType, type Type } from "../check/types.ts";
import { TemplateFault } from "../runtime/faults.ts";
import { FunctionValue } from "../runtime/host.ts";
import type { Runtime } from "../runtime/runtime.ts";
import { IN_PLACE_SUFFIX, type TemplateFunction } from "./define.ts";
import { archiveFunctions } from "./codecs/archives.ts";
import { certificateFunctions } from "./codecs/certificates.ts";
import { conditionFunctions } from "./conditions.ts";
import { encodingFunctions } from "./codecs/encoding.ts";
import { jsonPathFunctions } from "./jsonpath.ts";
import { listFunctions } from "./lists.ts";
import { mapFunctions } from "./maps.ts";
import { addressListFunctions } from "./codecs/address-lists.ts";
import { networkFunctions } from "./codecs/networks.ts";
import { nginxFunctions } from "./codecs/nginx.ts";
import { numberFunctions } from "./numbers.ts";
import { valueTypes } from "./objects.ts";
import { regexFunctions } from "./text/regex.ts";
import { stringFunctions } from "./text/strings.ts";
import { timeFunctions } from "./time/times.ts";
import { valueFunctions } from "./values.ts";
import { urlFunctions } from "./codecs/urls.ts";
import { expiryFunctions } from "./codecs/expiry.ts";
import { jwtFunctions } from "./codecs/jwt.ts";
import { revocationListFunctions } from "./codecs/revocation-lists.ts";
import { verificationKeyFunctions } from "./codecs/verification-keys.ts";

/** The groups of functions, in the order of the reference. */
export const families: readonly { readonly title: string; readonly functions: readonly TemplateFunction[] }[] = [
  { title: "Values", functions: valueFunctions },
  { title: "Strings", functions: stringFunctions },
  { title: "Regular expressions and versions", functions: regexFunctions },
  { title: "Lists", functions: listFunctions },
  { title: "Maps", functions: mapFunctions },
  { title: "Numbers", functions: numberFunctions },
  { title: "Encodings and random bytes", functions: [...encodingFunctions, ...nginxFunctions] },
  { title: "JSONPath", functions: jsonPathFunctions },
  { title: "Archives", functions: archiveFunctions },
  { title: "Dates and times", functions: timeFunctions },
  { title: "Networks", functions: [...networkFunctions, ...addressListFunctions, ...urlFunctions] },
  {
    title: "Certificates and keys",
    functions: [
      ...certificateFunctions,
      ...expiryFunctions,
      ...jwtFunctions,
      ...revocationListFunctions,
      ...verificationKeyFunctions,
    ],
  },
  { title: "Conditions", functions: conditionFunctions },
];

const functions = new Map<string, { fn: TemplateFunction; type: FunctionType }>();
const table: Record<string, unknown> = Object.create(null) as Record<string, unknown>;
for (const { functions: family } of families) {
  for (const fn of family) {
    const type = parseType(fn.signature, (name) => Object.hasOwn(valueTypes, name));
    if (type.kind !== "func") throw new TypeError(`${fn.name}: signature "${fn.signature}" is not a function's`);
    if (functions.has(fn.name)) throw new TypeError(`function ${fn.name} is defined twice`);
    functions.set(fn.name, { fn, type });
    table[fn.name] = fn.run;
    if (fn.runInPlace !== undefined) table[fn.name + IN_PLACE_SUFFIX] = fn.runInPlace;
  }
}
Object.freeze(table);

export const natives = {
  functions: functions as ReadonlyMap<string, { readonly fn: TemplateFunction; readonly type: FunctionType }>,
  /** Implementations by name, for emitted code. The object is frozen and has no prototype. */
  table,
  /** Wraps a function as a value, as in `map(items, toLower)`. Arguments are then checked at run time. */
  value(name: string): (runtime: Runtime) => FunctionValue {
    const { fn, type } = functions.get(name)!;
    return (runtime) =>
      new FunctionValue((...args) => {
        const fixed = type.variadic ? type.params.length - 1 : type.params.length;
        if (args.length < fixed || (!type.variadic && args.length > fixed)) {
          throw new TemplateFault(`${name} takes ${fixed} arguments, not ${args.length}`);
        }
        const typeAt = (i: number): Type => type.params[Math.min(i, type.params.length - 1)]!;
        const checked = args.map((arg, i) => runtime.checkType(runtime.inspect(arg), typeAt(i)));
        return (fn.run as (runtime: Runtime, ...args: unknown[]) => unknown)(runtime, ...checked);
      }, false);
  },
};
