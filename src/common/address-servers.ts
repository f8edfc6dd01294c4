/**
 * The bundled libraries give a DNS name one server for each address that it may have: `NAME`, `NAME_addr2` and so on.
 * Only HAProxy knows how many are in use, so tools and reports count them as the one server `NAME`.
 */
const SUFFIX = /_addr\d$/;

export const isFurtherAddress = (server: string): boolean => SUFFIX.test(server);

export const firstServerOf = (server: string): string => server.replace(SUFFIX, "");

/** The address of such a server until a script in HAProxy gives it one from DNS. */
export const UNRESOLVED = "255.255.255.255";
