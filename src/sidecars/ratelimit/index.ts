export { runRateLimiter } from "./limiter.ts";
export type { StoreOptions } from "./store.ts";
