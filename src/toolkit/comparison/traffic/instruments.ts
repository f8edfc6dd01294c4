/** The changes to a private HAProxy that let generated requests pass its guards. */
import { parseStepFields } from "../../../common/route-format.ts";
import type { StepEntry } from "../../../diagnosis/explain/index.ts";

export const CREDENTIALS_HEADER = "haptic-check-credentials";
export const GUARD_HEADER = "haptic-check-guard";
/** Fields that hold generated ids, which differ between the forms. */
const ID_FIELD = /^(name|table|scope|exempt|keys|backend|client)$/;
const ID_TYPE = /^(addresses|credentials|backend|rest)$/;
/** Fields in which other controllers' limits differ from the converted ones, which admit no more. */
const DIALECT_FIELD = /^(host_bits|extra|retry_after)$/;

type Catalog = Readonly<Record<string, StepEntry>>;

/**
 * Makes each guard report itself and its fields in a response header, because no request could show that every guard is
 * still there. Limits never reject, and credentials are valid for a request that says so.
 */
export function reportGuards(routeSteps: Catalog): string {
  const guards = Object.entries(routeSteps).filter(([, { guard, comparedByResult }]) => guard && !comparedByResult);
  const table = guards.map(([step, { fields, limit = false, credential }]) => {
    const names = parseStepFields(fields)
      .filter(({ name, type = "" }) => !ID_FIELD.test(name) && !ID_TYPE.test(type))
      .map(({ name }) => name)
      .filter((name) => !DIALECT_FIELD.test(name))
      // The stand-in of an HTTP auth service reports the Service and the Host that were asked.
      .filter((name, _, all) => name !== "authority" || !all.includes("method"));
    return `${step} = { fields = "${names.join(" ")}", is_limit = ${limit}, has_credential = ${Boolean(credential)} }`;
  });
  return `
core.register_init(function()
  for name, guard in pairs({ ${table.join(", ")} }) do
    local handlers = Routes.check[name] and Routes.check or Routes.request
    local handler = handlers[name]
    handlers[name] = handler and function(context, step, ...)
      local words = { name }
      for field in guard.fields:gmatch("%S+") do words[#words + 1] = tostring(step[field]) end
      Routes.on_response(context.txn, "add", "${GUARD_HEADER}", (table.concat(words, " "):gsub("%c", " ")))
      if guard.is_limit or guard.has_credential and context.txn.f:req_fhdr("${CREDENTIALS_HEADER}") then return end
      return handler(context, step, ...)
    end
  end
end)`;
}

/** Whether a step needs something from the client that no generated request can have. */
export const needsCredentials = (step: string, entry: StepEntry | undefined): boolean =>
  Boolean(entry?.credential) || entry?.callsService === true || step === "client_certificate";

/**
 * Gives equal routes equal outcomes: limits never reject, nothing is mirrored, and a random choice is the first.
 * Credentials are valid for a request that says so, and auth services refuse all others.
 */
export function stubGuards(routeSteps: Catalog): string {
  const table = Object.entries(routeSteps).flatMap(([step, entry]) => {
    if (entry.limit || step === "mirror") return `["${step}"] = "skip"`;
    return needsCredentials(step, entry) ? `["${step}"] = "${entry.callsService ? "refuse" : "run"}"` : [];
  });
  return `
function math.random(low, high) return high and low or low and 1 or 0.0 end
core.register_init(function()
  if type(Routes) ~= "table" then return end
  for name, action in pairs({ ${table.join(", ")} }) do
    local handlers = Routes.check[name] and Routes.check or Routes.request
    local handler = handlers[name]
    handlers[name] = handler and function(context, ...)
      if action == "skip" or context.txn.f:req_fhdr("${CREDENTIALS_HEADER}") then return end
      if action == "refuse" then return { status = 401 } end
      return handler(context, ...)
    end
  end
end)`;
}

/** Native rules would skip the handlers above, so only the requests without assumed credentials use them. */
export const authorizeInLua = (config: string): string =>
  config.replaceAll(
    /^http-request set-var\S+ \S*set-var\(txn\.native\)\S* if /gm,
    `$&!{ req.fhdr(${CREDENTIALS_HEADER}) -m found } `,
  );
