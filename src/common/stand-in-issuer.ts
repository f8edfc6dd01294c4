/** The issuer of the certificates that stand in for TLS Secrets which a user's files lack. */
export const STAND_IN_ISSUER = "haptic-stand-in";
