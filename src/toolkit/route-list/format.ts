/** The list of routes as a table with one line for each. */
import { STAND_IN_ISSUER } from "../../common/stand-in-issuer.ts";
import { describeChecks } from "../../diagnosis/route-table/index.ts";
import type { ListedBackend, ListedCertificate, ListedRoute, ListedTls } from "./list.ts";

type Columns = Readonly<Record<string, (route: ListedRoute) => string>>;

/** A longer cell shifts the rest of its own line, instead of widening all lines. */
const MAX_COLUMN_WIDTH = 48;

const joinDistinct = (texts: readonly string[]): string => [...new Set(texts)].join(", ");

/** Objects must not inject terminal escapes. */
const removeControls = (text: string): string => text.replaceAll(/\p{Cc}/gu, " ");

function describeMatch({ match, path, conditions }: ListedRoute): string {
  const marks: Partial<Record<ListedRoute["match"], string>> = { exact: "=", regex: "~" };
  const place = match === "default" ? "(default)" : `${marks[match] ?? ""}${path}`;
  return conditions.length === 0 ? place : `${place} if ${conditions.join(" and ")}`;
}

function describeBackend({ name, service = name, percent }: ListedBackend): string {
  return percent === undefined ? service : `${service} (${Number(percent.toFixed(1))}%)`;
}

const describeCertificate = ({ object, isAssumed }: ListedCertificate): string =>
  object.replace(/^Secret /, "") + (isAssumed ? " (assumed)" : "");

function describeCertificates({ tls, ports }: ListedRoute): string {
  if (tls.length === 0 && ports.some(({ protocol }) => protocol === "tls")) return "(passthrough)";
  return joinDistinct(tls.flatMap(({ certificates }) => certificates.map(describeCertificate)));
}

function describeClientCa({ clientCa }: ListedTls): string {
  if (clientCa === undefined) return "-";
  const subjects = clientCa.subjects.map((subject) => (subject === `CN=${STAND_IN_ISSUER}` ? "(assumed)" : subject));
  return subjects.join("; ");
}

function describeAccess(route: ListedRoute): string {
  const texts = describeChecks(route);
  const needsParentheses = (index: number): boolean => texts.length > 1 && route.checks[index]!.length > 1;
  return route.doubt ?? texts.map((text, index) => (needsParentheses(index) ? `(${text})` : text)).join(", and ");
}

const COLUMNS: Columns = {
  HOST: ({ host }) => host || "*",
  PATH: describeMatch,
  PORTS: ({ ports }) => ports.map(({ protocol, port }) => `${protocol}:${port}`).join(","),
  OWNER: ({ object }) => object,
  BACKEND: ({ backends, answers }) =>
    answers === undefined ? backends.map(describeBackend).join(", ") : `(answers ${answers})`,
  OPEN: ({ open }) => open,
  ACCESS: describeAccess,
  CERTIFICATE: describeCertificates,
};

const WIDE_COLUMNS: Columns = {
  ...COLUMNS,
  TLS: ({ tls }) =>
    joinDistinct(tls.map(({ minVersion: min, maxVersion: max }) => (min === max ? min : `${min}-${max}`))),
  "CLIENT CA": ({ tls }) => joinDistinct(tls.map(describeClientCa)),
};

/** An object's routes often have the same cause, which then appears once. */
function formatCauses(routes: readonly ListedRoute[]): string {
  const lines = routes.flatMap(({ object, answers, causes = [] }) =>
    causes.map((cause) => `${removeControls(`${object} answers ${answers}: ${cause}`)}\n`),
  );
  return lines.length === 0 ? "" : `\n${[...new Set(lines)].join("")}`;
}

export function formatRoutes(routes: readonly ListedRoute[], isWide: boolean): string {
  const columns = isWide ? WIDE_COLUMNS : COLUMNS;
  const toCells = (route: ListedRoute): string[] =>
    Object.values(columns).map((describe) => removeControls(describe(route)) || "-");
  const lines = [Object.keys(columns), ...routes.map(toCells)];
  const widths = lines[0]!.map((_, column) =>
    lines.reduce((width, cells) => Math.max(width, Math.min(cells[column]!.length, MAX_COLUMN_WIDTH)), 0),
  );
  const align = (cells: readonly string[]): string =>
    cells.map((cell, column) => cell.padEnd(widths[column]!)).join("  ");
  return lines.map((cells) => `${align(cells).trimEnd()}\n`).join("") + formatCauses(routes);
}
