package lunar

import (
	"math"
	"time"
)

const daySeconds = 24 * 3600

// Date is a day of the Vietnamese lunar calendar. Year is the Gregorian year in which the lunar year
// begins. A leap month follows the ordinary month with the same number.
type Date struct {
	Year, Month, Day int
	Leap             bool
}

// FromSolar returns the lunar date of the day that t shows in its own location.
func FromSolar(t time.Time) Date {
	year, month, dayOfMonth := t.Date()
	day := dayNumber(year, month, dayOfMonth)
	moon := moonOf(day)
	if moon >= eleventhMonth(year) {
		year++
	}
	s := spanOf(year)
	index := moon - s.first
	if moon >= s.leap {
		index--
	}
	if index < 2 { // months 11 and 12 belong to the year before
		year--
	}
	return Date{Year: year, Month: (index+10)%12 + 1, Day: day - newMoonDay(moon) + 1, Leap: moon == s.leap}
}

// Anniversary returns the Gregorian day, as midnight in UTC, on which d recurs in a lunar year. Every
// year has one: a day of a leap month recurs in the ordinary month with the same number, and day 30
// recurs on day 29 if the month is short.
func (d Date) Anniversary(year int) time.Time {
	if d.Month >= 11 {
		year++
	}
	s := spanOf(year)
	moon := s.first + (d.Month+1)%12
	if moon >= s.leap {
		moon++
	}
	day := min(newMoonDay(moon)+d.Day, newMoonDay(moon+1)) - 1
	return time.Unix(int64(day)*daySeconds, 0).UTC()
}

// span is the months from one month 11 until before the next. Months are named by the numbers of
// their new moons.
type span struct {
	first int
	leap  int // math.MaxInt if there is no leap month
}

// spanOf returns the span that ends in a Gregorian year.
func spanOf(year int) span {
	s := span{first: eleventhMonth(year - 1), leap: math.MaxInt}
	if end := eleventhMonth(year); end-s.first == 13 {
		s.leap = s.first + 1
		for s.leap < end-1 && sunSector(newMoonDay(s.leap)) != sunSector(newMoonDay(s.leap+1)) {
			s.leap++
		}
	}
	return s
}

// eleventhMonth returns the month with the December solstice of a Gregorian year.
func eleventhMonth(year int) int {
	const afterSolstice = 9 // the sector from 270°
	moon := moonOf(dayNumber(year, time.December, 31))
	if sunSector(newMoonDay(moon)) >= afterSolstice {
		moon--
	}
	return moon
}

// moonOf returns the month that has a day.
func moonOf(day int) int {
	moon := int(math.Floor((float64(day)-firstNewMoon)/synodicMonth)) + 1
	for newMoonDay(moon) > day {
		moon--
	}
	return moon
}

func dayNumber(year int, month time.Month, day int) int {
	return int(time.Date(year, month, day, 0, 0, 0, 0, time.UTC).Unix() / daySeconds)
}
