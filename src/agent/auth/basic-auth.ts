/** HTTP Basic credentials, the opt-in alternative to mutual TLS between controller and agents. */

export interface BasicCredentials {
  readonly username: string;
  readonly password: string;
}

/** Returns an error message if RFC 7617 forbids the credentials: a colon in the username, or a control character. */
export function checkBasic(
  { username, password }: BasicCredentials,
  usernameName: string,
  passwordName: string,
): string | undefined {
  if (/[:\p{Cc}]/u.test(username)) return `${usernameName} contains a colon or a control character, such as a newline`;
  if (/\p{Cc}/u.test(password)) return `${passwordName} contains a control character, such as a newline`;
  return undefined;
}
