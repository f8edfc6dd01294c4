import { parseArgs } from "node:util";

const { values } = parseArgs({
  options: {
    sizes: { type: "string", default: "1000,10000" },
    kind: { type: "string", default: "ingress" },
    library: { type: "string", multiple: true, default: [] },
    rounds: { type: "string", default: "15" },
    tls: { type: "boolean", default: true },
    traefik: { type: "boolean", default: true },
    json: { type: "string" },
    logs: { type: "string" },
    profile: { type: "boolean", default: false },
  },
  allowNegative: true,
});

/** The flags are described in docs/development/benchmarking.md. */
export const options = {
  ...values,
  sizes: values.sizes
    .split(",")
    .map(Number)
    .sort((a, b) => a - b),
  rounds: Number(values.rounds),
  gateway: values.kind === "httproute",
};

if (!["ingress", "httproute"].includes(options.kind)) throw new Error("--kind must be ingress or httproute");
if (![...options.sizes, options.rounds].every((count) => Number.isInteger(count) && count > 0))
  throw new Error("--sizes and --rounds must be positive integers");
