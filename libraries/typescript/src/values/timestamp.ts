/**
 * Parses the timestamps that `"x-equality": "timestamp"` compares. Unlike
 * `Date`, it requires an offset, rejects invalid dates and keeps nanoseconds.
 *
 * @module
 */

/** The named groups of a format. */
type Parts = Record<string, string | undefined>;

const RFC_3339 =
  /^(?<year>\d{4})-(?<month>\d\d)-(?<day>\d\d).(?<hour>\d\d):(?<minute>\d\d):(?<second>\d\d)(\.(?<fraction>\d+))?(?<zone>Z|[+-]\d\d:\d\d)$/i;
const RFC_2822 =
  /^\s*((mon|tue|wed|thu|fri|sat|sun),\s*)?(?<day>\d\d?)\s+(?<month>[a-z]{3})\s+(?<year>\d{4}|\d\d)\s+(?<hour>\d\d):(?<minute>\d\d)(:(?<second>\d\d))?\s+(?<zone>[+-]\d{4}|UT|GMT|[ECMP][SD]T|[A-IK-Z])(\s*\([^()]*\))*\s*$/i;
const FORMATS = [
  RFC_3339,
  createIsoFormat("-", ":"),
  createIsoFormat("", ""),
  RFC_2822,
];

const MONTHS = "jan feb mar apr may jun jul aug sep oct nov dec".split(" ");

/** The offsets of named zones in hours. Every other name stands for UTC. */
const ZONES: Record<string, number> = {
  EDT: -4,
  EST: -5,
  CDT: -5,
  CST: -6,
  MDT: -6,
  MST: -7,
  PDT: -7,
  PST: -8,
};

const NANOSECONDS = 1_000_000_000n;

/** Returns the nanoseconds since 1970, or `undefined` for an invalid timestamp. */
export function parseTimestamp(text: string): bigint | undefined {
  const parts = FORMATS.map((format) => format.exec(text)?.groups).find(
    Boolean,
  );
  if (!parts) return undefined;

  const date = parseDate(parts);
  const offset = parseOffset(parts.zone);
  if (date === undefined || offset === undefined) return undefined;

  const hour = Number(parts.hour);
  const minute = Number(parts.minute ?? 0);
  const second = Number(parts.second ?? 0);
  if (hour > 23 || minute > 59 || second > 60) return undefined;

  date.setUTCHours(hour, minute - offset, second);
  const instant = BigInt(date.getTime() / 1000) * NANOSECONDS;
  if (second < 60) return instant + parseFraction(parts);

  // A leap second ends a month, and counts as its last nanosecond.
  const endsMonth = date.toISOString().includes("-01T00:00:00");
  return endsMonth ? instant - 1n : undefined;
}

/** Creates the extended ISO 8601 format, or the basic one without separators. */
function createIsoFormat(dash: string, colon: string): RegExp {
  const day =
    `(?<month>\\d\\d)${dash}(?<day>\\d\\d)|(?<ordinal>\\d{3})|W(?<week>\\d\\d)${dash}(?<weekday>[1-7])`;
  const time =
    `(?<hour>\\d\\d)(${colon}(?<minute>\\d\\d)(${colon}(?<second>\\d\\d))?|(?=[.,]))([.,](?<fraction>\\d+))?`;
  const zone = `(?<zone>Z|[+-]\\d\\d((${colon})?\\d\\d)?)`;

  return new RegExp(`^(?<year>\\d{4})${dash}(${day})T${time}${zone}$`);
}

/** Returns the start of the day in UTC, if that day exists. */
function parseDate(parts: Parts): Date | undefined {
  let year = Number(parts.year);
  if (parts.year!.length === 2) year += year < 50 ? 2000 : 1900;

  if (parts.week) {
    // A week belongs to the year of its Thursday, and the first has January 4.
    const firstThursday = 8 - (createDate(year, 0, 4).getUTCDay() || 7);
    const thursday = firstThursday + (Number(parts.week) - 1) * 7;
    if (createDate(year, 0, thursday).getUTCFullYear() !== year) {
      return undefined;
    }

    return createDate(year, 0, thursday + Number(parts.weekday) - 4);
  }

  if (parts.ordinal) {
    const date = createDate(year, 0, Number(parts.ordinal));
    return date.getUTCFullYear() === year ? date : undefined;
  }

  const namedMonth = MONTHS.indexOf(parts.month!.toLowerCase());
  const month = namedMonth === -1 ? Number(parts.month) - 1 : namedMonth;
  const date = createDate(year, month, Number(parts.day));
  return date.getUTCMonth() === month ? date : undefined;
}

/** Creates a date. `Date.UTC` would add 1900 to a year below 100. */
function createDate(year: number, month: number, day: number): Date {
  return new Date(new Date(0).setUTCFullYear(year, month, day));
}

/** Returns the offset of a zone in minutes, if it is valid. */
function parseOffset(zone: string): number | undefined {
  const match = /^([+-])(\d\d):?(\d\d)?$/.exec(zone);
  if (!match) return (ZONES[zone.toUpperCase()] ?? 0) * 60;

  const hours = Number(match[2]);
  const minutes = Number(match[3] ?? 0);
  if (hours > 25 || minutes > 59) return undefined;

  const sign = match[1] === "-" ? -1 : 1;
  return sign * (hours * 60 + minutes);
}

/** Returns the fraction of the time's last unit, in nanoseconds. */
function parseFraction({ fraction = "0", minute, second }: Parts): bigint {
  let unit = NANOSECONDS;
  if (second === undefined) unit *= 60n;
  if (minute === undefined) unit *= 60n;

  return BigInt(fraction) * unit / 10n ** BigInt(fraction.length);
}
