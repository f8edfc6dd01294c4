/** Rates the health of routes. */
export { describeFixedError } from "./routes.ts";
