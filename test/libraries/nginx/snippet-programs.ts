/** Generates server and configuration snippets within the supported grammar, and requests for them. */
import * as fc from "fast-check";

const pick = fc.constantFrom;
/** A tagged template whose placeholders are arbitraries. */
const text = (parts, ...holes) => fc.tuple(...holes).map((values) => String.raw(parts, ...values));
const some = (directive, maxLength) => fc.array(directive, { maxLength, size: "max" }).map((list) => list.join("\n"));
const weighted = (...pairs) => fc.oneof(...pairs.map(([weight, arbitrary]) => ({ weight, arbitrary })));

const variable = pick(
  "$uri",
  "$args",
  "$request_uri",
  "$arg_q",
  "$http_x_in",
  "$request_method",
  "$v",
  "$W",
  "$cookie_c",
);
const value = fc.oneof(
  pick("a", "0", "1", '""', `"a; 'b' {c}"`, String.raw`'it\'s'`, "a#b", "${v}x", "$1", "$scheme://$host$is_args"),
  text`"<${variable}>"`,
);
const pattern = pick(
  "^/a",
  "^/a/(.*)$",
  String.raw`\.php$`,
  "^/(a|b)(/.*)?$",
  "^/b/",
  '"^/([a-z]{3})/"',
  "^",
  "^/$",
  "x",
);
const target = pick("/b/$1", "/a/x", "/c", "/app/$1?n=1", "/c?", "/b/y?p=$1", "/new$uri", "/app/z?k=$arg_q?");
const header = pick("X-A", "X-B", "X-Pod", "Cache-Control");

const action = weighted(
  [4, text`set ${pick("$v", "$w")} ${value};`],
  [4, text`rewrite ${pattern} ${target} ${pick("", "last", "break", "redirect", "permanent")};`],
  [1, text`rewrite ${pattern} ${pick("https://other.test/$1", "$scheme://other.test$request_uri?")};`],
  [
    1,
    text`return ${pick("403", "404", "204", "410", '200 "v=$v $uri"', "301 /moved$request_uri", "https://x.test/$1")};`,
  ],
  [1, pick("break;", "set $args s=1;", "# return 500;")],
);
const responseHeader = fc.oneof(
  text`add_header ${header} ${value} ${pick("", "always")};`,
  text`more_set_headers ${pick("", '-s "403 404"', "-s 200")} "${header}: m${variable}";`,
  text`more_clear_headers ${pick("X-Pod", "X-A", "X-Po*")};`,
  text`expires ${pick("epoch", "max", "off")};`,
);
const setting = fc.oneof(
  text`proxy_set_header ${pick("X-In", "X-Out")} ${value};`,
  text`${pick("allow", "deny")} ${pick("127.0.0.9", "127.0.0.8/30", "127.0.0.0/8", "10.0.0.0/8", "all")};`,
  pick("proxy_hide_header X-Pod;"),
);
const condition = fc.oneof(
  variable,
  text`${variable} ${pick("=", "!=")} ${pick("GET", "1", '""', "/a", "$v")}`,
  text`${variable} ${pick("~", "~*", "!~", "!~*")} ${pattern} `,
);
/** NGINX accepts one `expires` in a block. */
const block = (directive, length) =>
  some(directive, length).map((body) => {
    let count = 0;
    return body.replaceAll(/^expires .*/gm, (line) => (count++ === 0 ? line : ""));
  });
const conditional = (directive) =>
  text`if (${condition}) { ${block(directive, 2).map((body) => body.replaceAll(/^(?=expires)/gm, " "))}
}`;
const locationBody = block(
  weighted([3, action], [3, responseHeader], [2, setting], [3, conditional(fc.oneof(action, responseHeader))]),
  5,
);
const match = pick(
  "= /a",
  "/a/",
  "^~ /b",
  "/c",
  "~ ^/a/(x|y)",
  String.raw`~* \.PHP$`,
  "/app/z",
  "= /app/z",
  "~ ^/new(/.*)",
);
const ending = pick("", "return 200 $uri;", "proxy_pass http://other.default.svc:80;");
const locations = fc
  .uniqueArray(fc.tuple(match, locationBody, ending), { maxLength: 3, selector: ([first]) => first })
  // NGINX redirects /a to a proxied /a/, which HAPTIC does not.
  .map((list) => list.map(([at, body, end]) => `location ${at} {\n${body}\n${at === "/a/" ? "" : end} }`).join("\n"));
const serverBody = block(weighted([1, action], [3, responseHeader], [1, setting], [2, conditional(action)]), 3);

const request = fc.record({
  path: text`${pick("/", "/a", "/a/x", "/A/y.php", "/b/x", "/c", "/app", "/app/z", "/%61/p%20q", "/b//x+y", "/apple")}${pick("", "?q=1", "?z&Q=/a/k")}`,
  method: pick("GET", "GET", "POST"),
  headers: pick({}, { "x-in": "1" }, { "x-in": "/a/b", cookie: "d=2; c=1" }),
  from: pick("127.0.0.1", "127.0.0.9", "127.0.0.10"),
});

export const program = fc.record({
  server: text`set $v ""; set $w 1;
${serverBody}
${locations}`,
  root: locationBody,
  app: locationBody,
  hasRoot: fc.boolean(),
  requests: fc.array(request, { minLength: 8, maxLength: 8 }),
});
