/** The data of the live page's Routes view. */
export { LiveRoutes } from "./live-routes.ts";
