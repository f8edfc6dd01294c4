/** A route's setting in a form that does not depend on generated names. */
import type { Network } from "./addresses.ts";

export interface Field {
  /** The value, or the items of a list. It may hold credentials. */
  readonly items: readonly string[];
  readonly isPublic: boolean;
  readonly networks?: readonly Network[];
}

export interface Setting {
  /** The name of a step, or of another kind of setting, such as `hsts`. */
  readonly kind: string;
  /** Settings with one label are compared with each other. */
  readonly label: string;
  readonly isGuard: boolean;
  readonly fields: Readonly<Record<string, Field>>;
  /** The property of this name in the step's catalog entry. */
  readonly looser?: string | undefined;
}

/** The kind of a guard that HAPTIC cannot run. */
export const TEXT_GUARD = "text_guard";

type Values = readonly (string | undefined)[];

export const shown = (...values: Values): Field => ({
  items: values.filter((value): value is string => Boolean(value)),
  isPublic: true,
});

export const hidden = (...values: Values): Field => ({ ...shown(...values), isPublic: false });

export const valueOf = (setting: Setting | undefined, field: string): string =>
  setting?.fields[field]?.items.join(" ") ?? "";

/** A list with the setting, or an empty one if no field has a value. */
export const ifSet = (setting: Setting): Setting[] =>
  Object.values(setting.fields).some(({ items }) => items.length > 0) ? [setting] : [];
