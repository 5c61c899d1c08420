package mailflow

import (
	"time"

	"github.com/quorumail/quorumail/ops/config"
)

// readersZone returns the time zone for the times in notifications and findings, and for the hour of
// the quarantine digest. A site that has never set a zone keeps that of the machine.
func (f *Flow) readersZone() *time.Location {
	if _, set := f.Directory.Lookup(config.SiteTimeZone.Name); !set {
		return time.Local
	}
	return config.SiteTimeZone.From(f.Directory.Lookup)
}

func (f *Flow) localNow() time.Time { return time.Now().In(f.readersZone()) }
