/** The root certificates that browsers trust, as Node.js ships them. */
import tls from "node:tls";

/** In PEM. Node.js loads them on first use. */
export const readPublicRoots = (): string => tls.rootCertificates.join("\n");
