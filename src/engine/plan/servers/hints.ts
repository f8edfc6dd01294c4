/**
 * The maps from which an HAProxy worker learns which servers are local to its pod. The plan is the same for all pods,
 * so a script in the worker sets the weights. See charts/haptic/charts/libraries/zone-aware-routing/weights.yaml.
 */
import { baseName } from "../files/paths.ts";

/** Keyed by `BACKEND/SERVER`. An entry is a property of its server, and neither routes nor guards a request. */
export const isServerHintsMap = (path: string): boolean => baseName(path) === "haptic-server-hints.map";

/** Keyed by the name of a node. */
export const isNodeZonesMap = (path: string): boolean => baseName(path) === "haptic-node-zones.map";
