# A request can track one key with each stick counter, so bundled rules leave out those that the user's rules track.
templateSnippets:
  util-stick-counters:
    template: |
      {%%
        // The numbers that follow the keyword in these lines.
        var numbersAfter = func(keyword string, lines []string) []int {
          numbers := []int{}
          for line in lines {
            for found in regexp(keyword + `\s*(\d+)`).FindAllSubmatch(line, -1) {
              numbers = append(numbers, toint(found[1]))
            }
          }
          return numbers
        }

        // A copy of a bundled rule takes no counter.
        const bundledTable = `table (haptic-requests|haptic-successes|client_connections|route_connections)\b`
        var taken = numbersAfter("track-sc", ownLines("track-sc") | reject(line => regex_search(line, bundledTable)))

        // The counter to use in place of `usual`, which is one of:
        //   3, 5, 6, 7  a route's limits on concurrent requests
        //   4           client connections
        //   8, 9        the running requests of the pod and of the route
        //   10          the route's successes
        var StickCounter = func(usual int) int {
          // Each bundled counter that the user has taken moves to the next free one above 10.
          spare := 10
          for counter := 3; counter <= usual; counter++ {
            if taken contains counter {
              spare++
              for taken contains spare {
                spare++
              }
            }
          }
          if taken contains usual {
            return spare
          }
          return usual
        }

        // The value of tune.stick-counters that the bundled rules and the user's need.
        var StickCounterCount = func() int {
          count := 0
          for counter in append([]int{3, 4, 5, 6, 7, 8, 9, 10}, taken...) {
            count = max(count, counter + 1, StickCounter(min(counter, 10)) + 1)
          }
          for own in numbersAfter("tune.stick-counters", ownLines("tune.stick-counters")) {
            count = max(count, own)
          }
          return count
        }
      %%}

  # HAProxy takes the last value, so this follows the user's line. A computed value is left alone.
  global-settings-zzz-stick-counters:
    template: |
      {% import "util-stick-counters" for StickCounterCount %}
      {% if ownLines("tune.stick-counters") | filter(line => regex_search(line, `tune\.stick-counters\s+\d`)) %}
          tune.stick-counters {{ StickCounterCount() }}
      {% end %}
