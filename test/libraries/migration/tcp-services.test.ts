import { once } from "node:events";
import { connect, createServer } from "node:net";
import { text } from "node:stream/consumers";
import * as assert from "uvu/assert";
import { withGatewayClass } from "../gateway/objects.ts";
import { ingress, trafficSuite, workload } from "../harness/index.ts";
import { defaultCertificate } from "../routes/site.ts";
import { check, contextOf, deployment, findingsOf, settings } from "./controller.ts";

const server = createServer((socket) => socket.on("error", () => {}).pipe(socket));
await once(server.listen(0, "127.0.0.1").unref(), "listening");
const echo = workload({ name: "mail/echo", ...server.address() });

const report = await check([
  echo,
  ingress("mail/web", { "mail.test/": "echo" }),
  deployment("controller", "--tcp-services-configmap=nginx/ports"),
  settings("ports", {
    "21": "mail/echo:80",
    "22": "mail/echo:80:PROXY",
    "23": "mail/echo:80::PROXY",
    "24": "mail/echo:80:PROXY:PROXY",
    "25": "mail/echo:80::other",
  }),
]);
const { extraObjects, haproxy } = report.helmValues;
const HEADER = "PROXY TCP4 192.0.2.1 192.0.2.2 1000 25\r\n";

trafficSuite(
  "migrated TCP services",
  (version) =>
    withGatewayClass({ version, extraContext: { gateway: contextOf(report).gateway } }).put(
      echo,
      extraObjects,
      defaultCertificate,
    ),
  (test) => {
    test("the first PROXY of an entry accepts a header, and the second sends one", async ({ proxy }) => {
      const send = (port: number, data: string) => {
        const { targetPort } = haproxy.service.extraPorts.find((each) => each.port === port);
        return text(connect({ host: proxy.address, port: targetPort, localAddress: "127.0.0.7" }).end(data));
      };
      assert.is(await send(21, "hello"), "hello");
      assert.is(await send(22, `${HEADER}hello`), "hello");
      assert.match(await send(23, "hello"), /^PROXY TCP4 127\.0\.0\.7 .*\r\nhello$/);
      assert.is(await send(24, `${HEADER}hello`), `${HEADER}hello`);
    });

    test("only the entry with an unknown option is lost", () => {
      const lost = findingsOf(report, "ports").filter(({ status }) => status === "lost");
      assert.equal(
        lost.map(({ key }) => key),
        ["25"],
      );
    });
  },
);
