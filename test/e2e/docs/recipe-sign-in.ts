/** The provider and the signed-in browser of the single sign-on recipe. */
import type { Proxy } from "../../libraries/harness/proxy.ts";
import { startProvider } from "../../libraries/signin/provider.ts";
import { createVisitor } from "../../libraries/signin/visitor.ts";

const HOST = "intranet.example.com";
const client = {
  client_id: "intranet",
  client_secret: "replace-me",
  redirect_uris: [`https://${HOST}/oauth2/callback`],
};
const { issuer } = await startProvider([], { configuration: { clients: [client] } });

export const withLocalIssuer = (page: string): string => page.replaceAll("https://id.example.com", issuer);

/** Returns the Cookie header of a signed-in user. */
export async function signInAsAlice(proxy: Proxy): Promise<string> {
  const visitor = createVisitor((options) => proxy.request({ ...options, tls: true }));
  await visitor.visit(`https://${HOST}/`, "alice");
  return Array.from(visitor.jar(HOST), (pair) => pair.join("=")).join("; ");
}
