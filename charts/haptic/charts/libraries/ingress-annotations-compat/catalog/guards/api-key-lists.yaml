# Reads the Secrets with API keys. Their entry `keys` has one KEY or KEY:CONSUMER on each line.
templateSnippets:
  util-api-key-limit:
    template: |
      {% const MaxAPIKeys = 60000 %}

  util-api-key-records:
    template: |
      {%%
        // What routes need to know of a Secret. Replacing a key does not change it, so they do not run again.
        type APIKeySummary record {
          // `excess` says that there are too many keys, or is "".
          id, excess string
          isEmpty bool
          // Line numbers, as in APIKeys.
          ambiguous, skipped []int
        }
      %%}

  util-api-keys:
    template: |
      {%- import "util-api-key-limit" for MaxAPIKeys -%}
      {%- import "util-characters" for Alphanumeric, ConsistsOf -%}
      {%%
        type APIKeys struct {
          // By key. A key's first consumer counts.
          Consumers map[string]string
          // The numbers of the lines that give a key another consumer.
          Ambiguous []int
          // The numbers of the lines that are neither a key, a comment nor empty.
          Skipped []int
        }

        const whiteSpace, symbols = " \t\f\r", " !\"#$%&'()*+,-./:;<=>?@[\\]^_`{|}~"

        // It stops after more than MaxAPIKeys. A regular expression for each line would exceed the work budget.
        var ParseAPIKeys = func(text string) APIKeys {
          parsed, count := APIKeys{Consumers: map[string]string{}}, 0
          for position, line := range split(text, "\n") {
            if count > MaxAPIKeys {
              break
            }
            key, consumer := strip(line), ""
            if key == "" or hasPrefix(key, "#") {
              continue
            }
            isValid := true
            if colon := index(key, ":"); colon >= 0 {
              key, consumer = key[:colon], strip(key[colon + 1:])
              isValid = key != "" and ConsistsOf(consumer, Alphanumeric + symbols, 0, 256)
            }
            if not isValid or indexAny(key, whiteSpace) >= 0 {
              parsed.Skipped = append(parsed.Skipped, position + 1)
            } else if parsed.Consumers not contains key {
              parsed.Consumers[key] = consumer
              count++
            } else if parsed.Consumers[key] != consumer {
              parsed.Ambiguous = append(parsed.Ambiguous, position + 1)
            }
          }
          return parsed
        }
      %%}

  # Publishes the keys of the Secret `props.secret`, once for all routes that use it.
  route-data-200-api-keys:
    incremental: {mode: function, group: route-data, effects: [publishValue]}
    template: |
      {%- import "util-api-key-limit" for MaxAPIKeys -%}
      {%- import "util-api-key-records" for APIKeySummary -%}
      {%- import "util-api-keys" for APIKeys, ParseAPIKeys -%}
      {%- import "util-read-secret" for ReadSecret -%}
      {%- import "util-route-credentials" for PublishAPIKeys -%}
      {%%-
        parsed, excess := ParseAPIKeys(ReadSecret(props.secret)["keys"]), ""
        if len(parsed.Consumers) > MaxAPIKeys {
          parsed = APIKeys{}
          excess = sprintf("has more than %d API keys. Remove some, or use external auth", MaxAPIKeys)
        }
        shared.Return(APIKeySummary{
          id: PublishAPIKeys("Secret " + props.secret, "", parsed.Consumers),
          excess: excess, isEmpty: not parsed.Consumers, ambiguous: parsed.Ambiguous, skipped: parsed.Skipped,
        })
      -%%}
