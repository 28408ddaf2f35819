// Conversions between the application's dates and triggerd's days, such as "2027-03-31", in a customer's time zone.
// A "wall time" is a local date and time, as the milliseconds of the same date and time in UTC.

const { failure } = require("./requirements.js");

/** @typedef {string | null | undefined} Zone an IANA name; without one, the zone of this process */

const dayMs = 24 * 60 * 60 * 1000;

/** @type {Map<Zone, Intl.DateTimeFormat>} */
const offsetFormats = new Map();

/**
 * Returns a format that ends with the zone's offset, as in "GMT-07:00". It throws for an unknown zone.
 * @param {Zone} zone
 */
function offsetFormat(zone) {
  let format = offsetFormats.get(zone);
  if (!format) {
    try {
      format = new Intl.DateTimeFormat("en-US", { timeZone: zone ?? undefined, timeZoneName: "longOffset" });
    } catch {
      throw failure(`the time zone "${zone}" is unknown: timeZone must be an IANA name, such as America/New_York`);
    }
    offsetFormats.set(zone, format);
  }
  return format;
}

/** @param {Zone} zone */
function checkZone(zone) {
  offsetFormat(zone);
}

/**
 * Returns how many milliseconds a zone is ahead of UTC at a time.
 * @param {number} time
 * @param {Zone} zone
 */
function offsetAt(time, zone) {
  const [, offset] = offsetFormat(zone).format(time).split("GMT");
  const [hours, minutes = 0, seconds = 0] = offset.slice(1).split(":").map(Number);
  const size = ((hours * 60 + minutes) * 60 + seconds) * 1000;
  return offset.startsWith("+") ? size : -size;
}

/**
 * @param {number} time
 * @param {Zone} zone
 */
function wallTime(time, zone) {
  return new Date(time + offsetAt(time, zone));
}

/**
 * @param {unknown} value
 * @returns {value is Date}
 */
function isValidDate(value) {
  return value instanceof Date && !Number.isNaN(value.getTime());
}

/**
 * Returns the day of a due date. It returns "" for no date, and for one that triggerd can't store.
 * @param {Date | string | null | undefined} due
 * @param {Zone} zone
 */
function dayOf(due, zone) {
  const day = isValidDate(due) ? wallTime(due.getTime(), zone).toJSON()?.slice(0, 10) : due;
  return typeof day === "string" && day >= "1900" ? day : "";
}

/**
 * Returns a date on a day, at the local time of the former date, or else at noon.
 * @param {string | null | undefined} day
 * @param {Date | null | undefined} former
 * @param {Zone} [zone]
 */
function onDay(day, former, zone) {
  checkZone(zone);
  if (!day) return null;
  const timeOfDay = isValidDate(former) ? wallTime(former.getTime(), zone).toISOString().split("T")[1] : "12:00Z";
  const wall = Date.parse(`${day}T${timeOfDay}`);
  if (Number.isNaN(wall)) throw failure("onDay needs a day such as 2027-03-31");

  // If the clocks change around that time, the time may occur twice, or not at all.
  const candidates = [wall - dayMs, wall + dayMs].map((time) => new Date(wall - offsetAt(time, zone)));
  const exact = candidates.find((date) => wallTime(date.getTime(), zone).getTime() === wall);
  return exact ?? candidates.find((date) => dayOf(date, zone) === day) ?? candidates[0];
}

module.exports = { checkZone, dayOf, onDay };
