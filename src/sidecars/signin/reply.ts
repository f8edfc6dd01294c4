/** The result of a step, and the pages that users see. */
export interface Reply {
  readonly status: 200 | 204 | 302 | 400 | 401 | 403 | 503;
  /** For HAProxy's access log and the metrics. */
  readonly reason: string;
  readonly location?: string;
  /** Set-Cookie values. */
  readonly cookies?: readonly string[];
  readonly page?: string;
  /** Logged as a warning. It must hold no secret. */
  readonly problem?: string;
}

const escapeHtml = (text: string): string => text.replaceAll(/[&<>"']/g, (match) => `&#${match.charCodeAt(0)};`);

/** A failure offers a link instead of redirecting, so that it cannot cause a loop. */
export function formatPage(title: string, text: string, url?: string, label = "Try again"): string {
  const link = url === undefined ? "" : `<p><a href="${escapeHtml(url)}">${label}</a></p>\n`;
  const head = `<!doctype html>\n<html lang="en">\n<meta charset="utf-8">\n<title>${title}</title>\n`;
  return `${head}<h1>${title}</h1>\n<p>${escapeHtml(text)}</p>\n${link}`;
}

export const unavailable = (problem: string, retryUrl?: string): Reply => ({
  status: 503,
  reason: "provider_unavailable",
  page: formatPage("Sign-in is unavailable", "The identity provider does not respond. Try again later.", retryUrl),
  problem,
});
