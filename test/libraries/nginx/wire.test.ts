// runner: tier ci
/** Compares framing, header spelling, request targets, cookies and leftover settings with NGINX. */
import { connect } from "node:net";
import { text } from "node:stream/consumers";
import * as assert from "uvu/assert";
import { nginx, site } from "../annotations/fixtures.ts";
import { reasons, startBackend, workload } from "../harness/index.ts";
import { oracleSuite } from "./oracle.ts";

const web = await startBackend("web", {
  handle(_, response) {
    response.setHeader("X-Session-Token", response.req.rawHeaders.find((name) => /^soapaction$/i.test(name)) ?? "-");
    response.setHeader("set-cookie", ["a=1; Domain=Shop.Internal; Path=/App/x", "b=2; Domain=.other.test; Path=/b/c"]);
  },
});

const NESTED = String.raw`
  location ^~ /meta { location = /meta/cards { return 301 /dav/; } return 404; }
  location /a {
    add_header X-Outer 1; more_set_headers "X-More: outer"; return 200 a;
    location /a/b { more_set_headers "X-Inner: 1"; return 200 b; location ~ \.(txt)$ { return 200 $1; } }
    location ^~ /a/c { add_header X-Own 1; return 200 c; }
    location ~ \.css$ { return 200 css; }
    location = /a/exact.php { return 200 exact; }
  }
  location ~ \.(php|txt)$ { return 200 outer; location ~ ^/deep { return 200 deep; } }
  location /office {
    allow 127.0.0.9; deny all;
    location /office/in { proxy_pass http://web.default.svc; }
    location /office/open { allow all; proxy_pass http://web.default.svc; }
  }`;
const buffered = { "proxy-request-buffering": "on" };
const leftover = { "auth-response-headers": "X-User, X-Groups", "auth-method": "POST" };
const cookies = {
  host: { "proxy-cookie-domain": String.raw`~\.internal$ $host`, "proxy-cookie-path": "~^/app /never" },
  groups: { "proxy-cookie-domain": "~^(s)(?P<rest>[a-z]+) $rest.$1.test", "proxy-cookie-path": "~*^/app(/.*) /v2$1" },
  literal: { "proxy-cookie-domain": "other.test $host", "proxy-cookie-path": "/b /$http_x_tenant" },
};
const sites = {
  ...cookies,
  buffered,
  limited: { ...buffered, "proxy-body-size": "4k" },
  paged: { ...buffered, "custom-http-errors": "404", "default-backend": "web" },
  streamed: { "proxy-body-size": "1m" },
  nested: { "server-snippet": NESTED },
  colon: {
    "configuration-snippet": `more_set_headers "X-Frame-Options DENY"; more_set_headers -s "200 404" "X-A b" "X-B: c";
      more_set_headers "Content-Security-Policy default-src https://a.test"; more_set_input_headers "X-In 1";
      more_set_headers X-Session-Token "max-age=1";`,
  },
  leftover,
  misspelled: { ...leftover, "auth-ulr": "http://auth.test/" },
  incomplete: { ...leftover, "auth-signin": "/login" },
  empty: { ...leftover, "auth-url": "" },
};

const exchange = ({ address }, target: string, headers = "") => {
  const socket = connect(8080, address);
  socket.write(`GET ${target} HTTP/1.1\r\nHost: streamed.test\r\nConnection: close\r\n${headers}\r\n`);
  return text(socket);
};

function upload(proxy, name: string, size: number, options = {}) {
  const request = { host: `${name}.test`, method: "PUT", body: "x".repeat(size), pace: { upload: [20] } };
  return proxy.request({ ...request, ...options });
}
const framing = ({ echo }) => [echo.headers["content-length"], echo.headers["transfer-encoding"], echo.body.length];

oracleSuite(
  "the wire",
  [
    workload(web),
    Object.entries(sites).map(([name, annotations]) => site(name, nginx(annotations))),
    site("prefix", { ...nginx(leftover), "ingress.kubernetes.io/auth-url": "http://auth.test/" }),
  ],
  (test) => {
    test("a buffered body of unknown length reaches the pod with its length", async ({ nginx: old, proxy }) => {
      for (const name of ["buffered", "limited", "paged"]) {
        const measured = framing(await upload(old, name, 2000));
        assert.equal(measured, ["2000", undefined, 2000]);
        for (const options of [{}, { http2: true }, { pace: undefined, headers: { "transfer-encoding": "chunked" } }]) {
          assert.equal(framing(await upload(proxy, name, 2000, options)), measured, name);
        }
      }
      assert.is((await upload(proxy, "limited", 5000)).status, 413);
    });

    test("a larger or unbuffered body arrives whole, in chunks", async ({ proxy }) => {
      assert.equal(framing(await upload(proxy, "buffered", 200_000)), [undefined, "chunked", 200_000]);
      assert.equal(framing(await upload(proxy, "streamed", 2000)), [undefined, "chunked", 2000]);
    });

    test("the names in headerCase keep their spelling in both directions", async ({ nginx: old, proxy }) => {
      for (const each of [old, proxy]) {
        assert.match(await exchange(each, "/", "SOAPAction: a\r\n"), "\r\nX-Session-Token: SOAPAction\r\n");
      }
    });

    test("a URL with non-ASCII characters must be encoded", async ({ nginx: old, proxy, same }) => {
      await same("streamed.test/search?q=caf%C3%A9");
      const path = "http://nested.test/a?q=café";
      assert.match(await exchange(old, path), /^HTTP\/1.1 200/);
      assert.match(await exchange(proxy, "/search?q=café"), /^HTTP\/1.1 400/);
      assert.is(JSON.parse(await proxy.logLine("<BADREQ>")).termination, "PR");
    });

    test("nested locations are chosen as in NGINX, and inherit", async ({ same }) => {
      assert.is((await same("nested.test/meta/cards")).status, 301);
      for (const folder of ["meta", "a", "a/b", "a/c", "deep", "other"]) {
        for (const file of ["x", "x.txt", "x.css", "x.php", "exact.php"]) await same(`nested.test/${folder}/${file}`);
      }
      const ignore = ["host"];
      assert.is((await same("nested.test/office/in")).status, 403);
      assert.is((await same("nested.test/office/in", { from: "127.0.0.9", ignore })).outcome, "web");
      assert.is((await same("nested.test/office/open", { ignore })).outcome, "web");
    });

    test("cookies are rewritten with expressions and variables", async ({ same, proxy }) => {
      for (const name of Object.keys(cookies)) await same(`${name}.test`, { headers: { "x-tenant": "blue" } });
      assert.match((await same("host.test")).headers["set-cookie"][0], "Domain=host.test;");
      const { headers } = await proxy.request({ host: "literal.test", headers: { "x-tenant": "a; Max-Age=9" } });
      assert.is(headers["set-cookie"][1].split(";").length, 3);
    });

    test("more_set_headers needs no colon, and a value in its own argument gets a warning", async ({
      same,
      rendered,
    }) => {
      assert.is((await same("colon.test")).headers["x-frame-options"], "DENY");
      assert.ok(reasons(rendered, "Ingress default/colon").includes("UnsupportedDirective"));
    });

    test("the options of a removed auth service close no route", async ({ same, proxy, rendered }) => {
      assert.is((await same("leftover.test")).outcome, "web");
      const { echo } = await proxy.request({ host: "leftover.test", headers: { "x-user": "root", x_groups: "all" } });
      assert.equal([echo.headers["x-user"], echo.headers.x_groups], [undefined, undefined]);
      assert.ok(reasons(rendered, "Ingress default/leftover").includes("AnnotationValueSkipped"));
    });

    test("beside a misspelled, incomplete or invalid guard, they do", async ({ proxy }) => {
      for (const name of ["misspelled", "incomplete", "empty", "prefix"]) {
        assert.is((await proxy.request({ host: `${name}.test` })).status, 503, name);
      }
    });
  },
  { headerCase: ["SOAPAction", "X-Session-Token"], nginxIngress: { classes: [""], strictClasses: [""] } },
);
