export { refusingBackend, startBackend, startDns } from "./backend.ts";
export { startGrpcAuth } from "./grpc-auth.ts";
export { luaActions, TRACE_LUA } from "./lua-trace.ts";
export { send } from "./proxy.ts";
export { Libraries, type Rendered } from "./render.ts";
export { endpointSlice, ingress, issue, secret, service, serviceBackend, workload } from "./objects.ts";
export { assertRoutes, explainedSuite, forEachVersion, hasFullSize, reasons, trafficSuite } from "./suite.ts";
