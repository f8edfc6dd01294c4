// runner: limit 600 s
import { test } from "uvu";
import { isolated } from "../harness/isolation.ts";
import { apiServers } from "../harness/planes.ts";
import { apiFaultsProof } from "./api.ts";

const network = await isolated(import.meta.filename);
const { real, embedded } = apiServers;
/** Use a real API server if one is available, unless HAPTIC_FAULTS_API=embedded is set. */
const api = real.missing !== undefined || process.env["HAPTIC_FAULTS_API"] === "embedded" ? embedded : real;
apiFaultsProof(test, network, api);

test.run();
