/** Two HAProxy processes for the same objects: one with shortcuts and the candidate index, and a reference without. */
import { isDeepStrictEqual } from "node:util";
import * as assert from "uvu/assert";
import { until } from "../../support/poll.ts";
import { withGatewayClass } from "../gateway/objects.ts";
import { LINEAR_WALK, TRACE_CANDIDATES } from "../harness/candidates.ts";
import { endpointSlice, luaActions, TRACE_LUA } from "../harness/index.ts";
import { serve } from "../harness/proxy.ts";
import { arrivals, traffic } from "./pods.ts";
import { titleOf } from "./routes.ts";

/** Both processes take their random number from the header X-Client, which differs between requests. */
const DRAW_SCRIPT = `local random = math.random
for _, name in ipairs({ "split_backends", "canary" }) do
  local handler = Routes.request[name]
  Routes.request[name] = function(context, step)
    function math.random(total) return (context.txn.f:req_hdr_val("x-client") or 0) % total + 1 end
    local reply = handler(context, step)
    math.random = random
    return reply
  end
end`;
const DRAWS_FROM_HEADER = {
  "global-settings-900-draws": `{%- import "util-lua" for LoadLua -%}{{ LoadLua("draws.lua", \`${DRAW_SCRIPT}\`) }}`,
};
const withDrawsFromHeader = (rendered) => ({
  ...rendered,
  files: new Map(rendered.files).set("haproxy.cfg", rendered.cfg.replaceAll(" rand,", " req.hdr_val(x-client),")),
});

const TRACES = {
  ...TRACE_LUA,
  ...TRACE_CANDIDATES,
  ...LINEAR_WALK,
  ...DRAWS_FROM_HEADER,
  // Threads that log at the same moment lose lines.
  "global-settings-900-threads": "    nbthread 1\n",
};
const TRACE_HEADERS = ["x-conditions", "x-unions", "x-indexes"];
const TIMES = ["time", "connect_ms", "response_ms", "total_ms"];
/** With one pod for each Service, both processes choose the same. */
const SECOND_POD = endpointSlice("web", {}, "web-2");

const without = (object, names) => Object.fromEntries(Object.entries(object).filter(([key]) => !names.includes(key)));
/** Request ids, and the sealed cookies of session persistence. */
const IDS = /\b[\da-f]{32}\b|(?<="session=)[-\w]{40,}/g;
const withoutIds = (value) => JSON.parse(JSON.stringify(value).replaceAll(IDS, "ID"));

/** Either end of the hop rejects a counted body, depending on how much of it arrives with the headers. */
const HOP_FIELDS = ["server", "server_ip", "server_port", "termination"];

function comparableLog(log, isCompressed: boolean) {
  const isRejectedByHop = log.backend === "body_limit" && log.reason === "body_size";
  const varying = ["lua", ...TIMES, ...(isCompressed ? ["bytes"] : []), ...(isRejectedByHop ? HOP_FIELDS : [])];
  return withoutIds(without(log, varying));
}

/** Sends a request, and returns its response and all that must be equal apart from the log. */
async function observe(proxy, request) {
  const probe = request.headers["x-probe"];
  const pods = [];
  const record = (echo) => pods.push(echo);
  arrivals.delete(probe);
  traffic.on(`arrived ${probe}`, record);
  const response = await proxy.request(request).finally(() => traffic.off(`arrived ${probe}`, record));
  const { status, headers, body } = response;
  // A compressed echo depends on the ids in it.
  const isCompressed = headers["content-encoding"] !== undefined;
  const seen = { status, headers: without(headers, ["date", ...TRACE_HEADERS]), pods, body: pods[0] ? "" : body };
  return { response, isCompressed, seen: withoutIds({ ...seen, echo: response.echo }) };
}

function* differences(path, fast, reference) {
  if (isDeepStrictEqual(fast, reference)) return;
  if (fast && reference && typeof fast === "object" && typeof reference === "object") {
    for (const key of Object.keys({ ...fast, ...reference })) {
      yield* differences(`${path}.${key}`, fast[key], reference[key]);
    }
  } else {
    yield `${path} is ${JSON.stringify(fast)?.slice(0, 150)}, not ${JSON.stringify(reference)?.slice(0, 150)}`;
  }
}

const readMap = (rendered, name) => new Map(rendered.map(name).map((line) => /^(\S+) ?(.*)/.exec(line).slice(1)));

/** Changes the maps of a running process, and deletes entries last. */
async function updateMaps(proxy, before, after) {
  const changes = [];
  const deletions = [];
  for (const file of [...after.files.keys()].filter((path) => /^maps\/.*\.map$/.test(path)).sort()) {
    const [from, to] = [before, after].map((rendered) => readMap(rendered, file.slice("maps/".length)));
    for (const [key, value] of to) {
      if (from.get(key) !== value) changes.push([from.has(key) ? "set" : "add", "map", file, key, value]);
    }
    for (const key of from.keys()) if (!to.has(key)) deletions.push(["del", "map", file, key]);
  }
  for (const words of [...changes, ...deletions]) {
    const reply = await proxy.runtime(words.map((word) => word.replaceAll(/[\\; ]/g, "\\$&")).join(" "));
    if (reply.trim() !== "") throw new Error(`${words.join(" ")}: ${reply}`);
  }
}

async function startSide(version, options, objects, nativeSteps) {
  const libraries = withGatewayClass({
    ...options,
    version,
    extraContext: { ...options.extraContext, nativeSteps },
    snippets: { ...options.snippets, ...TRACES },
  });
  const rendered = await libraries
    .put(...objects)
    .remove(SECOND_POD)
    .render();
  return {
    libraries,
    rendered,
    proxy: await serve(withDrawsFromHeader(rendered), nativeSteps ? {} : { LINEAR_WALK: "1" }),
  };
}

/** The access log by user agent, once it has a line for each of the names. */
const readLog = (proxy, names) =>
  until("all requests are logged", () => {
    const lines = proxy.stdout().split("\n").slice(0, -1);
    assert.equal(
      lines.filter((line) => !line.startsWith("{")),
      [],
      "HAProxy has logged an error",
    );
    const log = new Map(lines.map((line) => [JSON.parse(line).user_agent, line]));
    return names.every((name) => log.has(name)) && log;
  });

export async function startTwins(version, options, objects) {
  const sides = [await startSide(version, options, objects, true), await startSide(version, options, objects, false)];
  let exchanges = [];
  let sent = 0;

  async function request(site, label, original) {
    const name = `exchange-${++sent}`;
    const marked = { ...original, headers: { ...original.headers, "user-agent": name } };
    const results = [await observe(sides[0].proxy, marked), await observe(sides[1].proxy, marked)];
    exchanges.push({ name, site, label, request: original, results });
    return results[0].response;
  }

  return {
    /** The context for `sendTo`. Each request goes to both processes, and returns the response with shortcuts. */
    contextOf: (site, label) => ({
      rendered: sides[0].rendered,
      proxy: { ...sides[0].proxy, request: (original) => request(site, label, original) },
    }),
    async change(...changed) {
      for (const side of sides) {
        const before = side.rendered;
        side.rendered = await side.libraries.put(...changed).render();
        await updateMaps(side.proxy, before, side.rendered);
      }
    },
    /** The requests since the last call. `lua` and `conditions` have a value for each process, the reference last. */
    async takeExchanges() {
      const taken = exchanges;
      exchanges = [];
      const names = taken.map(({ name }) => name);
      const logs = await Promise.all(sides.map(({ proxy }) => readLog(proxy, names)));
      return taken.map(({ name, results, ...exchange }) => {
        const lines = logs.map((log) => log.get(name));
        const [fast, reference] = results.map(({ seen, isCompressed }, side) => ({
          ...seen,
          log: comparableLog(JSON.parse(lines[side]), isCompressed),
        }));
        return {
          ...exchange,
          status: fast.status,
          differences: [...differences("", fast, reference)],
          lua: lines.map((line) => luaActions(line)),
          conditions: results.map(({ response }) => Number(response.headers["x-conditions"] ?? 0)),
        };
      });
    },
    close: () => Promise.all(sides.map(({ proxy }) => proxy.close())),
  };
}

export const describe = ({ site, request: { method, path, headers, body, http2, tls } }) =>
  `${titleOf(site)}: ${method} ${path} ${JSON.stringify({ headers, bodyLength: body?.length, http2, tls: Boolean(tls) })}`;

export function assertEqual(exchanges) {
  const unequal = exchanges.filter(({ differences }) => differences.length > 0);
  const kinds = Map.groupBy(unequal, ({ site, differences }) => `${site.name} ${differences[0].split(" ")[0]}`);
  const examples = [...kinds.values()].map(([first]) => [describe(first), ...first.differences].join("\n    "));
  assert.ok(unequal.length === 0, `${unequal.length} requests differ, such as:\n${examples.join("\n")}`);
}
