import { parseArgs } from "node:util";

const { values } = parseArgs({
  options: {
    sizes: { type: "string", default: "1000,10000" },
    kind: { type: "string", default: "ingress" },
    library: { type: "string", multiple: true, default: [] },
    rounds: { type: "string", default: "15" },
    replicas: { type: "string", default: "2" },
    only: { type: "string" },
    expiring: { type: "boolean", default: false },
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
  replicas: Number(values.replicas),
  onlyAdmission: values.only === "admission",
  gateway: values.kind === "httproute",
};

if (!["ingress", "httproute"].includes(options.kind)) throw new Error("--kind must be ingress or httproute");
if (options.only !== undefined && !options.onlyAdmission) throw new Error("--only must be admission");
if (![...options.sizes, options.rounds, options.replicas].every((count) => Number.isInteger(count) && count > 0))
  throw new Error("--sizes, --rounds and --replicas must be positive integers");
