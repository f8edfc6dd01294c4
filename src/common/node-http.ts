/**
 * `node:http` for the controller, the agent and the sidecars. An import would evaluate every export, and so load
 * Node's own copy of undici, which costs 9 MiB.
 */
export const { Agent, createServer, METHODS, request, validateHeaderName, validateHeaderValue } =
  process.getBuiltinModule("node:http");
