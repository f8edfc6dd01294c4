/** Recognizes applications that are scaled to zero and that nobody requests. They need no Event and no alert. */
import type { DeployedRender } from "../../controller/index.ts";
import type { BackendHealth, Row } from "../routes/table.ts";

interface EndpointSlice {
  readonly endpoints?: readonly { readonly conditions?: { readonly terminating?: boolean } }[] | null;
}

/** The plan does not tell a pod that shuts down from one that is not ready. */
function areAllPodsTerminating(service: string, { snapshot }: DeployedRender): boolean {
  const namespaceAndName = service.replace(/:\d+$/, "").split("/");
  const slices = (snapshot?.alias("endpointSlices")?.fetch(namespaceAndName) ?? []) as readonly EndpointSlice[];
  const pods = slices.flatMap(({ endpoints }) => endpoints ?? []);
  return slices.length > 0 && pods.every(({ conditions }) => conditions?.terminating === true);
}

function isIdle({ name, service = "", ready, total }: BackendHealth, render: DeployedRender): boolean {
  if (ready > 0 || render.traffic?.undelivered.has(name) === true) return false;
  return total === 0 || areAllPodsTerminating(service, render);
}

export function withoutIdleBackends(row: Row, render: DeployedRender): Row {
  // Some routes answer 503 themselves, and then their backend counts no request.
  if (render.traffic?.undelivered.has(row.routeId ?? "") === true) return row;
  return { ...row, backends: row.backends.filter((backend) => !isIdle(backend, render)) };
}
