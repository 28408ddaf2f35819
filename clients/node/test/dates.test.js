const assert = require("node:assert/strict");
const { test } = require("node:test");
const { DateTime } = require("luxon");
const { dayOf, onDay } = require("../lib/dates.js");

test("days and times agree with Luxon around the changes of the clocks", () => {
  const zones = [
    "UTC",
    "Europe/Berlin",
    "America/Havana",
    "America/St_Johns",
    "Australia/Lord_Howe",
    "Pacific/Kiritimati",
  ];
  const days = ["2027-03-14", "2027-03-28", "2027-04-04", "2027-10-03", "2027-10-31", "2027-11-07", "1900-06-01"];
  for (const zone of zones) {
    for (const day of days) {
      for (const time of ["00:00", "02:15", "03:30:15.250", "23:59"]) {
        const former = DateTime.fromISO(`2027-07-01T${time}`, { zone }).toJSDate();
        const date = onDay(day, former, zone);
        // A time that occurs twice has two right dates, so the local times are compared.
        const expected = DateTime.fromISO(`${day}T${time}`, { zone }).toISO({ includeOffset: false });
        assert.equal(DateTime.fromJSDate(date, { zone }).toISO({ includeOffset: false }), expected, zone);
        assert.equal(dayOf(date, zone), day, zone);
      }
    }
  }
});

test("a date stays on its day where the clocks skip the day's last hour", () => {
  const zone = "America/Nuuk";
  const former = DateTime.fromISO("2027-01-10T23:30", { zone }).toJSDate();
  assert.equal(dayOf(onDay("2027-03-27", former, zone), zone), "2027-03-27");
});

test("onDay takes noon without a former date, and rejects what it can't convert", () => {
  assert.deepEqual(onDay("2027-03-31", null, "Asia/Kathmandu"), new Date("2027-03-31T06:15Z"));
  assert.equal(onDay("", new Date(), "UTC"), null);
  assert.throws(() => onDay("2027-03-31", null, "Pacific Time"), /"Pacific Time" is unknown/);
  assert.throws(() => onDay("tomorrow", null, "UTC"), /needs a day/);
});

test("a date that triggerd can't store is no due date", () => {
  for (const due of [null, undefined, new Date(Number.NaN), new Date("0027-03-31"), new Date(8.64e15), "1899-12-31"]) {
    assert.equal(dayOf(due, "Asia/Tokyo"), "");
  }
});
