import { test } from "uvu";
import * as assert from "uvu/assert";
import { problems, render } from "./engine.ts";

const files = {
  records: `{%%
    type Fault record { reason string }
    type Named record { name string }
    type Site record { name, type string; port int; isOpen bool; hosts []string; fault Fault; next Site; extra any }
  %%}`,
  sites: `{% import "records" for Site %}{%%
    type Pair struct { Site Site }
    var Read = func(value any) Site { return value }
    var ReadAll = func(value any) ([]Site, bool) { return []Site{Read(value)}, true }
    var NameOf = func(site Site) string { return site.name }
  %%}{% macro Port(site Site) %}{{ site.port }}{% end %}`,
};
const data = { web: { name: "web", port: 80, hosts: ["a"], own: 1 }, odd: { name: 5, port: "81", hosts: "a" } };
const UNTYPED = '{% import "sites" %}';
const TYPED = `{% import "records" for Named, Site %}${UNTYPED}{% site := Read(web) %}`;
const typed = (text) => render(TYPED + text, { files, data });
const errors = (text, more = {}) =>
  problems(text, { files: { ...files, ...more }, data }).map((each) => each.replace(/\d+:\d+: /, ""));

test("a misspelled field is a compile error wherever a record is read, written or built", () => {
  for (const text of [
    "{{ site.nmae }}",
    '{{ site["nmae"] }}',
    "{{ site.next.next.nmae }}",
    '{% site.nmae = "a" %}',
    '{% site["nmae"] = "a" %}',
    "{% _, ok := site.nmae %}",
    '{% _, ok := site["nmae"] %}',
    '{% _ = Site{nmae: "a"} %}',
    '{% _ = []Site{{"nmae": "a"}} %}',
    "{{ Pair{site}.Site.nmae }}",
    "{% all, _ := ReadAll(web) %}{% for each in all %}{{ each.nmae }}{% end %}",
    '{% _ = []Site{site} | filter(each => each.nmae == "") %}',
    '{{ map[string]Site{}["a"].nmae }}',
  ]) {
    assert.equal(errors(TYPED + text), ["Site has no field nmae"], text);
  }
  assert.equal(errors(`${TYPED}{{ site.fault.raeson }}`), ["Fault has no field raeson"]);
});

test("a value of the wrong type is a compile error", () => {
  for (const text of ['{% site.port = "80" %}', "{% _ = Site{name: 1} %}", '{% _ = NameOf(Named{name: "a"}) %}']) {
    assert.match(errors(TYPED + text).join(), /^cannot use /, text);
  }
  assert.equal(typed("{% var named Named = site %}{{ named.name }}"), "web");
});

test("a record has named fields that JSON can hold", () => {
  assert.equal(errors(`${TYPED}{% type Bad record { pairs []Pair } %}`), ["a record cannot hold []Pair"]);
  assert.equal(errors(`${TYPED}{% _ = Named{"a"} %}`), ["missing field name in Named literal"]);
  assert.equal(errors(`${TYPED}{% _ = Named{name: "a", "name": "b"} %}`), ["duplicate field name in Named literal"]);
});

test("fields have their types, and absent ones read as zero values", () => {
  assert.equal(typed('{{ toUpper(site.name) }} {{ site.port + 1 }} {{ site.hosts contains "a" }}'), "WEB 81 true");
  assert.equal(typed('{{ site["type"] == "" }} {{ site.next.next.port }} {{ site.isOpen }}'), "true 0 false");
});

test("an absent field stays nil in an any, a variable and another record", () => {
  const copies = `{%%
    port := site.next.port
    a, b := site.isOpen, site.next.hosts
    copy := Site{port: port, isOpen: a, name: web.missing, hosts: b}
    copy["type"], copy.extra = site["type"], site.isOpen
  %%}`;
  assert.equal(
    typed(`${copies}{{ toJSON(copy) }}`),
    '{"extra":null,"hosts":null,"isOpen":null,"name":null,"port":null,"type":null}',
  );
  assert.equal(typed(`${copies}{{ toJSON([]any{port, site.isOpen, site.fault}) }}`), "[null,null,null]");
  assert.equal(typed('{{ site.isOpen == nil }} {{ fallback(site["type"], "x") }} {{ not site.fault }}'), "true x true");
  assert.equal(typed("{% var none Site %}{% var held any = none %}{{ held == nil }}"), "true");
});

test("a record is the map that it was made from, with its undeclared keys", () => {
  const text = '{% m := merge(web, nil) %}{% Read(m).port = 81 %}{{ m.port }} {{ merge(Read(m), nil)["own"] }}';
  assert.equal(typed(text), "81 1");
});

test("a field that untyped code wrote is converted, or fails where it is read", () => {
  assert.equal(typed('{{ Read(odd).name + "" }} {{ Read(odd).port + 1 }}'), "5 82");
  assert.throws(() => typed("{{ len(Read(odd).hosts) }}"), /type string as a slice in the field "hosts"/);
});

test("a template that does not import a record sees an any", () => {
  const text = `{% site := Read(web) %}{% all, _ := ReadAll(web) %}{{ site.own }} {{ site.port == "80" }} {{ all[0].own }}
    {{- Pair{web}.Site.own }} {{ isNil(site.isOpen) }} {{ Port(site) }} {% site = "other" %}{{ site }}`;
  assert.equal(render(UNTYPED + text, { files, data }), "1 true 11 true 80 other");
});

test("a snippet that inherits a record checks it only after importing its type", () => {
  const caller = `${TYPED}{{ render "hook" inherit_context }}{{ site.port }}`;
  assert.equal(render(caller, { files: { ...files, hook: "{{ site.own }} " }, data }), "1 80");
  const hook = '{% import "records" for Site %}{{ site.own }}';
  assert.equal(errors(caller, { hook }), ["hook:Site has no field own"]);
});

test("a snippet that writes to an inherited record checks it too, and only after importing its type", () => {
  const caller = `${TYPED}{{ render "hook" inherit_context }}{{ site.port }}`;
  const hook = "{% site.own = 2 %}{{ site.own }} ";
  assert.equal(render(caller, { files: { ...files, hook: `{% site = merge(site, nil) %}${hook}` }, data }), "2 80");
  const typed = '{% import "records" for Site %}{% site.own = 2 %}';
  assert.equal(errors(caller, { hook: typed }), ["hook:Site has no field own"]);
});

test("record is still a name", () => {
  assert.equal(render("{% type record int %}{% type N record %}{% var n N = 1 %}{{ n }}"), "1");
  assert.equal(render("{% record := 2 %}{{ record }}"), "2");
});

test.run();
