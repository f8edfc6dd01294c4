/** A route's setting in a form that does not depend on generated names. */
import type { Network } from "../../../diagnosis/route-table/index.ts";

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

/** Unlike these guards, HSTS and a redirect to HTTPS admit every client. */
export const selectsClients = ({ kind, label, isGuard }: Setting): boolean =>
  isGuard && !/^(hsts|(https|scheme)_redirect)$/.test(kind) && !label.startsWith("HTTPS redirect");

/** The settings of one kind, or of the kinds that an expression matches. */
export const ofKind = (settings: readonly Setting[], wanted: string | RegExp): Setting[] =>
  settings.filter(({ kind }) => (typeof wanted === "string" ? kind === wanted : wanted.test(kind)));

export const hasKind = (settings: readonly Setting[], wanted: string | RegExp): boolean =>
  settings.some(({ kind }) => (typeof wanted === "string" ? kind === wanted : wanted.test(kind)));

/** A list with the setting, or an empty one if no field has a value. */
export const ifSet = (setting: Setting): Setting[] =>
  Object.values(setting.fields).some(({ items }) => items.length > 0) ? [setting] : [];
