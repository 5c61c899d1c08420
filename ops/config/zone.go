package config

import (
	"time"
	_ "time/tzdata" // A machine need not have the zones.

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/lazy"
)

// SiteTimeZone is where the site's people live, which need not be where its nodes stand.
var SiteTimeZone = newSetting("site.time_zone", "time zone", time.UTC, noRange,
	"Time zone for schedules, for Sieve date tests that specify none, and for the dates of \"quorumail vacation\": a name such as \"Asia/Ho_Chi_Minh\" or an offset such as \"+07:00\".",
	parseZone, func(*time.Location) error { return nil }, (*time.Location).String)

// zoneName leaves out names that mean something else on each machine, such as "Local" and "localtime", and those like "EST" that know no summer time.
var zoneName = lazy.Regexp(`^(UTC|[A-Z]\w+(/[A-Z][\w+-]+)+)$`)

// CheckTimeZone reports why a text is not a value for SiteTimeZone.
func CheckTimeZone(s string) error {
	_, err := parseZone(s)
	return err
}

func parseZone(s string) (*time.Location, error) {
	for _, layout := range []string{"-07:00", "-0700", "-07"} {
		if t, err := time.Parse(layout, s); err == nil {
			_, offset := t.Zone()
			return time.FixedZone(t.Format("-07:00"), offset), nil
		}
	}
	if zoneName().MatchString(s) {
		if zone, err := time.LoadLocation(s); err == nil {
			return zone, nil
		}
	}
	return nil, i18n.Errorf(nil, "config.bad-time-zone", "%q is not a valid time zone: use a form such as Asia/Ho_Chi_Minh, Europe/Berlin, UTC or +07:00", s)
}
