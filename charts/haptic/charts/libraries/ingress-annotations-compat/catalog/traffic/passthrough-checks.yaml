# Finds the guards that TLS passthrough would skip. Each passthrough-check-* snippet sees the finished `route`, and
# prints a line for each guard that needs HTTP. Any line closes the route, and the first appears in its Event.
templateSnippets:
  # Guards among the route's steps.
  # Inherits: a, route
  passthrough-check-100-steps:
    template: |
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-annotations" for Networks -%}
      {%- import "util-route-access" for AllowStep, DenyStep -%}
      {%- import "util-route-features" for UserSettings -%}
      {%- import "util-route-filters" for GuardsOfStream -%}
      {%%-
        var annotations Annotations = a
        // The backend enforces these two.
        allowStep := AllowStep(Networks(annotations, "allowlist-source-range"))
        denyStep := DenyStep(Networks(annotations, "denylist-source-range"))
        lost := GuardsOfStream(route.policy) | reject(step => step == allowStep or step == denyStep)
        if not lost {
          return
        }
        stepName := regexp(`\w+`).Find(lost[0])
        show "the access check ", stepName

        // Steps do not record their hook, so this names the user's annotations that may have caused it.
        names := keys(UserSettings(annotations)) | filter(name => annotations.settings[name])
        suspects := names | map(name => annotations.sources[name]) | filter(origin => origin.key != "")
        if protective := suspects | filter(origin => origin.security or origin.guard); protective {
          suspects = protective
        }
        if suspects {
          show " of ", join(suspects | map(origin => origin.key), " or ")
        }
        show "\n"
      -%%}

  # Decisions of hooks that only the HTTP frontends carry out.
  # Inherits: route
  passthrough-check-200-route:
    template: |
      {%%-
        if route.skip or route.backend != route.serviceBackend {
          show "a snippet's decision to remove a path or replace its backend\n"
        }
        // A hook sets a flag for a rule of the HTTP frontends.
        const harmless = `^(https-redirect|hsts|silent|nginx|nginx-snippet|nginx-underscores)$`
        for flag in toStringSlice(route.flags) | reject(each => regex_search(each, harmless)) {
          show "the rule for the route flag ", flag, "\n"
        }
      -%%}

  # Rules of the backend. `inherited` has the Ingress's options for a TCP backend.
  # Inherits: ingress, inherited, path
  passthrough-check-300-backend:
    template: |
      {%- import "ingress-backend" for BackendOptions -%}
      {%- import "util-backend-guards" for BackendRules, Guards, HTTPGuards -%}
      {%%-
        if HTTPGuards(BackendRules(BackendOptions(ingress, inherited, path))) {
          show "an http-request rule of the backend\n"
        }
        // An operator who guards TCP backends too has decided what applies to them.
        if Guards(render_glob "backend-profile-*") and not Guards(render_glob "tcp-backend-profile-*") {
          show "a rule in a backend-profile-* snippet\n"
        }
      -%%}
