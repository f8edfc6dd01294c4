/** Collects the Helm values and the findings for Traefik's static options. */
import { HELM_SETTINGS } from "../../../../common/setting-paths.ts";
import { unreadSetting } from "../findings.ts";
import { idOf } from "../gateway/objects.ts";
import type { Finding } from "../types.ts";
import type { StaticOptions } from "./options.ts";
import type { Installation } from "./workload.ts";

export const LIBRARY = "traefik";
export const SETTINGS = `${HELM_SETTINGS}.traefik`;

export class Translator {
  /** By dotted path. */
  readonly values: Record<string, unknown> = {};
  readonly findings: Finding[] = [];
  readonly options: StaticOptions;
  /** Whether all of the configuration could be read. */
  readonly isComplete: boolean;
  readonly #object: string;

  constructor({ source, options, unread }: Installation) {
    this.isComplete = unread.length === 0;
    this.options = options;
    this.#object = idOf(source);
  }

  /** `key` is an option or a section. With a `difference`, the values have only a similar effect. */
  carry(
    key: string,
    values: Record<string, unknown>,
    { security = false, difference = "", isEssential = false } = {},
  ): void {
    Object.assign(this.values, values);
    const helmValues = Object.keys(values);
    this.findings.push({
      object: this.#object,
      key,
      status: difference === "" ? "same" : "different",
      message: difference,
      security,
      helmValues,
      ...(isEssential && { isEssential }),
      ...(helmValues.some((path) => path.startsWith(SETTINGS)) && { library: LIBRARY }),
    });
  }

  /** A message never has the option's value, which may be a credential. */
  skip(key: string, verdict: "unverified" | "lost" | "blocked" | "exposed", message: string): void {
    const outcome =
      verdict === "blocked" || verdict === "exposed"
        ? ({ status: "lost", impact: verdict } as const)
        : { status: verdict };
    this.findings.push({ object: this.#object, key, message, security: verdict === "exposed", ...outcome });
  }

  leaveUnread(key: string, cause?: string): void {
    this.findings.push(unreadSetting(this.#object, key, cause));
  }

  /** Whether the option or one of its sections has a finding. */
  covers(option: string): boolean {
    return this.findings.some(({ key }) => `${option}.`.toLowerCase().startsWith(`${key.toLowerCase()}.`));
  }
}
