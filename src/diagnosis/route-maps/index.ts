/** Reads the routes that the bundled libraries encode in their map files. */
export { RouteData } from "./route-data.ts";
export { blockingSource, readMapRoutes } from "./map-routes.ts";
export { gatewayOfServer } from "./shared-hosts.ts";
export { bundledRouteMaps, impliedLooser, type StepEntry } from "./step-descriptions.ts";
