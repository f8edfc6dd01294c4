/**
 * Template functions for dates and times. Incremental snippets are cached, so they cannot call those that read the
 * clock.
 */
import { TemplateFault } from "../../runtime/faults.ts";
import { hostObject, type HostObject } from "../../runtime/host.ts";
import type { Runtime } from "../../runtime/runtime.ts";
import { define, type TemplateFunction } from "../define.ts";
import { durationOf, makeDuration, nanosecondsOf } from "../../runtime/durations.ts";
import { type Civil, formatLayout, MONTHS, DAYS, parseLayout } from "./layouts.ts";

const SECOND = 1_000_000_000n;
/** The range of JavaScript's Date, in nanoseconds before and after 1970. */
const MAX_NANOSECONDS = 8_640_000_000_000_000n * 1_000_000n;
/** Go's zero time, January 1st of year 1, in nanoseconds since 1970. */
const ZERO = -62_135_596_800n * SECOND;

interface Zone {
  readonly name: string;
  /** Seconds east of UTC at an instant, and the abbreviation used then. */
  at(ms: number): { readonly offset: number; readonly abbreviation: string };
}

const UTC: Zone = { name: "UTC", at: () => ({ offset: 0, abbreviation: "UTC" }) };

const fixedZone = (offset: number, abbreviation: string): Zone => ({
  name: abbreviation,
  at: () => ({ offset, abbreviation }),
});

/** Looks up an IANA time zone. `Local` is UTC, because output must not depend on the machine. */
function zoneOf(name: string): Zone {
  if (name === "" || name === "UTC" || name === "Local") return UTC;
  let format: Intl.DateTimeFormat;
  let short: Intl.DateTimeFormat;
  try {
    format = new Intl.DateTimeFormat("en-US", { timeZone: name, timeZoneName: "longOffset" });
    short = new Intl.DateTimeFormat("en-GB", { timeZone: name, timeZoneName: "short" });
  } catch {
    throw new TemplateFault(`unknown time zone ${JSON.stringify(name)}`, "use UTC or a name like Europe/Rome");
  }
  const part = (from: Intl.DateTimeFormat, ms: number): string =>
    from.formatToParts(ms).find((each) => each.type === "timeZoneName")?.value ?? "";
  return {
    name,
    at: (ms) => {
      const found = /([+-])(\d\d):(\d\d)(?::(\d\d))?/.exec(part(format, ms));
      const seconds = found === null ? 0 : Number(found[2]) * 3600 + Number(found[3]) * 60 + Number(found[4] ?? 0);
      return { offset: found?.[1] === "-" ? -seconds : seconds, abbreviation: part(short, ms) };
    },
  };
}

const floorDiv = (a: bigint, b: bigint): bigint => (a % b < 0n ? a / b - 1n : a / b);

function civil(ns: bigint, zone: Zone): Civil {
  const ms = Number(floorDiv(ns, 1_000_000n));
  const { offset, abbreviation } = zone.at(ms);
  const seconds = floorDiv(ns, SECOND);
  const local = new Date(Number(seconds) * 1000 + offset * 1000);
  const year = local.getUTCFullYear();
  const start = new Date(0);
  start.setUTCFullYear(year, 0, 1);
  return {
    year,
    month: local.getUTCMonth() + 1,
    day: local.getUTCDate(),
    hour: local.getUTCHours(),
    minute: local.getUTCMinutes(),
    second: local.getUTCSeconds(),
    nanosecond: Number(ns - seconds * SECOND),
    offset,
    zone: abbreviation,
    weekday: local.getUTCDay(),
    yearDay: Math.floor((local.getTime() - start.getTime()) / 86_400_000) + 1,
  };
}

/** Converts calendar fields to nanoseconds since 1970. Fields may overflow: month 13 is next January. */
function instant(
  parts: readonly [year: number, month: number, day: number, hour: number, minute: number, second: number],
  nanosecond: number,
  zone: Zone,
): bigint {
  const [year, month, day, hour, minute, second] = parts;
  const at = new Date(0);
  at.setUTCFullYear(year, month - 1, day);
  at.setUTCHours(hour, minute, second);
  const local = at.getTime();
  if (Number.isNaN(local)) throw new TemplateFault("date: the year is out of range");
  // The UTC offset depends on the instant being computed, so look it up twice. In a daylight-saving gap either offset
  // will do.
  const guess = zone.at(local - zone.at(local).offset * 1000).offset;
  return BigInt(local - guess * 1000) * 1_000_000n + BigInt(nanosecond);
}

interface TimeValue {
  readonly ns: bigint;
  readonly zone: Zone;
}

const times = new WeakMap<object, TimeValue>();

function timeOf(time: unknown): TimeValue {
  const value = typeof time === "object" && time !== null ? times.get(time) : undefined;
  if (value === undefined) {
    throw new TemplateFault("expected a Time", "create one with date(…), parseTime(…) or unixTime(…)");
  }
  return value;
}

function makeTime(ns: bigint, zone: Zone): HostObject {
  if (ns > MAX_NANOSECONDS || ns < -MAX_NANOSECONDS) throw new TemplateFault("the time is out of range");
  const parts = (): Civil => civil(ns, zone);
  const step = (unit: unknown): bigint => nanosecondsOf(unit);
  /** Rounding counts from the zero time, as in Go. */
  const rest = (to: bigint): bigint => (((ns - ZERO) % to) + to) % to;
  const made = hostObject("Time", {
    String: (): string => formatLayout("2006-01-02 15:04:05.999999999 -0700 MST", parts()),
    Format: (layout: string): string => formatLayout(layout, parts()),
    Date: (): number[] => {
      const { year, month, day } = parts();
      return [year, month, day];
    },
    Clock: (): number[] => {
      const { hour, minute, second } = parts();
      return [hour, minute, second];
    },
    Year: (): number => parts().year,
    Month: (): string => MONTHS[parts().month - 1]!,
    Day: (): number => parts().day,
    Hour: (): number => parts().hour,
    Minute: (): number => parts().minute,
    Second: (): number => parts().second,
    Nanosecond: (): number => parts().nanosecond,
    Weekday: (): string => DAYS[parts().weekday]!,
    YearDay: (): number => parts().yearDay,
    Unix: (): number => Number(floorDiv(ns, SECOND)),
    UnixNano: (): number | bigint => (Number.isSafeInteger(Number(ns)) ? Number(ns) : BigInt.asIntN(64, ns)),
    UTC: (): HostObject => makeTime(ns, UTC),
    IsZero: (): boolean => ns === ZERO,
    After: (other: unknown): boolean => ns > timeOf(other).ns,
    Before: (other: unknown): boolean => ns < timeOf(other).ns,
    Equal: (other: unknown): boolean => ns === timeOf(other).ns,
    Sub: (other: unknown): HostObject => makeDuration(ns - timeOf(other).ns),
    Add: (duration: unknown): HostObject => makeTime(ns + nanosecondsOf(duration), zone),
    AddDate: (years: number | bigint, months: number | bigint, days: number | bigint): HostObject => {
      const at = parts();
      const moved = [
        at.year + Number(years),
        at.month + Number(months),
        at.day + Number(days),
        at.hour,
        at.minute,
        at.second,
      ] as const;
      return makeTime(instant(moved, at.nanosecond, zone), zone);
    },
    Truncate: (unit: unknown): HostObject => makeTime(step(unit) <= 0n ? ns : ns - rest(step(unit)), zone),
    Round: (unit: unknown): HostObject => {
      const to = step(unit);
      if (to <= 0n) return makeTime(ns, zone);
      return makeTime(ns - rest(to) + (2n * rest(to) >= to ? to : 0n), zone);
    },
  });
  times.set(made, { ns, zone });
  return made;
}

/** Formats a time as Kubernetes does: RFC 3339 with whole seconds. */
export const kubernetesTime = (ms: number): string => new Date(ms).toISOString().replace(/\.\d+Z$/, "Z");

/** The render time in milliseconds. Throws TemplateFault if the run has no clock. */
function clockOf(runtime: Runtime, name: string): number {
  const now = runtime.now();
  if (now === undefined) throw new TemplateFault(`${name} is not available: this run has no clock`);
  return now;
}

type DateParts = [number, number, number, number, number, number, number];

export const timeFunctions: readonly TemplateFunction[] = [
  define({
    name: "now",
    signature: "func() Time",
    doc: "Returns the render time, which is constant within a render. Not available in incremental snippets, which can use `timeHasPassed`. The template runs again in the first render after the result changes; time alone does not trigger a render.",
    examples: [['{{ now().Format("2006-01-02") }}', "2026-11-30"]],
    clock: true,
    run: (runtime: Runtime) => makeTime(BigInt(Math.trunc(clockOf(runtime, "now"))) * 1_000_000n, UTC),
  }),
  define({
    name: "cycleTimeBucket",
    signature: "func(seconds int, layout string) string",
    doc: "Rounds the render time down to a multiple of seconds and formats it in UTC. Not available in incremental snippets. The template runs again in the first render after the result changes; time alone does not trigger a render.",
    examples: [['{{ cycleTimeBucket(1200, "15:04") }}', "07:40"]],
    clock: true,
    run: (runtime: Runtime, seconds: number | bigint, layout: string) => {
      if (seconds <= 0) throw new TemplateFault("cycleTimeBucket: seconds must be positive");
      runtime.dependOnTimeBucket(Number(seconds) * 1000);
      const now = BigInt(Math.trunc(clockOf(runtime, "cycleTimeBucket") / 1000));
      return formatLayout(layout, civil((now - (now % BigInt(seconds))) * SECOND, UTC));
    },
  }),
  define({
    name: "date",
    signature:
      "func(year int, month int, day int, hour int, min int, sec int, nsec int, location string) (Time, error)",
    doc: 'Builds a Time. Out-of-range parts carry over, so month 13 is the next January. The location is an IANA name such as "Europe/Rome"; "", "Local" and "UTC" all mean UTC. An unknown location is an error.',
    examples: [
      ['{{ date(2026, 3, 1, 12, 0, 0, 0, "UTC").Format("Mon, 2 Jan 2006 15:04 MST") }}', "Sun, 1 Mar 2026 12:00 UTC"],
      ['{{ date(2026, 7, 1, 12, 0, 0, 0, "Europe/Rome").UTC() }}', "2026-07-01 10:00:00 +0000 UTC"],
    ],
    run: (_: Runtime, y: number, mo: number, d: number, h: number, mi: number, s: number, ns: number, at: string) => {
      const zone = zoneOf(at);
      const [year, month, day, hour, minute, second, nanosecond] = [y, mo, d, h, mi, s, ns].map(Number) as DateParts;
      return makeTime(instant([year, month, day, hour, minute, second], nanosecond, zone), zone);
    },
  }),
  define({
    name: "parseTime",
    signature: "func(layout string, value string) (Time, error)",
    doc: "Parses a time with a Go layout (reference time: Mon Jan 2 15:04:05 2006 -0700). An empty layout tries RFC 3339 and other common formats.",
    examples: [
      ['{{ parseTime("2006-01-02 15:04", "2026-11-30 07:55").Unix() }}', "1796025300"],
      ['{{ parseTime("", "2026-11-30T07:55:00+01:00").UTC().Hour() }}', "6"],
      ['{% var _, err = parseTime("2006-01-02", "soon") %}{{ err }}', 'parseTime: cannot parse "soon" as "2006-01-02"'],
    ],
    run: (_: Runtime, layout: string, value: string) => {
      const layouts = layout === "" ? USUAL : [layout];
      for (const [i, each] of layouts.entries()) {
        try {
          const t = parseLayout(each, value);
          const zone = t.offset === 0 ? UTC : fixedZone(t.offset, t.zone);
          return makeTime(instant([t.year, t.month, t.day, t.hour, t.minute, t.second], t.nanosecond, zone), zone);
        } catch (error) {
          if (i === layouts.length - 1) throw error;
        }
      }
      return null;
    },
  }),
  define({
    name: "unixTime",
    signature: "func(sec int, nsec int) Time",
    doc: "Returns the UTC time for a Unix timestamp.",
    examples: [["{{ unixTime(86400, 0) }}", "1970-01-02 00:00:00 +0000 UTC"]],
    run: (_: Runtime, sec: number, nsec: number) => makeTime(BigInt(sec) * SECOND + BigInt(nsec), UTC),
  }),
  define({
    name: "parseDuration",
    signature: "func(text string) (Duration, error)",
    doc: "Parses a duration with the units h, m, s, ms, us and ns.",
    examples: [
      ['{{ parseDuration("1h30m").Minutes() }} {{ parseDuration("1500ms") }}', "90 1.5s"],
      ['{% var _, err = parseDuration("5 apples") %}{{ err }}', 'parseDuration: "5 apples" is not a duration'],
    ],
    run: (_: Runtime, text: string) => {
      const ns = durationOf(text);
      if (ns === undefined) {
        throw new TemplateFault(
          `parseDuration: ${JSON.stringify(text)} is not a duration`,
          'use a value such as "1h30m" or "500ms"',
        );
      }
      return makeDuration(ns);
    },
  }),
];

const USUAL: readonly string[] = [
  "2006-01-02T15:04:05Z07:00",
  "2006-01-02T15:04:05",
  "2006-01-02 15:04:05",
  "Mon, 02 Jan 2006 15:04:05 MST",
  "Jan _2 15:04:05 2006 MST",
  "2006-01-02",
];
