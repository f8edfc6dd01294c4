/** Listeners with filters, and auth services for them. */
import { startBackend } from "../harness/index.ts";
import { uses } from "../policies/fixtures.ts";
import { backendRef, filter, listener } from "./objects.ts";

/** Allows any Authorization header but `not-NAME`, and returns it as X-User. The user `guest` gets no such header. */
export const startAuth = (name) =>
  startBackend(name, {
    handle({ headers: { authorization } }, response) {
      const isRejected = !authorization || authorization === `not-${name}`;
      response.statusCode = isRejected ? 401 : 200;
      if (!isRejected && authorization !== "guest") response.setHeader("x-user", authorization);
      response.setHeader("x-checked-by", name).setHeader("host", "open.test").end();
    },
  });

export const asks = (name, more = {}) =>
  filter("ExternalAuth", {
    protocol: "HTTP",
    backendRef: backendRef(name),
    http: {
      allowedHeaders: ["x-checked-by", "x-forwarded-for", "x-forwarded-host", "x-real-ip"],
      allowedResponseHeaders: ["X-User", "X-Checked-By"],
    },
    ...more,
  });

export const applies = (policyName) => uses(policyName).filters[0];

/** A listener for NAME.test. */
export const filtered = (name, ...requests) =>
  listener(name, "HTTP", 80, { hostname: `${name}.test`, filters: { requests } });

export const as = (authorization, headers = {}) => ({ headers: { authorization, ...headers } });
