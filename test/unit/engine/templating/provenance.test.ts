import { test } from "uvu";
import * as assert from "uvu/assert";
import {
  createEngine,
  hostObject,
  Provenance,
  runSync,
  type TemplateSource,
} from "../../../../src/engine/templating/index.ts";

const routes = [
  { metadata: { namespace: "a", name: "one" }, paths: ["/", "/x"] },
  { metadata: { namespace: "b", name: "two" }, paths: ["/y"] },
];

/** Lines as `text | template:line:column | object`. */
function explained(files: Readonly<Record<string, string>>): { readonly lines: string[]; readonly plain: string } {
  const sources: TemplateSource[] = Object.entries(files).map(([name, text]) => ({ name, text }));
  const made = (provenance: boolean): { readonly out: string; readonly told: Provenance } => {
    const set = createEngine({
      sources,
      entries: [{ template: "main", kind: "root" }],
      incremental: () => false,
      globals: { root: { resources: { type: "Stores" } }, component: {} },
      hostTypes: {
        Stores: { members: { routes: "Store" } },
        Store: { methods: { List: "func() []any" } },
      },
      provenance,
    });
    assert.equal(
      set.problems.map((problem) => problem.text),
      [],
    );
    const told = new Provenance(set.pieces);
    const store = hostObject("Store", { List: () => routes });
    let out = "";
    const run = set.start("main", {
      globals: { resources: hostObject("Stores", {}, { routes: store }) },
      sink: { text: (chunk) => void (out += chunk), mount: () => undefined },
      due: () => false,
      ...(provenance && { provenance: told }),
    });
    runSync(run);
    return { out, told };
  };
  const { out, told } = made(true);
  const plain = made(false).out;
  const lines = told.linesOf(out);
  assert.is(lines.map(({ text }) => text).join("\n"), plain.replace(/\n$/, ""), "the same text as without");
  return {
    plain,
    lines: lines.map(({ text, origin }) => {
      const object = origin?.object;
      const place = origin === undefined ? "" : `${origin.template}:${origin.line}:${origin.column}`;
      return `${text} | ${place} | ${object === undefined ? "" : `${object.alias} ${object.namespace}/${object.name}`}`;
    }),
  };
}

test("a line rendered inside a loop over routes is traced back to its template line and to the route that produced it", () => {
  const { lines } = explained({
    main: [
      "global",
      "  maxconn 1",
      "{% for _, route := range resources.routes.List() %}",
      "backend {{ route.metadata.name }}",
      "  {% for _, path := range route.paths %}",
      "  path {{ path }}",
      "  {% end %}",
      "{% end %}",
      "listen {{ 1 + 1 }}",
    ].join("\n"),
  });
  assert.equal(
    lines.filter((line) => !line.startsWith(" |")),
    [
      "global | main:1:1 | ",
      "  maxconn 1 | main:2:3 | ",
      "backend one | main:4:1 | routes a/one",
      "  path / | main:6:3 | routes a/one",
      "  path /x | main:6:3 | routes a/one",
      "backend two | main:4:1 | routes b/two",
      "  path /y | main:6:3 | routes b/two",
      "listen 2 | main:9:1 | ",
    ],
  );
});

test("a line printed by a macro or snippet is traced back to that macro's or snippet's source, not to the calling template", () => {
  const { lines } = explained({
    main: '{% import "lib" for Server -%}\n{% for r in resources.routes.List() -%}\n{{ Server(r) }}\n{% end -%}\n{{ render "part" }}!\n{{ render "inner" inherit_context }}',
    lib: "{% macro Server(r any) string -%}\n{%- if true %}server {{ r.metadata.name }}\n  weight 1{% return %}{% end -%}\n{%- end %}",
    part: "\npart",
    inner: "{% x := 1 -%}\ninner {{ x }}",
  });
  assert.equal(
    lines.filter((line) => !line.startsWith(" |")),
    [
      "server one | lib:2:15 | routes a/one",
      "  weight 1 | lib:3:3 | routes a/one",
      "server two | lib:2:15 | routes b/two",
      "  weight 1 | lib:3:3 | routes b/two",
      "part! | part:2:1 | ",
      "inner 1 | inner:2:1 | ",
    ],
  );
});

test("tracing output lines back to their templates does not change the result of len() or toUpper() on a macro's output", () => {
  const { lines } = explained({
    main: '{% macro M %}abc{% end %}{{ len(M()) }}\n{{ M() | toUpper() }}\n{% show itea + "!"; using %}in\nner{% end %}\n{% var s = render "part" %}{{ len(s) }} {{ s }}',
    part: "x\ny",
  });
  assert.equal(lines, [
    "3 | main:1:32 | ",
    "ABC | main:2:17 | ",
    "in | main:3:29 | ",
    "ner! | main:3:14 | ",
    "3 x | main:5:34 | ",
    "y | part:2:1 | ",
  ]);
});

test("templates compiled with source tracking off contain no source tracking code", () => {
  const sources = [{ name: "main", text: "a {{ 1 }}{% macro M %}b{% end %}{{ M() }}" }];
  const options = {
    sources,
    entries: [{ template: "main", kind: "root" as const }],
    incremental: () => false,
    globals: { root: {}, component: {} },
    hostTypes: {},
  };
  const code = (provenance: boolean): string =>
    createEngine({ ...options, provenance })
      .emitted()
      .map(({ text }) => text)
      .join("");
  assert.not.match(code(false), /\$\.(made|told|noted|loops|turn|leave)/);
  assert.match(code(true), /\$\.made/);
});

test.run();
