/**
 * The HTTP API for fault injection, for tests that run the embedded API in another process. It must be enabled at
 * start, and its own requests never get faults.
 *
 *   GET    /faults            lists the active rules
 *   POST   /faults            activates a rule or a list of rules, and returns their IDs
 *   DELETE /faults[/ID]       removes one rule, or all faults
 *   POST   /faults/drop-watches | expire-history | stall-watches | release-watches | seed?value=N
 */
import type { FaultRule, Faults } from "../faults/index.ts";
import { validateFaultRule } from "../faults/validate.ts";
import { badRequest, StatusError } from "../../../schema/index.ts";
import { readValue } from "./body.ts";
import type { ApiRequest } from "./request.ts";
import { pageNotFound, sendJson } from "./respond.ts";

async function addRules(faults: Faults, request: ApiRequest): Promise<void> {
  const body = await readValue(request);
  const rules: readonly unknown[] = Array.isArray(body) ? body : [body];
  for (const rule of rules) {
    const problem = validateFaultRule(rule);
    if (problem !== undefined) throw badRequest(problem);
  }
  sendJson(request, 201, { ids: rules.map((rule) => faults.add(rule as FaultRule)) });
}

function runAction(faults: Faults, request: ApiRequest, action: string): boolean {
  switch (action) {
    case "drop-watches":
      faults.dropWatches();
      return true;
    case "expire-history":
      faults.expireHistory();
      return true;
    case "stall-watches":
    case "release-watches":
      faults.stallWatches(action === "stall-watches");
      return true;
    case "seed":
      faults.seed(Number(request.query.get("value") ?? "1"));
      return true;
    default:
      return false;
  }
}

/** Serves a request below /faults. Returns false for any other path. */
export async function serveFaultApi(faults: Faults, request: ApiRequest): Promise<boolean> {
  const [, root, rest = "", ...more] = request.path.split("/");
  if (root !== "faults" || more.length > 0) return false;
  if (request.method === "GET" && rest === "") sendJson(request, 200, { rules: faults.list() });
  else if (request.method === "POST" && rest === "") await addRules(faults, request);
  else if (request.method === "POST" && runAction(faults, request, rest)) sendJson(request, 200, {});
  else if (request.method === "DELETE" && rest === "") {
    faults.clear();
    sendJson(request, 200, {});
  } else if (request.method === "DELETE") {
    if (!faults.remove(Number(rest))) throw new StatusError(404, "NotFound", `no fault has the number ${rest}`);
    sendJson(request, 200, {});
  } else pageNotFound(request);
  return true;
}
