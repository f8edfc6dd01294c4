/** The subset of Kubernetes' CEL library that the installed CRDs use. */
import { type Environment, Optional } from "@marcbachmann/cel-js";
import { isIPv4, isIPv6 } from "node:net";
import { RE2JS } from "re2js";
import { validateLabel, validateLabelValue, validateQualifiedName, validateSubdomain } from "../names.ts";

const isCidr = (text: string): boolean => {
  const [address = "", bits = ""] = text.split("/");
  return /^\d+$/.test(bits) && ((isIPv4(address) && Number(bits) <= 32) || (isIPv6(address) && Number(bits) <= 128));
};

/** The type of the constant `format`, which stands for the namespace of Kubernetes' format library. */
class Formats {
  readonly validators = {
    dns1123Label: validateLabel,
    dns1123Subdomain: validateSubdomain,
    labelValue: validateLabelValue,
    qualifiedName: validateQualifiedName,
  };
}

class NamedFormat {
  readonly validate: (text: string) => string | undefined;

  constructor(validate: (text: string) => string | undefined) {
    this.validate = validate;
  }
}

function registerFormats(environment: Environment): void {
  const formats = new Formats();
  environment.registerType("Formats", Formats).registerType("NamedFormat", NamedFormat);
  environment.registerConstant("format", "Formats", formats);
  for (const [name, validate] of Object.entries(formats.validators)) {
    environment.registerFunction(`Formats.${name}(): NamedFormat`, () => new NamedFormat(validate));
  }
  environment.registerFunction("NamedFormat.validate(string): dyn", (format: NamedFormat, text: string) => {
    const problem = format.validate(text);
    return problem === undefined ? Optional.none() : Optional.of([problem]);
  });
}

export function registerKubernetesFunctions(environment: Environment): Environment {
  environment.registerFunction("isURL(string): bool", (text: string) => URL.canParse(text));
  environment.registerFunction("isIP(string): bool", (text: string) => isIPv4(text) || isIPv6(text));
  environment.registerFunction("isCIDR(string): bool", isCidr);
  environment.registerFunction("string.find(string): string", (text: string, pattern: string) => {
    const matcher = RE2JS.compile(pattern).matcher(text);
    return matcher.find() ? (matcher.group() ?? "") : "";
  });
  environment.registerFunction("list.isSorted(): bool", (list: unknown[]) =>
    list.every((item, i) => i === 0 || (list[i - 1] as string) <= (item as string)),
  );
  registerFormats(environment);
  return environment;
}
