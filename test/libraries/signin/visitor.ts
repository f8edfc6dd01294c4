/** A client with a cookie jar that follows redirects through HAProxy and the provider. */
import { send } from "../harness/index.ts";

const PAGE_LOAD = { accept: "text/html", "sec-fetch-mode": "navigate", "sec-fetch-dest": "document" };
const SCRIPT = { accept: "application/json", "sec-fetch-mode": "cors", "sec-fetch-dest": "empty" };

/** `sendToSite` takes the options of a request for any host but the provider. */
export function createVisitor(sendToSite) {
  const jars = new Map();
  const jar = (host) => jars.get(host) ?? jars.set(host, new Map()).get(host);

  async function request(url, kind = PAGE_LOAD) {
    const { hostname, host, port, pathname, search } = new URL(url);
    const cookies = jar(hostname);
    const cookie = Array.from(cookies, (pair) => pair.join("=")).join("; ");
    const options = { host, path: pathname + search, headers: { ...kind, ...(cookie && { cookie }) } };
    const response = await (hostname === "127.0.0.1"
      ? send(hostname, { ...options, port: Number(port) })
      : sendToSite(options));
    for (const line of response.headers["set-cookie"] ?? []) {
      const [pair, name, value] = /^([^=]+)=([^;]*)/.exec(line);
      if (value === "") cookies.delete(name);
      else if (pair.length <= 4_096) cookies.set(name, value);
    }
    const { location } = response.headers;
    return { ...response, url, next: location && new URL(location, url).href };
  }

  /** Signs in as `user` when asked. Stops before a URL that contains `stopAt`. */
  async function visit(url, user, stopAt) {
    for (let hops = 0; hops < 12; hops++) {
      const response = await request(url.includes("/interaction/") && user ? `${url}?user=${user}` : url);
      if (!response.next || (stopAt && response.next.includes(stopAt))) return response;
      url = response.next;
    }
    throw new Error(`a redirect loop at ${url}`);
  }

  return {
    jar,
    request,
    visit,
    script: (url) => request(url, SCRIPT),
    /** Deletes the session, which leaves the same cookies that count after its expiry. */
    dropSession(host) {
      for (const name of jar(host).keys()) if (/haptic-sso-\w+(-\d)?$/.test(name)) jar(host).delete(name);
    },
  };
}
