# Remembers which Authorization header has passed which check, for all threads. The subject of a verdict is everything
# that the check depends on:
#   NAMESPACE/DIGEST OF THE STEP/BASIS/HEADER
# A JWT step names its keys by their content. The basis of a password is the user's entry in annotation-credentials.map
# and its key, as they are at this moment. So a changed key, user or rule gives another subject, and nothing has to be
# invalidated. route-verdicts.lua fills the map, whose keys are the first four digits of the subject's HMAC:
#   SLOT   VALID UNTIL|HMAC|ANONYMOUS CONSUMER|NAMED CONSUMER
templateSnippets:
  global-settings-500-verdicts:
    template: |
      {# The key keeps fast hashes of passwords out of the map. No admission depends on its secrecy. #}
          set-var proc.haptic.verdict_key uuid,sha2,base64

  # Builds the subject of the request, and sets txn.valid_verdict if the map has a current verdict for it.
  route-native-verdicts:
    template: |
      {% import "util-native-form" for NativeACLs, NativeField %}
      {% import "util-native-rules" for AnyCase %}
      {% import "util-optional-maps" for MapPath %}
      {%%
        user := "var(txn.verdict_header),bytes(6),b64dec,field(1,:),sha2,hex,lower,set-var(txn.verdict_user)"
        basis := NativeField("users") + ",concat(/,txn.verdict_user),set-var(txn.verdict_user)"
        basis += ",map_str(" + MapPath("annotation-credentials") + "),concat(/,txn.verdict_user)"
        subject := "var(txn.route_id),field(2,/),concat(/,txn.verdict_check),concat(/,txn.verdict_basis)"
        subject += ",concat(/,txn.verdict_header),set-var(txn.verdict_subject)"
        slot := "hmac(sha256,proc.haptic.verdict_key),bytes(0,18),hex,set-var(txn.verdict_hmac),bytes(0,4)"
        misses := AnyCase(
          "!check", "!has_one_authorization", "!reads_authorization", "!reads_check", "users !reads_user",
          "users !reads_basis", "!finds_verdict", "!verdict_is_current",
        )
        verdict := "map_str(virt@haptic-verdicts),set-var(txn.verdict),field(2,|),strcmp(txn.verdict_hmac)"
        const lists = `concat(\n),set-var(txn.consumers) -m found`
      %%}
          # Basic auth and JWT: pass an Authorization header that Lua has recently accepted for the same check.
          {{ NativeACLs("check", "users") }}
          {# Earlier versions cannot read an in-memory map in more than one frontend. #}
          .if version_atleast(3.2.6)
          acl native_has_one_authorization req.fhdr_cnt(authorization) eq 1
          {# HAProxy would cut a subject that exceeds its buffer. #}
          acl native_reads_authorization req.fhdr(authorization),set-var(txn.verdict_header),length -m int le 8192
          acl native_reads_check {{ NativeField("check") }},set-var(txn.verdict_check) -m found
          acl native_reads_user {{ user }} -m found
          acl native_reads_basis {{ basis }},set-var(txn.verdict_basis) -m found
          acl native_finds_verdict {{ subject }},{{ slot }},{{ verdict }} -m int eq 0
          {# A number is read up to the first other character. #}
          acl native_verdict_is_current date,sub(txn.verdict) -m int lt 0
          http-request set-var(txn.valid_verdict) var(txn.verdict) unless {{ misses }}
          .endif
          acl native_sets_consumer var(txn.valid_verdict),field(4,|),set-var(txn.consumer),{{ lists }}
          acl native_sets_consumer var(txn.valid_verdict),field(3,|),{{ lists -}}
