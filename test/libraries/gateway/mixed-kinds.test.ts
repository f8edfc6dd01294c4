/** HTTPRoutes and GRPCRoutes that share a host. */
import { connect } from "node:http2";
import { text } from "node:stream/consumers";
import * as assert from "uvu/assert";
import { explainedSuite, issue, secret, startBackend, workload } from "../harness/index.ts";
import { backendRef, gateway, listener, podPort, route, routeProblems, rule, withGatewayClass } from "./objects.ts";

const [web, grpc] = await Promise.all([startBackend("web"), startBackend("grpc", { h2c: true })]);
const http = (name: string) => route(`${name}-http`, [rule("/", "web")], { hostnames: [`${name}.test`] });
const rpc = (name: string, rules: object[] = [{ backendRefs: [backendRef("grpc")] }]) =>
  route(`${name}-grpc`, rules, { hostnames: [`${name}.test`] }, "GRPCRoute");

// An object that comes earlier in this list has an earlier creationTimestamp.
const objects = [
  [web, grpc].map((backend) => workload(backend)),
  gateway("edge", [listener("http", "HTTP", 80)]),
  [http("younger"), rpc("younger")],
  [rpc("older"), http("older")],
  [http("service"), rpc("service", [rule({ method: { service: "shop.Cart" } }, "grpc")])],
  [http("method"), rpc("method", [rule({ method: { method: "Get" } }, "grpc")])],
];

// Without a certificate, HAProxy 3.0 warns about the HTTPS listener.
const defaultCertificate = secret("default-certificate", await issue(["default.test"]));

explainedSuite(
  "an HTTPRoute and a GRPCRoute on one host",
  (version) => withGatewayClass({ version }).put(defaultCertificate, ...objects),
  (test) => {
    for (const name of ["younger", "older", "service", "method"]) {
      test(`on a shared host, gRPC calls reach the GRPCRoute and other requests the HTTPRoute (${name})`, async ({
        proxy,
        rendered,
      }) => {
        const port = podPort(rendered);
        const session = connect(`http://${proxy.address}:${port}`);
        const post = async (type: string, path: string) => {
          const headers = { ":method": "POST", ":authority": `${name}.test`, ":path": path, "content-type": type };
          return JSON.parse(await text(session.request(headers).end())).service;
        };
        const reached = await Promise.all([
          post("application/grpc", "/shop.Cart/Get"),
          post("application/grpc+proto", "/shop.Cart/Get"),
          post("application/json", "/orders"),
          proxy.request({ host: `${name}.test`, port }).then(({ outcome }) => outcome),
        ]).finally(() => session.destroy());
        assert.equal(reached, ["grpc", "grpc", "web", "web"]);
        assert.is(routeProblems(rendered, `${name}-http`) + routeProblems(rendered, `${name}-grpc`, "GRPCRoute"), "");
      });
    }
  },
);
