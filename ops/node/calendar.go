package node

import (
	"time"

	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/protocol/calendar/calservice"
)

// openCalendars creates the service behind CalDAV, JMAP for Calendars and scheduling by mail.
func (n *node) openCalendars() {
	lookup := n.directory.Lookup
	n.calendars = calservice.New(calservice.Config{Store: n.replica, SeesSite: n.seesSite, Now: time.Now, Guard: &n.calendarMail,
		Zone:     func() *time.Location { return config.SiteTimeZone.From(lookup) },
		Language: func() string { return string(config.NoticeLanguages.From(lookup)[0]) }})
}
