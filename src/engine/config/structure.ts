/** Rules that the CRD schema cannot express. They apply to the merged configuration. */
import { posix } from "node:path";
import { JsonPathError } from "../../common/errors.ts";
import { type JsonPath, parseFieldSelector, parseJsonPath, trims } from "../stores/index.ts";
import type { Assembled } from "./assemble.ts";
import { DATAPLANE_DURATIONS, dataplaneOf, LEADER_ELECTION_DEFAULTS } from "./defaults.ts";
import { parseDuration } from "../../common/durations.ts";
import { PODS_ALIAS } from "./names.ts";
import { type ConfigProblem, fieldPath, objectName } from "./problems.ts";
import { MAIN_TEMPLATE, NAME_PREFIX } from "./sources.ts";
import type { HAProxyTemplateConfig, HAProxyTemplateConfigSpec, TemplateSnippet, WatchedResource } from "./types.ts";
import { checkValidators } from "./validators.ts";

/** The agent's maximum reload interval and reload timeout. */
const AGENT_LIMIT_MS = 60_000;

type Report = (message: string, path: readonly (string | number)[], hint?: string) => void;

/** Returns all problems. Warnings have the kind `ignored`. */
export function checkStructure(config: HAProxyTemplateConfig, assembled: Assembled): readonly ConfigProblem[] {
  const problems: ConfigProblem[] = [];
  const { spec, origins } = assembled;
  const add =
    (kind: "structure" | "ignored"): Report =>
    (message, path, hint) => {
      const field = fieldPath("spec", ...path);
      // Report a template's problem on the object that defines it, which may be a library.
      const entry = fieldPath("spec", ...path.slice(0, 2));
      const owner = (origins.get(`${entry}.template`) ?? origins.get(entry))?.object ?? objectName(config);
      problems.push({ kind, object: owner, field, message, ...(hint === undefined ? {} : { hint }) });
    };
  const reject = add("structure");
  const warn = add("ignored");

  if (Object.keys(spec.podSelector?.matchLabels ?? {}).length === 0) {
    reject("at least one label of the HAProxy pods is required", ["podSelector", "matchLabels"]);
  }
  if (spec.haproxyConfig === undefined) {
    reject(
      "is required",
      ["haproxyConfig"],
      "define it here or in a referenced library; on the command line, --library default adds the bundled ones",
    );
  }
  const watched = Object.entries(spec.watchedResources ?? {});
  if (watched.length === 0) reject("at least one entry is required", ["watchedResources"]);
  for (const [alias, entry] of watched) checkWatch(alias, entry, spec.watchedResourcesIgnoreFields ?? [], reject, warn);
  checkPaths(spec.watchedResourcesIgnoreFields, ["watchedResourcesIgnoreFields"], reject);
  checkReferences(config, reject);
  for (const [name, snippet] of Object.entries(spec.templateSnippets ?? {})) checkSnippet(name, snippet, spec, reject);
  for (const field of ["maps", "files", "sslCertificates"] as const) {
    for (const name of Object.keys(spec[field] ?? {})) {
      if (!isFileName(name)) {
        reject(
          `${JSON.stringify(name)} is not a valid file name: use letters, digits, dots, _ and -, and do not start with a dot`,
          [field, name],
        );
      }
    }
  }
  checkTests(spec, reject);
  checkGoFields(spec, reject, warn);
  checkValidators(spec, reject);
  checkDataplane(spec, reject);
  checkElection(spec, reject);
  return problems;
}

/** The CRDs store these fields, so that Go HAPTIC can run in the same cluster. */
function checkGoFields(spec: HAProxyTemplateConfigSpec, reject: Report, warn: Report): void {
  const message = "this field of Go HAPTIC is not supported";
  for (const [section, field, hint] of [
    ["k8sResources", "sensitive", "keep confidential values in objects of the kind Secret"],
    [
      "validationTests",
      "useDeploymentWatchScopes",
      "leave the objects of other namespaces out of the fixtures, because tests see all fixtures",
    ],
    ["watchedResources", "namespacesSetting", "list the namespaces in the field namespaces"],
  ] as const) {
    for (const [name, entry] of Object.entries<object>(spec[section] ?? {})) {
      if (Reflect.get(entry, field)) reject(message, [section, name, field], `remove it, and ${hint}`);
    }
  }
  if (spec.controller?.renderGateInterval) warn(message, ["controller", "renderGateInterval"], "remove it");
}

function checkWatch(
  alias: string,
  entry: WatchedResource,
  trimEverywhere: readonly string[],
  reject: Report,
  warn: Report,
): void {
  const at = (...path: (string | number)[]): (string | number)[] => ["watchedResources", alias, ...path];
  if (alias === PODS_ALIAS) reject("the name is reserved for the HAProxy pods", at(), "choose another name");
  if ((entry.apiVersion === undefined) === (entry.apiVersions === undefined)) {
    reject("exactly one of apiVersion and apiVersions is required", at("apiVersion"));
  }
  const versions = entry.apiVersion === undefined ? (entry.apiVersions ?? []) : [entry.apiVersion];
  for (const version of versions) {
    if (!/^([a-z0-9.-]+\/)?v[0-9][a-z0-9]*$/.test(version)) {
      reject(
        `${JSON.stringify(version)} is not a valid API version`,
        at(entry.apiVersion === undefined ? "apiVersions" : "apiVersion"),
        "write v1 or group/version",
      );
    }
  }
  if (!/^[a-z][a-z0-9-]*$/.test(entry.resources)) {
    reject(
      `${JSON.stringify(entry.resources)} is not a plural resource name`,
      at("resources"),
      "write it as in kubectl api-resources, e.g. ingresses",
    );
  }
  const indexBy = entry.indexBy ?? [];
  if (indexBy.length === 0) {
    reject(
      "at least one index expression is required",
      at("indexBy"),
      "for example metadata.namespace and metadata.name",
    );
  }
  if ((entry.namespaces ?? []).length > 0 && indexBy[0] !== "metadata.namespace") {
    reject(
      "requires metadata.namespace as the first entry of indexBy",
      at("namespaces"),
      "a cluster-scoped resource has no namespaces",
    );
  }
  checkPaths(indexBy, at("indexBy"), reject);
  checkPaths(entry.failClosedOnNew, at("failClosedOnNew"), reject);
  checkPaths(entry.ignoreFields, at("ignoreFields"), reject);
  for (const [index, expression] of indexBy.entries()) {
    const wanted = readPath(expression);
    if (typeof wanted === "string") continue;
    const trimming = [...trimEverywhere, ...(entry.ignoreFields ?? [])].find((each) => {
      const trimmed = readPath(each);
      return typeof trimmed !== "string" && trims(trimmed, wanted);
    });
    if (trimming !== undefined) {
      reject(
        `${expression} is removed by the ignored field ${trimming}`,
        at("indexBy", index),
        "do not trim a field that is indexed",
      );
    }
  }
  const labels = entry.labelSelector ?? "";
  if (labels !== "" && !labels.split(",").every((part) => /^\s*[^\s=!,()]+\s*==?\s*[^\s=!,()]*\s*$/.test(part))) {
    reject(
      `${JSON.stringify(labels)} is not of the form k=v[,k=v]`,
      at("labelSelector"),
      "set-based selectors are not supported",
    );
  }
  const selector = parseError(() => parseFieldSelector(entry.fieldSelector ?? ""));
  if (selector !== undefined) reject(selector, at("fieldSelector"), "write field.path=value");
  const debounce = entry.debounceInterval ?? "";
  if (debounce !== "" && (parseDuration(debounce) ?? -1) < 0) {
    warn(
      `${JSON.stringify(debounce)} is not a valid duration; using 100ms`,
      at("debounceInterval"),
      "write 250ms, 1s, or 0 for none",
    );
  }
}

function checkPaths(paths: readonly string[] | undefined, at: readonly (string | number)[], reject: Report): void {
  for (const [index, expression] of (paths ?? []).entries()) {
    const path = readPath(expression);
    if (typeof path === "string") {
      reject(path, [...at, index], "write a.b.c, with dots inside a key as \\. or the key as ['a.b']");
    }
  }
}

/** The parsed expression, or what is wrong with it. */
function readPath(expression: string): JsonPath | string {
  let path: JsonPath | undefined;
  return parseError(() => (path = parseJsonPath(expression))) ?? path ?? "";
}

/** The parser's error message, if any. */
function parseError(parse: () => unknown): string | undefined {
  try {
    parse();
    return undefined;
  } catch (error) {
    if (error instanceof JsonPathError) return error.message;
    throw error;
  }
}

function checkReferences(config: HAProxyTemplateConfig, reject: Report): void {
  const seen = new Set<string>();
  for (const [index, { name }] of (config.spec.libraryRefs ?? []).entries()) {
    if (seen.has(name)) reject(`the library ${name} is referenced twice`, ["libraryRefs", index, "name"]);
    seen.add(name);
  }
}

function checkSnippet(name: string, snippet: TemplateSnippet, spec: HAProxyTemplateConfigSpec, reject: Report): void {
  const at = (...path: (string | number)[]): (string | number)[] => ["templateSnippets", name, ...path];
  const prefix = Object.values(NAME_PREFIX).find((each) => each !== "" && name.startsWith(each));
  if (name === MAIN_TEMPLATE || prefix !== undefined) {
    reject(
      `the name is reserved for ${prefix === undefined ? "the main template" : `templates of the kind ${prefix}`}`,
      at(),
    );
  }
  for (const [index, alias] of (snippet.requires ?? []).entries()) {
    if (spec.watchedResources?.[alias] === undefined) {
      reject(`${JSON.stringify(alias)} is not a key of watchedResources`, at("requires", index));
    }
  }
  const { incremental } = snippet;
  if (incremental === undefined) return;
  if (
    incremental.mode !== "function" &&
    (incremental.source === undefined) === (incremental.bindingsTemplate === undefined)
  ) {
    reject("exactly one of source and bindingsTemplate is required", at("incremental", "source"));
  }
  const { source } = incremental;
  if (source === undefined) return;
  if (spec.watchedResources?.[source] === undefined) {
    reject(`${JSON.stringify(source)} is not a key of watchedResources`, at("incremental", "source"));
  } else if (snippet.requires?.includes(source) !== true) {
    reject(`must also be listed in requires: [${source}]`, at("incremental", "source"), `add requires: [${source}]`);
  }
}

/** A name that is one path segment, so that no name leaves its directory. */
function isFileName(name: string): boolean {
  return /^[A-Za-z0-9_-][A-Za-z0-9._-]*$/.test(name) && name.length <= 200;
}

function checkTests({ validationTests = {}, watchedResources = {} }: HAProxyTemplateConfigSpec, reject: Report): void {
  for (const [name, { requires = [], requiresFields = [] }] of Object.entries(validationTests)) {
    for (const [index, alias] of requires.entries()) {
      if (!Object.hasOwn(watchedResources, alias)) {
        reject(`${JSON.stringify(alias)} is not a key of watchedResources`, [
          "validationTests",
          name,
          "requires",
          index,
        ]);
      }
    }
    for (const [index, field] of requiresFields.entries()) {
      if (!Object.hasOwn(watchedResources, /^([^.]+)\../.exec(field)?.[1] ?? "")) {
        reject(`${JSON.stringify(field)} must be a watchedResources key, a dot and a field path`, [
          "validationTests",
          name,
          "requiresFields",
          index,
        ]);
      }
    }
  }
}

function checkDataplane(spec: HAProxyTemplateConfigSpec, reject: Report): void {
  const dataplane = dataplaneOf(spec);
  for (const name of DATAPLANE_DURATIONS) {
    const duration = parseDuration(dataplane[name]);
    const limited = name === "minDeploymentInterval" || name === "reloadVerificationTimeout";
    if (duration === undefined || duration < 0 || (duration === 0 && name !== "minDeploymentInterval")) {
      reject(
        `${JSON.stringify(dataplane[name])} must be a positive duration`,
        ["dataplane", name],
        "write 500ms, 2s, 1m30s",
      );
    } else if (limited && duration > AGENT_LIMIT_MS) {
      reject(`${dataplane[name]} exceeds the maximum of 60s`, ["dataplane", name]);
    }
  }
  const base = posix.dirname(dataplane.mapsDir);
  const taken = new Map<string, string>();
  for (const name of ["mapsDir", "sslCertsDir", "generalStorageDir", "secretsDir", "configFile"] as const) {
    const path = dataplane[name];
    if (path === undefined) continue;
    if (!posix.isAbsolute(path) || posix.normalize(path) !== path || path.endsWith("/")) {
      reject(`${JSON.stringify(path)} must be a normalized absolute path`, ["dataplane", name]);
    } else if (posix.dirname(path) !== base) {
      reject(`${path} must be in ${base}, like mapsDir, because paths in haproxy.cfg are relative to one directory`, [
        "dataplane",
        name,
      ]);
    } else if (taken.has(path)) {
      reject(`${path} is already used as ${taken.get(path)}`, ["dataplane", name]);
    }
    taken.set(path, name);
  }
}

type LeaseTime = "leaseDuration" | "renewDeadline" | "retryPeriod";

function checkElection(spec: HAProxyTemplateConfigSpec, reject: Report): void {
  const given = spec.controller?.leaderElection;
  const election = { ...LEADER_ELECTION_DEFAULTS, ...given };
  const rejectTime = (name: LeaseTime, problem: string): void =>
    reject(problem, ["controller", "leaderElection", name]);
  const durationOf = (name: LeaseTime): number => parseDuration(election[name]) ?? 0;
  const describe = (name: LeaseTime): string => `${election[name]}${given?.[name] === undefined ? " by default" : ""}`;
  const checkOrder = (shorter: LeaseTime, longer: LeaseTime): void => {
    // An invalid duration has its own error.
    if (durationOf(longer) <= 0 || durationOf(shorter) < durationOf(longer)) return;
    rejectTime(shorter, `is ${describe(shorter)}, but must be shorter than ${longer}, which is ${describe(longer)}`);
  };
  for (const name of ["leaseDuration", "renewDeadline", "retryPeriod"] as const) {
    if (durationOf(name) > 0) continue;
    const example = LEADER_ELECTION_DEFAULTS[name];
    rejectTime(name, `${JSON.stringify(election[name])} must be a positive duration, such as ${example}`);
  }
  checkOrder("renewDeadline", "leaseDuration");
  checkOrder("retryPeriod", "renewDeadline");
}
