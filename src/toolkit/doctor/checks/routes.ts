/** Finds the failing routes in the published files, with the live page's own table. */
import { messageOf } from "../../../common/errors.ts";
import { distinctFindings, type Finding, warning } from "../../../diagnosis/findings/index.ts";
import { describeFixedError } from "../../../diagnosis/health/index.ts";
import { buildTable, type Row } from "../../../diagnosis/routes/index.ts";
import type { Release } from "../release.ts";

function listFailures(row: Row): Finding[] {
  const { answers = 0, certificate } = row;
  return [
    ...(answers >= 500 ? [describeFixedError(row)] : []),
    // The check of certificates reports their validity.
    ...(certificate?.finding?.code === "CertificateHostMismatch" ? [certificate.finding] : []),
  ];
}

/** A tenant's failing route does not make the release unhealthy, and may be intended. */
export async function* checkRoutes(release: Release): AsyncGenerator<Finding> {
  if ((await release.published()) === undefined) return;
  const { namespace } = release;
  const published = await release.files();
  if (published instanceof Error) {
    const cause = `The published files cannot be read: ${messageOf(published)}.`;
    yield warning("RoutesNotChecked", `Namespace ${namespace}`, cause, "Run the command again, or open the web UI.");
  } else if (published !== undefined) {
    const settings = await release.settings();
    const { rows } = await buildTable({ plan: published.plan, settings, faults: [] }, undefined, Date.now());
    for (const finding of distinctFindings(rows.flatMap(listFailures))) yield { ...finding, severity: "warning" };
  }
}
