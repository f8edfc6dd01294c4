/** The list of `haptic routes`: each route with its owner, backends, access checks and TLS settings. */
export { formatRoutes } from "./format.ts";
export { listRoutes, type RouteSource } from "./list.ts";
