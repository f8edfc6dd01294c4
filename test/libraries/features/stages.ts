/** Sends a site forged identity headers and other spellings of its path, and reports what got through. */
import { until } from "../../support/poll.ts";
import { isReported } from "./features.ts";
import { spellingsOf } from "./guards.ts";
import { arrivals, copies, forgeries } from "./pods.ts";
import { isRejection, sendTo, violate } from "./routes.ts";

let probes = 0;

async function findForgeries(context, site, path, expected) {
  const id = `stage-${++probes}`;
  const names = site.placed
    .flatMap((row) => row.identityHeaders ?? [])
    .flatMap((name) => [name, name.replaceAll("-", "_")]);
  const forged = Object.fromEntries(names.map((name) => [name, `forged-by-${id}.`]));
  const { status } = await sendTo(context, site, { path, headers: { ...forged, "x-probe": id } });
  if (status !== expected) return [`${path} gets ${status}, not ${expected}`];
  if (arrivals.has(id) && site.placed.some(({ name }) => name === "mirror")) {
    await until("the mirror has its copy", () => copies.has(id));
  }
  return (forgeries.get(id) ?? []).map((server) => `${server} gets a forged header for ${path}`);
}

export async function stageFaultsOf(context, site) {
  const { placed } = site;
  if (isReported(placed)) return [];
  const faults = [];
  const answer = placed.find((row) => row.answers)?.answers;
  for (const path of spellingsOf("page")) faults.push(...(await findForgeries(context, site, path, answer ?? 200)));
  for (const row of placed) {
    const first = (row.rejects ?? []).filter(({ needsPod }) => !(needsPod && answer)).slice(0, 1);
    const rejections = [
      ...first.map((each) => ({ ...each, request: { path: "//./%70age", ...each.request } })),
      ...(row.deniedPaths ?? []).map((path) => ({ request: { path }, status: 403 })),
    ];
    for (const rejection of rejections) {
      const response = await violate(context, site, rejection);
      if (!isRejection(response, rejection) || arrivals.has(response.id) || copies.has(response.id)) {
        faults.push(`${row.name} gives ${response.status} for ${rejection.request.path}`);
      }
    }
  }
  return faults;
}
