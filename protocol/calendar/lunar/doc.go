// Package lunar converts between the Gregorian calendar and the Vietnamese lunisolar calendar, and
// writes yearly lunar recurrence as plain dates that every calendar client understands.
//
// # The calendar
//
// A month begins on the day of a new moon in UTC+7. The month with the December solstice is month 11.
// If there are 13 months from one month 11 to the next, the first of them in which the sun reaches no
// multiple of 30° is a leap month, and repeats the number of the month before it. China applies the
// same rules in UTC+8, so its months sometimes begin a day later, and in 1985 its new year was a month
// later. This package uses UTC+7 for all years, although Vietnam's official calendar followed UTC+8
// for many years before 1968.
//
// The positions of the moon and the sun are from Jean Meeus, Astronomical Algorithms, 2nd edition,
// chapters 49 and 25.
//
// # Data flow
//
//	DTSTART ─ FromSolar ─► Date ─ Anniversary ─► one day per year ─ MakeYearly ─► RDATE properties
//
// The package reads no clock, stores nothing and starts no goroutines.
package lunar
