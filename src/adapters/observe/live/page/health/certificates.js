/** The Certificates view. */
import { counted, link, make } from "../dom.js";
import { bindKeys } from "../frame.js";
import { chip, muted, objectName, validity } from "./cells.js";
import { SEARCH_KEY, startTable } from "./table.js";

/**
 * @typedef {import("./table.js").Row & { hosts: string[], moreHosts: number, notAfter: string, daysLeft: number,
 *   issuer?: string, note?: { cause: string, fix: string }, routes: number }} Certificate
 */

/** @param {NonNullable<Certificate["note"]>} note */
const noteOf = ({ cause, fix }) =>
  make("p", { class: "note" }, chip("issuer not sent"), " ", make("small", { text: `${cause} ${fix}` }));

/** @type {import("./table.js").Column<Certificate>[]} */
const columns = [
  { label: "Source", name: "object", isSortable: true, draw: ({ object }) => [objectName(object)] },
  {
    label: "Hosts",
    name: "hosts",
    draw: ({ hosts, moreHosts }) => [hosts.join(", "), moreHosts === 0 ? "" : muted(` and ${moreHosts} more`)],
  },
  {
    label: "Issuer",
    name: "issuer",
    draw: ({ issuer, note }) => [...(issuer ? [issuer] : []), ...(note ? [noteOf(note)] : [])],
  },
  {
    label: "Validity",
    name: "expiry",
    isSortable: true,
    draw: ({ notAfter, daysLeft, findings }) => [
      validity({ notAfter, daysLeft, ...(findings[0] && { finding: findings[0] }) }),
      " ",
      make("small", { text: notAfter.slice(0, 10) }),
    ],
  },
  {
    label: "Used by",
    name: "routes",
    isSortable: true,
    draw: ({ object, routes }) => [link("routes", { object }, counted(routes, "route"))],
  },
];

startTable({
  view: "certificates",
  title: "Certificates",
  noun: "certificate",
  searchHint: "Secret, host, issuer or finding",
  columns,
  whenEmpty: () => "No route has a certificate of its own.",
});
bindKeys(SEARCH_KEY);
