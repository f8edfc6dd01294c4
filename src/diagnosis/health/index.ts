/** Rates the health of routes. */
export { assessRow, describeFixedError } from "./routes.ts";
