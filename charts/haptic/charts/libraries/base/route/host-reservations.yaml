# With extraContext.reserveHosts, a host belongs to the namespace of the oldest object that names it or its wildcard.
templateSnippets:
  util-reservation-record:
    template: '{% type HostReservation record { namespace, age string } %}'

  util-host-reservation:
    template: |
      {%- import "util-object-records" for KubeObject -%}
      {%- import "util-reservation-record" for HostReservation -%}
      {%%
        // For a snippet of the stage before routes-*. The scope separates listeners that do not share hosts.
        var ReserveHost = func(scope string, host string, namespace string, age string) {
          reservation := HostReservation{namespace: namespace, age: age}
          shared.PublishRanked("host-reservations", scope + " " + host, age, reservation)
        }

        // Takes the reservations of a host and of the wildcards that cover it, which may be nil. Records an Event if
        // the host belongs to another namespace.
        var IsReservedForOthers = func(object KubeObject, host string, reservations []HostReservation) bool {
          oldest := reservations | filter(each => not isNil(each)) | sort_by([]string{"age"})
          if not oldest or oldest[0].namespace == object.metadata.namespace {
            return false
          }
          problem := "The host " + toJSON(host) + " is reserved for another namespace and is not served."
          if renderSubject.mode == "admission" {
            fail(problem + " Use another host.")
          }
          recordEvent(object, "HostReserved", problem + " Use another host.")
          return true
        }
      %%}

  util-reserve-hosts:
    template: |
      {%- import "util-host-reservation" for ReserveHost -%}
      {%%
        // `isShared` says that the host is on the address of the Ingresses.
        type HostClaim record { scope, host, age string; isShared bool }

        // Reserves each host. A host-reservation-ages-* snippet may first lower the age of the `claims`.
        var ReserveHosts = func(namespace string, claims []HostClaim) {
          _ = render_glob "host-reservation-ages-*" inherit_context
          for claim in claims {
            ReserveHost(claim.scope, claim.host, namespace, claim.age)
          }
        }
      %%}
