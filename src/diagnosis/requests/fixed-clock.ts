/** Stops the clock that the rules and the Lua code of a private HAProxy see. Timeouts and stick tables keep the real one. */
import { ConfigError } from "../../common/errors.ts";

const CLOCK_FETCH = "(date_us|date|accept_date|request_date)";
/** The text before a sample expression: in a condition, in a format, and in the directives that take one. */
const EXPRESSION_START = [
  String.raw`\{ `,
  String.raw`^acl \S+ `,
  String.raw`%(?:\([^)]*\))?(?:\{[^}]*\})?\[`,
  String.raw` (?:set-var|sc-[\w-]+)\([^)]*\) `,
  String.raw`^set-var \S+ `,
  String.raw` (?:track-sc\d+|capture|set-timeout \w+|set-priority-\w+) `,
  String.raw`^(?:stick [\w-]+|balance hash) `,
].join("|");
const FETCH = new RegExp(
  String.raw`((?:${EXPRESSION_START})["']?)${CLOCK_FETCH}(?:\((-?\d*)(?:,?(s|ms|us))?\))?(?=[,\]"' ]|$)`,
  "g",
);
/** A clock fetch with arguments that `FETCH` cannot read. */
const OTHER_FETCH = new RegExp(String.raw`[ ["']${CLOCK_FETCH}\(`);
const TIME_ALIAS = /%(?:\{[^}]*\})?(?:T|Tl|Ts|t|tr|trg|trl|ms)\b/;

const inUnit = (now: number, unit: string): number => ({ ms: now, us: now * 1000 })[unit] ?? Math.floor(now / 1000);

function fixLine(line: string, now: number): string {
  const fixed = line.replaceAll(FETCH, (...[, start, name, offset = "", unit = "s"]: (string | undefined)[]) => {
    const value = name === "date_us" ? (now % 1000) * 1000 : inUnit(now, unit) + Number(offset);
    return `${start}int(${value})`;
  });
  // A request ID is expected to vary. The arguments of `utime` look like aliases.
  const formats = fixed.startsWith("unique-id-format ") ? "" : fixed.replaceAll(/\([^)]*\)/g, "");
  const unfixed = OTHER_FETCH.exec(fixed)?.[1] ?? TIME_ALIAS.exec(formats)?.[0];
  if (unfixed === undefined) return fixed;
  throw new ConfigError(
    `a rule of haproxy.cfg reads the clock with ${unfixed}, which a test cannot fix`,
    [],
    "Use the sample fetch date, with literal arguments.",
  );
}

/** Replaces the sample fetches that read the clock with their values. Throws ConfigError if a line reads it otherwise. */
export function fixConfigClock(isolated: string, now: number): string {
  return isolated
    .split("\n")
    .map((line) => fixLine(line, now))
    .join("\n");
}

export const fixLuaClock = (now: number): string => String.raw`
do
  local now, time, date = ${now}, os.time, os.date
  function core.now() return { sec = now // 1000, usec = now % 1000 * 1000 } end
  function os.time(parts) return parts and time(parts) or now // 1000 end
  function os.date(format, seconds) return date(format or "%c", seconds or now // 1000) end

  local function in_unit(unit) return unit == "us" and now * 1000 or unit == "ms" and now or now // 1000 end
  local values = {
    date = function(offset, unit) return in_unit(unit) + (tonumber(offset) or 0) end,
    date_us = function() return now % 1000 * 1000 end,
    accept_date = in_unit,
    request_date = in_unit,
  }
  -- The class of txn.f and txn.sf can be reached only through a transaction.
  local is_fixed = false
  local function fix_fetches(txn)
    is_fixed = true
    -- Rate limits refill by the age of their entries.
    local converters = getmetatable(txn.c).__index
    local table_idle = converters.table_idle
    function converters.table_idle(...) return table_idle(...) and 0 end

    local class = getmetatable(txn.f).__index
    for name, value in pairs(values) do
      local fetch = class[name]
      class[name] = function(self, ...)
        return type(fetch(self, ...)) == "string" and tostring(value(...)) or value(...)
      end
    end
  end
  for name, position in pairs({ register_action = 3, register_fetches = 2, register_service = 3 }) do
    local register = core[name]
    core[name] = function(...)
      local arguments = { ... }
      local callback = arguments[position]
      arguments[position] = function(txn, ...)
        if not is_fixed then fix_fetches(txn) end
        return callback(txn, ...)
      end
      return register(table.unpack(arguments))
    end
  end
end
`;
