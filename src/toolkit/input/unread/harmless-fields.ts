/**
 * The fields that only choose another controller's version and size. They are known by their whole paths, without list
 * indexes, because a field of the same name elsewhere may be part of a guard.
 */
import { isRecord } from "../../../common/json.ts";
import { podsOf } from "../../../common/workloads.ts";
import { parseDocuments } from "../../../engine/manifest/index.ts";
import type { KubeObject } from "../../../engine/stores/index.ts";
import { isHarmlessKey } from "./harmless-keys.ts";

interface KnownPaths {
  readonly harmless: RegExp;
  /** Texts that name a program, and perhaps its tag or digest. */
  readonly images?: RegExp;
  /** Maps of labels or annotations. */
  readonly keyMaps: RegExp;
}

const anyOf = (...patterns: string[]): RegExp => new RegExp(`^(${patterns.join("|")})$`);

const METADATA = "metadata/(labels|annotations)";
const CONTAINER = "spec/(template/spec/)?(initC|c)ontainers";
/** The sections of the controllers' charts that describe pods, and their lists of further containers. */
const PODS = "spec/values(/(controller|deployment|defaultBackend|contour|envoy|envoyGateway|proxy))*";
const SIDECAR = `${PODS}(/(additional|extra|init|extraInit)Containers)?`;

const OF_ANY_KIND: KnownPaths = { harmless: anyOf("status"), keyMaps: anyOf(METADATA) };
const OF_WORKLOAD: KnownPaths = {
  harmless: anyOf("status", "spec/replicas", `${CONTAINER}/resources`),
  images: anyOf(`${CONTAINER}/image`),
  keyMaps: anyOf(`(spec/template/)?${METADATA}`, "spec/selector/matchLabels"),
};
const OF_CHART: KnownPaths = {
  harmless: anyOf(
    "status",
    "spec/version",
    `${PODS}/(replicas|replicaCount|image/(tag|digest))`,
    `${SIDECAR}/resources`,
  ),
  images: anyOf(`${SIDECAR}/image`),
  keyMaps: anyOf(METADATA, `${PODS}(/service)?/(labels|annotations|(pod|common)(Labels|Annotations))`),
};

function knownPathsOf(object: KubeObject): KnownPaths {
  if (object.kind.startsWith("HelmChart")) return OF_CHART;
  return podsOf(object) === undefined ? OF_ANY_KIND : OF_WORKLOAD;
}

/** Undefined for a harmless value, and for a map that has only such. Any other empty map may turn a feature on. */
function clean(value: unknown, path: string, known: KnownPaths): unknown {
  if (known.harmless.test(path)) return undefined;
  if (Array.isArray(value)) return value.map((each) => clean(each, path, known));
  if (typeof value === "string" && known.images?.test(path)) return value.replace(/(:[^:/@]+)?(@[^@/]+)?$/, "");
  if (typeof value === "string" && path === "spec/valuesContent") {
    const { documents, problems } = parseDocuments(value, "");
    return problems.length > 0 ? value : documents.flatMap((each) => clean(each.value, "spec/values", known) ?? []);
  }
  const isKeyMap = known.keyMaps.test(path);
  if (!isRecord(value)) return isKeyMap ? (value ?? undefined) : value;
  const members = Object.entries(value)
    .filter(([name]) => !(isKeyMap && isHarmlessKey(name)))
    .map(([name, member]) => [name, clean(member, path === "" ? name : `${path}/${name}`, known)])
    .filter(([, member]) => member !== undefined);
  const isEmptied = members.length === 0 && (isKeyMap || Object.keys(value).length > 0);
  return isEmptied ? undefined : Object.fromEntries(members);
}

export const withoutHarmless = (object: KubeObject): Record<string, unknown> =>
  clean(object, "", knownPathsOf(object)) as Record<string, unknown>;
