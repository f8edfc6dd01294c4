/**
 * `node:http` for modules that the controller loads. An import would evaluate every export, and so load Node's own copy
 * of undici, which takes over 2 MiB of the heap.
 */
export const { Agent, createServer, METHODS, request, validateHeaderName, validateHeaderValue } =
  process.getBuiltinModule("node:http");
