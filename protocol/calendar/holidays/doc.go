// Package holidays writes calendars of public holidays as iCalendar files.
//
// The dates are calculated, the lunar ones with package lunar, so no list needs a yearly update. The
// package reads no clock, stores nothing and starts no goroutines.
package holidays
