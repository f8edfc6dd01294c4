/** Traefik's static configuration. Its flags, its variables and its file are three spellings of the same options. */
import { isRecord } from "../../../../common/json.ts";

/** A dotted name, as in a flag, and its value. Commas separate the items of a list. */
export type Option = readonly [name: string, value: string];

export const splitList = (value: string): string[] => value.split(/[,\s]+/).filter((item) => item !== "");

export const isTrue = (value: string): boolean => /^(true|t|1)$/i.test(value);

/** Flattens a part of a configuration file. An empty section turns its feature on. */
export function optionsOfTree(value: unknown, name = ""): Option[] {
  if (value === undefined || value === null || value === "") return [];
  if (Array.isArray(value)) {
    if (value.some(isRecord)) return value.flatMap((item, i) => optionsOfTree(item, `${name}[${i}]`));
    return optionsOfTree(value.join(","), name);
  }
  if (!isRecord(value)) return [[name, typeof value === "string" ? value : JSON.stringify(value)]];
  const children = Object.entries(value).flatMap(([key, child]) => optionsOfTree(child, name ? `${name}.${key}` : key));
  return children.length === 0 && name !== "" ? [[name, "true"]] : children;
}

export function optionsOfFlags(words: readonly string[]): Option[] {
  return words.flatMap((word, i): Option[] => {
    const [, name, value] = /^--?([^=\s]+)(?:=(.*))?$/s.exec(word) ?? [];
    if (name === undefined) return [];
    const next = words[i + 1];
    return [[name, value ?? (next === undefined || next.startsWith("-") ? "true" : next)]];
  });
}

export const optionsOfVariables = (variables: ReadonlyMap<string, string>): Option[] =>
  [...variables]
    .filter(([name]) => name.startsWith("TRAEFIK_"))
    .map(([name, value]) => [name.slice("TRAEFIK_".length).toLowerCase().replaceAll("_", "."), value]);

/** Repeating the flag of a list adds to it. */
const LIST_OPTION = /\.(middlewares|trustedips|namespaces)$/;

/** Names are compared without regard to case. */
export class StaticOptions {
  readonly #byName = new Map<string, Option>();

  constructor(options: readonly Option[]) {
    for (const [name, value] of options) {
      const key = name.toLowerCase();
      const earlier = LIST_OPTION.test(key) ? this.get(key) : "";
      this.#byName.set(key, [name, earlier === "" ? value : `${earlier},${value}`]);
    }
  }

  get all(): Option[] {
    return [...this.#byName.values()];
  }

  /** "" if the option is not set. */
  get(name: string): string {
    return this.#byName.get(name.toLowerCase())?.[1] ?? "";
  }

  /** Any option of a section turns it on. */
  isEnabled(section: string): boolean {
    const prefix = `${section.toLowerCase()}.`;
    if (this.get(section) !== "") return isTrue(this.get(section));
    return this.#byName.keys().some((name) => name.startsWith(prefix));
  }

  get entryPoints(): string[] {
    return [...new Set(this.all.flatMap(([name]) => /^entrypoints\.([^.]+)/i.exec(name)?.[1] ?? []))];
  }
}
