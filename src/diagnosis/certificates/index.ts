/** Validates served certificates as a client would, and traces their files to Secrets. */
export { type CertificateDetails, checkCertificate, isValidForHost, readCertificate } from "./check.ts";
export { type Note, noteMissingIssuer } from "./issuer.ts";
export { type CertificateSettings, secretOfCertificateFile } from "./secrets.ts";
