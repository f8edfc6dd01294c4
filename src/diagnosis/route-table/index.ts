/** The route table: which route and certificate a request meets, and who can use a route. */
export { type Access, describeChecks } from "./access.ts";
export type { Certificate, OfferedCertificate } from "./certificates.ts";
export { findUnusedBackends } from "./unused-backends.ts";
export type { Choice } from "./choices.ts";
export { describeCondition } from "./conditions.ts";
export { coversHost, listCoveringNames, wildcardOf } from "./hosts.ts";
export { addressIn, containsAll, mergeNetworks, type Network, readAddressLists, toCidr } from "./maps/address-lists.ts";
export { linesOf } from "./maps/config-rules.ts";
export { gatewayOfServer } from "./maps/shared-hosts.ts";
export { bundledRouteMaps, impliedLooser, type StepEntry } from "./maps/step-descriptions.ts";
export { type Port, publicPort } from "./ports.ts";
export { coversPath, hasFlag, measureSpecificity, ownPodPortOf, type Route, servesHost } from "./routes.ts";
export { RouteTable } from "./table.ts";
