/** Keeps credentials out of a comparison's result. */
import { getOrInsert } from "../../engine/plan/index.ts";
import type { KubeObject } from "../../engine/stores/index.ts";
import type { RequestDifference } from "./traffic/differences.ts";
import type { Comparison, SettingChange } from "./types.ts";

/** Shorter values would match ordinary text. They are masked only where they are a whole value. */
const MIN_LENGTH = 4;
/** A client never sees the headers that a pod gets, so a route may put a credential in any of them. */
const PRIVATE_FIELD = /^upstream header (?!(host|connection|x-real-ip|x-forwarded-(for|host|port|proto|prefix))$)/;
/** These hold only numbers and the names of objects. */
const PLAIN_FIELD = /^(status|(upstream )?Service|Secret)$/;

function valuesOfSecret({ data, stringData }: KubeObject): string[] {
  const decoded = Object.values(data ?? {}).map((value) => Buffer.from(String(value), "base64").toString());
  return [...decoded, ...Object.values(stringData ?? {}).map(String)];
}

/** The forms in which a value of a Secret may appear, the longest first. */
function listSecretTexts(objects: readonly KubeObject[]): string[] {
  const values = objects.filter(({ kind }) => kind === "Secret").flatMap(valuesOfSecret);
  const forms = values.flatMap((value) => {
    const lines = value.split("\n").map((line) => line.trim());
    return [Buffer.from(value).toString("base64"), encodeURIComponent(value.toWellFormed()), ...lines];
  });
  return [...new Set(forms)].filter(Boolean).sort((a, b) => b.length - a.length);
}

export function maskComparison(comparison: Comparison, objects: readonly KubeObject[]): Comparison {
  const secrets = listSecretTexts(objects);
  const maskSecret = (text: string, secret: string): string =>
    secret.length >= MIN_LENGTH || secret === text ? text.replaceAll(secret, "***") : text;
  // A global change repeats the same texts for every route, and a cluster has many Secrets.
  const masked = new Map<string, string>();
  const mask = (text: string): string => getOrInsert(masked, text, () => secrets.reduce(maskSecret, text));
  const maskField = (field: string, value: string): string => {
    if (PLAIN_FIELD.test(field)) return value;
    if (PRIVATE_FIELD.test(field)) return "***";
    if (field.endsWith(" set-cookie")) return mask(value.replaceAll(/(?<=(^|, )[^=;]+=)[^;,]*/g, "***"));
    return mask(field === "upstream request" ? value.replace(/\?.+/, "?***") : value);
  };
  // Only the values of its conditions can be credentials.
  const maskRoute = (route: string): string => route.replace(/(?<= \(.* [=~] ).*(?=\)$)/, mask);
  const maskRequest = ({ field, before, after, ...rest }: RequestDifference): RequestDifference => ({
    ...rest,
    field,
    before: before && maskField(field, before),
    after: after && maskField(field, after),
  });
  const maskSetting = (setting: SettingChange): SettingChange => ({
    ...setting,
    fields: setting.fields.map(({ name, before, after }) => ({
      name,
      before: maskField(name, before),
      after: maskField(name, after),
    })),
  });
  return {
    ...comparison,
    changes: comparison.changes.map((change) => ({
      ...change,
      route: maskRoute(change.route),
      settings: change.settings.map(maskSetting),
      requests: change.requests.map(maskRequest),
    })),
    inherited: comparison.inherited.map((change) => ({
      ...change,
      before: change.before && mask(change.before),
      after: change.after && mask(change.after),
      routes: change.routes.map((each) => ({ ...each, route: maskRoute(each.route) })),
    })),
    unverified: comparison.unverified.map((each) => ({
      ...each,
      subject: maskRoute(each.subject),
      detail: each.detail && mask(each.detail),
    })),
    warnings: comparison.warnings.map((each) => ({ ...each, message: mask(each.message) })),
  };
}
