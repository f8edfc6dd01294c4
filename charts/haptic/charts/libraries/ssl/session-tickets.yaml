# OpenSSL encrypts session tickets with one key for a worker's whole life. Anyone with that key can decrypt all
# recorded TLS 1.2 sessions that had a ticket. Without tickets, sessions resume from HAProxy's cache.
templatingSettings:
  extraContext:
    # Issues session tickets although their key changes only with a reload.
    tlsSessionTickets: false

templateSnippets:
  # The option is set for each bind, because HAProxy 3.0 cannot undo a global one for a user's bind with its own keys.
  util-session-tickets:
    template: |
      {%%
        // Adds no-tls-tickets to the options of a TLS bind, unless its key changes or the operator wants tickets.
        var WithTicketOption = func(options string) string {
          // AWS-LC replaces its key every two days, and cannot resume TLS 1.3 without tickets.
          hasChangingKey := capabilities.uses_aws_lc or options contains "tls-ticket-keys"
          if hasChangingKey or extraContext.tlsSessionTickets {
            return options
          }
          return options + " no-tls-tickets"
        }
      %%}
