/**
 * Options with which a Valkey client resolves names to IPv4 and IPv6 addresses. Its default is IPv4 alone, and its
 * fallback would switch to IPv6 alone after the first lost connection.
 */
export const ANY_ADDRESS_FAMILY = { family: 0, familyFallback: { enabled: false } } as const;
