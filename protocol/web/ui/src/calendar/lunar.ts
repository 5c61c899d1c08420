// The Vietnamese lunar calendar. This is a port of protocol/calendar/lunar, and a test compares the two.
// The Chinese calendar of Intl is no substitute: it is calculated for UTC+8, and differs in years such as 2007 and 2030.
//
// Instants are in days from the start of 1 January 1970 in UTC+7. A month is named by the number of its new moon.

export interface LunarDate {
  month: number;
  day: number;
  /** A leap month follows the ordinary month with the same number. */
  leap: boolean;
}

const dayMs = 86_400_000;
const j2000 = 10957.5 + 7 / 24;
const centuryDays = 36525;
const synodicMonth = 29.530588861;
const firstNewMoon = j2000 + 5.09766;

const sin = (degrees: number) => Math.sin((degrees * Math.PI) / 180);

/** Days, and the multiples of the sun's anomaly, the moon's anomaly and the moon's argument of latitude. */
// biome-ignore format: a table
const newMoonTerms = [
  [-0.4072, 0, 1, 0], [0.17241, 1, 0, 0], [0.01608, 0, 2, 0], [0.01039, 0, 0, 2],
  [0.00739, -1, 1, 0], [-0.00514, 1, 1, 0], [0.00208, 2, 0, 0], [-0.00111, 0, 1, -2],
  [-0.00057, 0, 1, 2], [0.00056, 1, 2, 0], [-0.00042, 0, 3, 0], [0.00042, 1, 0, 2],
  [0.00038, 1, 0, -2], [-0.00024, -1, 2, 0], [-0.00007, 2, 1, 0], [0.00004, 0, 2, -2],
  [0.00004, 3, 0, 0], [0.00003, 1, 1, -2], [0.00003, 0, 2, 2], [-0.00003, 1, 1, 2],
  [0.00003, -1, 1, 2], [-0.00002, -1, 1, -2], [-0.00002, 1, 3, 0], [0.00002, 0, 4, 0],
];

/** The corrections for the planets: days, phase, and the change of the phase per month. */
// biome-ignore format: a table
const planetTerms = [
  [0.000165, 251.88, 0.016321], [0.000164, 251.83, 26.651886], [0.000126, 349.42, 36.412478],
  [0.00011, 84.66, 18.206239], [0.000062, 141.74, 53.303771], [0.00006, 207.14, 2.453732],
  [0.000056, 154.84, 7.30686], [0.000047, 34.52, 27.261239], [0.000042, 207.19, 0.121824],
  [0.00004, 291.34, 1.844379], [0.000037, 161.72, 24.198154], [0.000035, 239.56, 25.513099],
  [0.000023, 331.55, 3.592518],
];

/** By how much the time of the formulas is ahead of UTC, every 20 years from 1900 to 2100. */
const deltaTSeconds = [-3, 21, 24, 33, 51, 64, 69, 85, 113, 157, 203];

/** Interpolates deltaTSeconds for a time in centuries from 2000, and returns days. */
function deltaT(centuries: number): number {
  const at = Math.max(0, (centuries + 1) * 5);
  const i = Math.min(Math.floor(at), deltaTSeconds.length - 2);
  return (deltaTSeconds[i] + (at - i) * (deltaTSeconds[i + 1] - deltaTSeconds[i])) / 86_400;
}

/** Returns the day of a new moon. Number 0 is that of 6 January 2000 (Meeus, Astronomical Algorithms, chapter 49). */
function newMoonDay(k: number): number {
  const t = k / 1236.85;
  const eccentricity = 1 - t * (0.002516 + t * 0.0000074);
  const sun = 2.5534 + 29.1053567 * k - t * t * (0.0000014 + t * 0.00000011);
  const moon = 201.5643 + 385.81693528 * k + t * t * (0.0107582 + t * 0.00001238);
  const latitude = 160.7108 + 390.67050284 * k - t * t * (0.0016118 + t * 0.00000227);
  const node = 124.7746 - 1.56375588 * k + t * t * 0.0020672;
  let at = firstNewMoon + synodicMonth * k + t * t * (0.00015437 - t * 0.00000015);
  at += 0.000325 * sin(299.77 + 0.107408 * k - 0.009173 * t * t) - 0.00017 * sin(node);
  for (const [days, suns, moons, latitudes] of newMoonTerms) {
    at += days * eccentricity ** Math.abs(suns) * sin(suns * sun + moons * moon + latitudes * latitude);
  }
  for (const [days, phase, rate] of planetTerms) at += days * sin(phase + rate * k);
  return Math.floor(at - deltaT(t));
}

/** Returns the twelfth of the ecliptic, from the March equinox, where the sun is at the start of a day (chapter 25). */
function sunSector(day: number): number {
  let t = (day - j2000) / centuryDays;
  t += deltaT(t) / centuryDays;
  const anomaly = 357.52911 + t * (35999.05029 - t * 0.0001537);
  const center =
    (1.914602 - t * (0.004817 + t * 0.000014)) * sin(anomaly) +
    (0.019993 - t * 0.000101) * sin(2 * anomaly) +
    0.000289 * sin(3 * anomaly);
  const aberrationAndNutation = -0.00569 - 0.00478 * sin(125.04 - 1934.136 * t);
  const turns = (280.46646 + t * (36000.76983 + t * 0.0003032) + center + aberrationAndNutation) / 360;
  return Math.floor(12 * (turns - Math.floor(turns)));
}

function moonOf(day: number): number {
  let moon = Math.floor((day - firstNewMoon) / synodicMonth) + 1;
  while (newMoonDay(moon) > day) moon--;
  return moon;
}

/** Returns the month with the December solstice of a Gregorian year. */
function eleventhMonth(year: number): number {
  const afterSolstice = 9;
  const moon = moonOf(Date.UTC(year, 11, 31) / dayMs);
  return sunSector(newMoonDay(moon)) >= afterSolstice ? moon - 1 : moon;
}

/** Among 13 months from one month 11 to the next, the first in which the sun enters no sector is a leap month. */
function leapMonth(first: number, end: number): number {
  if (end - first !== 13) return Number.POSITIVE_INFINITY;
  let leap = first + 1;
  while (leap < end - 1 && sunSector(newMoonDay(leap)) !== sunSector(newMoonDay(leap + 1))) leap++;
  return leap;
}

/** Returns the lunar date of the day that `ms` shows in UTC. */
export function lunarDate(ms: number): LunarDate {
  const day = Math.floor(ms / dayMs);
  const moon = moonOf(day);
  const solarYear = new Date(ms).getUTCFullYear();
  const year = moon >= eleventhMonth(solarYear) ? solarYear + 1 : solarYear;
  const first = eleventhMonth(year - 1);
  const leap = leapMonth(first, eleventhMonth(year));
  const index = moon - first - (moon >= leap ? 1 : 0);
  return { month: ((index + 10) % 12) + 1, day: day - newMoonDay(moon) + 1, leap: moon === leap };
}
