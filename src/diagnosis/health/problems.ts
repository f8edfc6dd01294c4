/** Lists what the controller's alerts and Events report, by the live page's rules. */
import type { DeployedRender, Problem, Problems } from "../../controller/index.ts";
import type { Pause } from "../../engine/plan/index.ts";
import type { RenderEffects } from "../../engine/render/types.ts";
import { type Finding, formatObject } from "../findings/index.ts";
import { checkCertificateFiles } from "../routes/certificates.ts";
import { pausingWith } from "../route-table/maps/plan-text.ts";
import { buildTable } from "../routes/table.ts";
import { withoutIdleBackends } from "./idle-backends.ts";
import { assessRow, type RouteRow } from "./routes.ts";

/** The Events of the libraries' ssl/expiry.yaml, except those for a leaf certificate. */
const TLS_INPUT_REASON = /^(CA|Intermediate|RevocationList)(Expiring|Expired|Missing)$/;

const listExpiring = (findings: readonly Finding[]): Problem[] =>
  findings
    .filter(({ code }) => code === "CertificateExpired" || code === "CertificateExpiring")
    .map(({ object, code }) => ({ object, reason: code, count: 1 }));

const namespaceOf = (object: string): string | undefined => /^\S+ ([^/]+)\//.exec(object)?.[1];

function describe({ object, host, path, findings: [worst], warnings }: Omit<RouteRow, "id">): Problem {
  if (worst === undefined) return { object, reason: "Unknown", count: 1 };
  const problem = { object, reason: worst.code, count: 1 };
  // The object has been told already.
  if (worst.object === object && warnings.some(({ reason }) => reason === worst.code)) return problem;
  // Tenants read the Event, so it names no object of another namespace.
  const isNamed = worst.object !== object && namespaceOf(worst.object) === namespaceOf(object);
  const route = host + path === "" ? "A route" : `The route ${host}${path}`;
  return {
    ...problem,
    message: `${route} is failing. ${isNamed ? `${worst.object}: ` : ""}${worst.cause} ${worst.fix}`,
  };
}

export async function findProblems(
  render: DeployedRender,
  effects: RenderEffects | undefined,
  now: number,
  pause: Pause,
): Promise<Problems> {
  const forEach = pausingWith(pause);
  const { rows, table } = await buildTable(render, effects, now, forEach);
  const routes = new Map<string, Problem>();
  const waiting = new Map<string, Problem>();
  await forEach(rows, (row) => {
    const route = assessRow(withoutIdleBackends(row, render), render);
    if (route.health !== "failing" && !route.isWaiting) return;
    const problems = route.health === "failing" ? routes : waiting;
    const known = problems.get(row.object);
    problems.set(row.object, known === undefined ? describe(route) : { ...known, count: known.count + 1 });
  });
  const { offered, forPods } = await checkCertificateFiles(table, now, forEach);
  const tlsInputs = listExpiring(forPods);
  await forEach(effects?.events.values() ?? [], ({ object, reason }) => {
    if (TLS_INPUT_REASON.test(reason)) tlsInputs.push({ object: formatObject(object), reason, count: 1 });
  });
  return {
    routes: [...routes.values()],
    waiting: [...waiting.values()].filter(({ object }) => !routes.has(object)),
    certificates: listExpiring(offered),
    tlsInputs,
    assessed: rows.length,
  };
}
