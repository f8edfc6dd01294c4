/** Reports the problems that the leader publishes in the HAProxyCfg's status. */
import {
  adviceFor,
  bySeverity,
  distinctFindings,
  type Finding,
  fromWarning,
  warning,
} from "../../../diagnosis/findings/index.ts";
import { findUnusedBackends, RouteTable } from "../../../diagnosis/route-table/index.ts";
import type { Release } from "../release.ts";

const MAX_NAMED = 5;

const countObjects = (count: number): string => (count === 1 ? "1 object has" : `${count} objects have`);

/** One finding for all objects, because a large cluster always has some with a warning. */
export async function* checkObjects(release: Release): AsyncGenerator<Finding> {
  const summary = (await release.published())?.status?.objectWarnings;
  if (summary === undefined) return;
  const reasons = summary.reasons.toSorted((a, b) => bySeverity(adviceFor(a.reason), adviceFor(b.reason)));
  const worst = reasons
    .flatMap(({ reason, examples }) => examples.map((example) => fromWarning({ ...example, reason })))
    .slice(0, MAX_NAMED);
  const [first] = worst;
  if (first === undefined) return;
  const counts = reasons.map(({ reason, objects }) => `${reason} (${objects})`).join(", ");
  const lines = worst.map(({ object, code, cause }) => `${object}: ${code}: ${cause}`);
  yield warning(
    "ObjectWarnings",
    first.object,
    [`${countObjects(summary.objects)} standing warnings: ${counts}. The worst first:`, ...lines].join("\n"),
    `${first.fix} List all with \`kubectl get events -A --field-selector type=Warning,source=haptic\`.`,
  );
}

export async function* checkWrites(release: Release): AsyncGenerator<Finding> {
  yield* ((await release.published())?.status?.failedWrites ?? []).map(fromWarning);
}

export async function* checkInputs(release: Release): AsyncGenerator<Finding> {
  yield* ((await release.published())?.status?.lostInputs ?? []).map(fromWarning);
}

/** A tenant's failing pods do not make the release unhealthy. */
export async function* checkBackends(release: Release): AsyncGenerator<Finding> {
  const { failingBackends = [], backendFindings = [] } = (await release.published())?.status ?? {};
  const empty = new Set(backendFindings.flatMap(({ name, reason }) => (reason === "NoEndpoints" ? name : [])));
  const files = empty.size === 0 ? undefined : await release.files();
  const unused =
    files === undefined || files instanceof Error ? undefined : findUnusedBackends(RouteTable.of(files.plan), empty);
  const reports = [...failingBackends, ...backendFindings].filter(({ name }) => unused?.has(name) !== true);
  // Routes with different settings have different backends for one Service.
  for (const finding of distinctFindings(reports.map(fromWarning))) yield { ...finding, severity: "warning" };
}
