/**
 * Reduces the result of `haptic explain` to the fields that the controller's debug port may show: the status, and facts
 * that its table of routes also shows.
 */
import type { DeployedRender } from "../../controller/index.ts";
import type { ClientExplanation as Explanation } from "../client/index.ts";
import type { Cause } from "../explain/causes.ts";
import { fromWarning } from "../findings/index.ts";
import { hasStepTrait, stepLabel } from "../route-table/maps/step-descriptions.ts";
import { assessServers } from "./servers.ts";
import { healthOf, ownerOf } from "./table.ts";
import type { ObjectWarnings } from "./warnings.ts";

const MAX_OTHER_RULES = 10;
const MAX_WARNINGS = 20;

const OTHER_CLIENT = "This page always uses 192.0.2.1. Try another with haptic explain --client.";
const NO_CREDENTIALS = "This page never checks credentials. Send them with haptic explain -H.";

/** Suggested fixes for the web page, by failure reason. They replace those that name a flag of `haptic explain`. */
const PAGE_FIXES: Readonly<Record<string, string>> = {
  address_denied: OTHER_CLIENT,
  client_list: OTHER_CLIENT,
  sign_in_unavailable: NO_CREDENTIALS,
};

function describeCause({ location, ...cause }: Cause): Cause {
  const { reason, fix } = cause;
  // Hide the redirect location. It can contain a token that the route's access control keeps from clients.
  if (location !== undefined && reason !== "redirect_loop") {
    return { reason, message: "HAProxy redirects the client.", fix: "haptic explain shows the location." };
  }
  if (hasStepTrait(reason, "credential")) return { ...cause, fix: NO_CREDENTIALS };
  return { ...cause, fix: PAGE_FIXES[reason] ?? fix.replace("Events", "warnings") };
}

export function publicAnswer(explanation: Explanation, render: DeployedRender, warnings: ObjectWarnings): object {
  const { plan } = render;
  const { outcome, status, cause, conditions, listener, alsoServedBy, certificate, backend } = explanation;
  const describeRule = ({ id = "", match, reason }: Explanation["lostRules"][number]) => ({
    object: ownerOf(id, warnings) ?? id,
    match,
    reason,
  });
  const rule = explanation.rule && describeRule(explanation.rule);
  const origin = plan.backends.get(backend?.name ?? "")?.origin;
  const steps = explanation.steps
    .map(({ name, answered }) => ({ name: stepLabel(name), answered }))
    .filter(({ name }) => name !== "");
  const health =
    backend && (healthOf(plan, backend.name) ?? (backend.endpoints.length > 0 ? countEndpoints(backend) : undefined));
  // Without a rule, any object that names the host may be the one that was meant.
  const others = (rule === undefined ? explanation.events : explanation.findings).map(({ object }) => object);
  const related = [rule?.object ?? origin, cause?.object, ...others].filter((object) => object !== undefined);
  const observed = render.requestFindings?.get(explanation.rule?.id ?? "");
  return {
    outcome,
    status,
    cause: cause && describeCause(cause),
    conditions,
    basis: explanation.basis,
    notChecked: explanation.notChecked,
    listener,
    alsoServedBy: alsoServedBy.slice(0, MAX_OTHER_RULES),
    certificate: certificate && {
      names: certificate.names,
      notAfter: certificate.notAfter,
      secret: certificate.secret,
      finding: certificate.finding,
    },
    rule: rule ?? (origin === undefined ? undefined : { object: origin }),
    otherRules: explanation.lostRules.slice(0, MAX_OTHER_RULES).map(describeRule),
    moreRules: Math.max(0, explanation.lostRules.length - MAX_OTHER_RULES),
    steps,
    requestFinding: observed && fromWarning(observed),
    backend: health && { ...health, ...assessServers(render, health.name, health.ready, explanation.rule?.id) },
    warnings: [...new Set(related)]
      .flatMap((object) => (warnings.byObject.get(object) ?? []).map((each) => ({ object, ...each })))
      .slice(0, MAX_WARNINGS),
  };
}

const countEndpoints = ({ name, endpoints }: NonNullable<Explanation["backend"]>) => ({
  name,
  ready: endpoints.filter(({ state }) => state === "ready").length,
  total: endpoints.length,
});
