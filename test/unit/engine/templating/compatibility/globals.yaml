# Templates for haproxy.cfg, or for an incremental snippet over `apps`. `a` and `b` are the objects of globals.test.ts.
results of global methods:
  - template: '{% p, err := pathResolver.GetPath("a.map", "map") %}{{ p }}'
    output: 'maps/a.map'
  - template: '{% t, err := planRegistry.Fragment("f", "x\n") %}{{ t }}'
    output: 'x'
  - template: '{% if false %}{% c, err := http.Fetch("u") %}{{ c.(string) }}{% end %}x'
    output: 'x'

resource caches as values:
  - template: '{% s := controller.haproxy_pods %}{{ len(s.List()) }}'
    output: '0'
  - template: '{% s := resources.apps %}{{ len(s.List()) }}'
    output: '2'
  - template: '{{ len(controller["haproxy_pods"].List()) }}'
    output: '0'
  - template: '{% name := "apps" %}{% s, ok := resources[name] %}{% _, other := resources["x"] %}{{ len(s.List()) }} {{ ok }} {{ other }}'
    output: '2 true false'
  - template: '{% s := resource("apps") %}{{ len(s) }} {{ len(s.Fetch("n", "a")) }} {{ s[1].spec.host }} {{ s | map(o => o.metadata.name) | join("") }}'
    output: '2 1 b.example ab'

optional fields:
  - template: '{{ a | dig("spec", "weight") | fallback(1) }} {{ a | dig("spec", "on") | fallback(true) }} {{ b | dig("spec", "weight") | fallback(1) }}'
    output: '0 false 1'
  - template: '{{ a.Spec.On != nil }} {{ b.Spec.On != nil }}'
    output: 'true false'
  - template: '{{ *a.Spec.Weight }}'
    output: '0'
  - template: '{% for o in apps %}{% w := o.Spec.Weight %}{% if w != nil %}{{ *w }}{% else %}-{% end %}{{ w + 1 }}{{ w | fallback(9) }};{% end %}'
    output: '010;-19;'
  - template: '{% macro W(w *int64) %}{{ w == nil }}{% end %}{{ W(a.Spec.Weight) }} {{ W(b.Spec.Weight) }}'
    output: 'false true'

typed pipelines:
  - template: '{{ apps | map(o => o.Spec.Host) | join(",") }}'
    output: 'a.example,b.example'
  - template: '{% for _, p := range apps | flat_map(o => o.Spec.Ports) %}[{{ p.Port }}]{% end %}'
    output: '[80][81]'
  - template: '{{ len(apps | unique_by(o => o.Spec.Host)) }}'
    output: '2'
  - template: '{% g := apps | group_by("metadata.namespace") %}{{ g["n"][0].Spec.Host }}'
    output: 'a.example'
  - template: '{% l := apps | sort_by([]string{"$.metadata.name:desc"}) %}{{ l[0].Spec.Host }}'
    output: 'b.example'
  - template: '{{ apps | filter(o => o.Spec.On != nil) | map(o => o.Metadata.Name) | join(",") }} {{ index_by(apps, o => o.Metadata.Name)["b"].Spec.Host }}'
    output: 'a b.example'
  - template: '{% l, _ := sort_by(apps, "metadata.name:desc") %}{{ l[0].Spec.Host }}'
    output: 'b.example'
  - template: '{{ apps | filter(o => o.metadata.labels["x"] == nil) | flat_map(o => o.spec.ports) | map(p => p.name | fallback("-")) | join(",") }}'
    output: 'h,-'

globals by template kind:
  - template: '{{ renderMode }};'
    output: 'reconcile;reconcile;'
    incremental: true
  - template: '{{ shared.Unique("c", "k", "once") }}'
    output: 'once'
    incremental: true
  - template: 'x{{ render "s" }}'
    output: 'x'
    snippets: {"s": "{% if false %}{{ dig(item, \"a\") }}{% end %}"}
  - template: '{{ len(admissionSubject) }}'
    output: '0'

declaring HAProxy sections:
  - template: '{{ planRegistry.ProfileGroup() }}{% _, e := planRegistry.Profile(map[string]any{"profile": []any{"retries 2"}}) %}{{ e }}'
    contains: 'retries 2'
  - template: '{{ planRegistry.ProfileGroup() }}{% _, e := planRegistry.Profile(map[string]any{"defaultServer": []any{map[string]any{"name": "maxconn", "args": []any{"5"}}}}) %}{{ e }}'
    contains: 'default-server maxconn 5'
  - template: '{% t, e := planRegistry.Backend(map[string]any{"name": "w", "body": []any{"retries 2"}}, "backend w\n retries 2\n") %}{{ e }}{{ t }}'
    output: "backend w\n retries 2"
  - template: '{% t, e := planRegistry.Backend(map[string]any{"name": "w", "servers": []any{map[string]any{"name": "s", "address": "unix@s.sock"}}}, "backend w\n server s unix@s.sock\n") %}{{ e }}{{ t }}'
    output: "backend w\n server s unix@s.sock"

functions that modify an argument:
  - template: '{% c := jsonpathSet(a, "spec.host", "x") %}{{ c.spec.host }} {{ a.Spec.Host }}'
    output: 'x a.example'

list and string functions:
  - template: '{% for _, o := range resource("apps") %}{{ dig(o, "metadata", "name") }}{% end %}'
    output: 'ab'
  - template: '{{ first_seen("a", 1) }} {{ first_seen("a", "1") }}'
    output: 'true false'

parsers, time buckets and secret paths:
  - template: '{{ len(cycleTimeBucket(3600, "2006")) }} {{ len(cycleRandomBytes(3)) }}'
    output: '4 3'
  - template: '{{ pathResolver.GetPath("k", "secret") }}'
    output: 'secrets/k'
