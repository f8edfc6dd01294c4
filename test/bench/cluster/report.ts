/** Compares the results with the targets. `results` maps a size to the figures of `haptic` and `traefik`. */
import { options } from "./options.ts";

const CHANGES = ["new Ingress", "new TLS Ingress", "new HTTPRoute", "endpoint change", "certificate renewal"];
const round = (value) => Number(value.toPrecision(3));

export function printFigures(size, proxies) {
  const rows = {};
  for (const [proxy, figures] of Object.entries(proxies))
    for (const [name, value] of Object.entries(figures)) (rows[name] ??= {})[proxy] = round(value);
  console.log(`\n${size} routes (${options.kind}); times are medians in ms`);
  console.table(rows);
}

export function printTargets(results) {
  const [smallest] = options.sizes;
  const rows = {};
  for (const size of options.sizes) {
    const { haptic, traefik = {} } = results[size];
    const add = (name, value, limit, isMinimum = false) => {
      if (Number.isNaN(value)) return;
      rows[`${size}: ${name}`] = {
        value: round(value),
        target: `${isMinimum ? ">=" : "<="} ${limit}`,
        met: isMinimum ? value >= limit : value <= limit,
      };
    };
    for (const name of ["new Ingress", "new TLS Ingress"])
      add(`${name}, with / without webhook`, haptic[name] / haptic[`${name}, no webhook`], 2.5);
    add("writes admitted in a burst", haptic["burst: admitted"], 100, true);
    add("TLS / plain Ingress", haptic["new TLS Ingress"] / haptic["new Ingress"], 2);
    add("HTTPRoute / Ingress", haptic["new HTTPRoute"] / haptic["new Ingress"], 2);
    add("endpoint change / write to watch", haptic["endpoint change"] / haptic["API write to watch"], 2);
    add("cold start / Traefik", haptic["cold start"] / traefik["cold start"], 1.5);
    add("controller MiB", haptic["controller MiB"], options.gateway ? 400 : 500);
    add("throughput / minimal HAProxy", haptic["requests/s"] / haptic["requests/s, minimal HAProxy"], 0.8, true);
    add("reloads", haptic.reloads, 0);
    if (size > smallest)
      for (const name of CHANGES) add(`${name} / at ${smallest}`, haptic[name] / results[smallest].haptic[name], 1.5);
  }
  console.table(rows);
}
