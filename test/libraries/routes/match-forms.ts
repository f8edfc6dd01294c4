/** The ways in which each API can write a rule for one request, beside wider rules for another Service. */
import { native } from "../annotations/fixtures.ts";
import { backendRef, route } from "../gateway/objects.ts";
import { ingress } from "../harness/index.ts";

export const REQUEST = { path: "/admin/users", headers: { "x-team": "a" } };

interface Site {
  readonly host: string;
  /** Versions of one object. Each sends REQUEST to the Service admin. */
  readonly forms: Readonly<Record<string, object>>;
  /** Versions of another object. Each sends REQUEST to the Service web, unless one of the forms takes it. */
  readonly neighbours: Readonly<Record<string, object[]>>;
}

const GATEWAY_HOST = "shop.gateway.test";
const toService = (name: string, ...matches: object[]) =>
  route(name, [{ matches, backendRefs: [backendRef(name)] }], { hostnames: [GATEWAY_HOST] });
const prefix = (value: string, more = {}) => ({ path: { type: "PathPrefix", value }, ...more });
const expression = (value: string) => ({ path: { type: "RegularExpression", value } });
const team = (value: string) => ({ headers: [{ name: "x-team", value }] });

const gateway: Site = {
  host: GATEWAY_HOST,
  forms: {
    prefix: toService("admin", prefix("/admin")),
    "exact path": toService("admin", { path: { type: "Exact", value: REQUEST.path } }),
    expression: toService("admin", expression("/adm.*")),
    header: toService("admin", prefix("/admin", team("a"))),
    "header at the root": toService("admin", prefix("/", team("a"))),
    method: toService("admin", prefix("/admin", { method: "GET" })),
  },
  neighbours: {
    "a prefix": [toService("web", prefix("/"))],
    headers: [toService("web", prefix("/"), prefix("/", team("b")), prefix("/admin", team("b")))],
    "an expression": [toService("web", prefix("/"), expression("/.*[.]png"))],
  },
};

const byExpression = (name: string, pattern: string, service = name) =>
  ingress(name, { [`~shop.test${pattern}`]: service }, {}, native({ "path-type": "regex" }));
const root = ingress("web", { "shop.test/": "web" });

const ingresses: Site = {
  host: "shop.test",
  forms: {
    prefix: ingress("admin", { "shop.test/admin": "admin" }),
    "exact path": ingress("admin", { [`=shop.test${REQUEST.path}`]: "admin" }),
    expression: byExpression("admin", "/adm.*s"),
    "expression with a literal start": byExpression("admin", "/admin(/|$)(.*)"),
  },
  neighbours: {
    "a prefix": [root],
    "an expression": [root, byExpression("images", "/.*[.]png", "web")],
    "an expression for all paths": [
      ingress("web", { "shop.test/(.*)": "web" }, {}, { "nginx.ingress.kubernetes.io/use-regex": "true" }),
    ],
  },
};

export const SITES = { HTTPRoute: gateway, Ingress: ingresses };

/** Every edit from one form to another. */
export const editsOf = ({ forms }: Site) =>
  Object.entries(forms).flatMap(([from, before]) =>
    Object.entries(forms)
      .filter(([to]) => to !== from)
      .map(([to, after]) => ({ title: `${from} to ${to}`, before, after })),
  );
