package imip

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/protocol/calendar"
	"github.com/quorumail/quorumail/protocol/calendar/calservice"
	"github.com/quorumail/quorumail/protocol/calendar/jscalendar"
	"github.com/quorumail/quorumail/protocol/jmap/calendars"
	"github.com/quorumail/quorumail/protocol/jmap/push"
)

const (
	// An alarm is sent if it is at most maxLead before its event, or maxLag after it.
	maxLead, maxLag = 32 * 24 * time.Hour, 24 * time.Hour
	// maxAlarms bounds the alarms of one item that are sent.
	maxAlarms = 20
)

// alarm is a VALARM that shows a reminder (RFC 5545 §3.6.6).
type alarm struct {
	id           string
	offset       calendar.Duration
	isFromEnd    bool
	at           time.Time // of an absolute trigger
	acknowledged time.Time // RFC 9074 §6.1
}

// alarmsOf returns the alarms of an item, and none if the event is cancelled or the user has declined.
func alarmsOf(home *calservice.Home, user *calservice.Party, item *calendar.Component) (list []alarm) {
	if item.Keyword("STATUS") == "CANCELLED" || strings.EqualFold(home.Attendee(item, user).Param("PARTSTAT"), "DECLINED") {
		return nil
	}
	all := jscalendar.Alarms(item)
	for _, id := range slices.Sorted(maps.Keys(all)) {
		c := all[id]
		if action := c.Keyword("ACTION"); action != "DISPLAY" && action != "AUDIO" || len(list) == maxAlarms {
			continue
		}
		a := alarm{id: id, acknowledged: c.Time("ACKNOWLEDGED").Wall,
			isFromEnd: strings.EqualFold(c.Prop("TRIGGER").Param("RELATED"), "END")}
		var err error
		if a.offset, err = calendar.ParseDuration(c.Value("TRIGGER")); err != nil {
			a.at = c.Time("TRIGGER").Wall // it is always in UTC (RFC 5545 §3.8.6.3)
		}
		if err == nil || !a.at.IsZero() {
			list = append(list, a)
		}
	}
	return list
}

// lead returns about how long before its event an alarm is due.
func (a alarm) lead() time.Duration {
	if !a.at.IsZero() || a.offset.Days < -int(maxLead/(24*time.Hour)) {
		return maxLead
	}
	const clockChange = 2 * time.Hour
	return min(maxLead, clockChange-a.offset.Exact-time.Duration(a.offset.Days)*24*time.Hour)
}

// due returns the time of an alarm for an instance.
func (a alarm) due(o *calendar.Object, in calendar.Instance, floating *time.Location) time.Time {
	if !a.at.IsZero() {
		return a.at
	}
	base := in.Start
	if a.isFromEnd {
		base = in.End
	}
	if a.offset.Days != 0 { // days are nominal (RFC 5545 §3.3.6)
		local := o.In(base, in.Local, floating)
		local.Wall = local.Wall.AddDate(0, 0, a.offset.Days)
		base = o.Instant(local, floating)
	}
	return base.Add(a.offset.Exact)
}

// addEvent adds the reminders of an event that fall into the plan.
func (p *plan) addEvent(home *calservice.Home, c *calservice.Calendar, e *calservice.Entry) error {
	o, err := home.Object(c, e)
	if err != nil {
		return err
	}
	user, err := home.Party(home.Account.Address)
	if err != nil {
		return err
	}
	alarms, lead := map[*calendar.Component][]alarm{}, time.Duration(0)
	for _, item := range o.Items() {
		alarms[item] = alarmsOf(home, user, item)
		for _, a := range alarms[item] {
			lead = max(lead, a.lead())
		}
	}
	options := home.Options(c)
	instances, err := o.Instances(calendar.Range{Start: p.from.Add(-maxLag), End: p.until.Add(lead)}, options)
	series := jscalendar.Open(o, options.Budget)
	type absolute struct {
		item *calendar.Component
		id   string
	}
	isPlanned := map[absolute]bool{} // an absolute alarm of a series is for its next instance only
	for _, in := range instances {
		for _, a := range alarms[in.Item] {
			at, key := a.due(o, in, options.Floating), absolute{in.Item, a.id}
			isOver := !a.at.IsZero() && !in.ID.IsZero() && in.End.Before(at)
			if at.After(p.from) && !at.After(p.until) && at.After(a.acknowledged) && !isPlanned[key] && !isOver {
				isPlanned[key] = !a.at.IsZero()
				p.add(reminder{at, alertFor(calendars.EventID(c.Owner, e), series, in, a)})
			}
		}
	}
	return err
}

func alertFor(eventID string, series *jscalendar.Series, in calendar.Instance, a alarm) push.Alert {
	// The plan keeps the alert, and a substring would keep the whole text of the event.
	alert := push.Alert{EventID: eventID, UID: series.Object.UID, AlertID: strings.Clone(a.id),
		Title: strings.Clone(oneLine(in.Item.Text("SUMMARY"))), Start: in.Start}
	if !in.ID.IsZero() {
		alert.RecurrenceID = jscalendar.FormatLocal(series.RecurrenceID(in.ID))
	}
	return alert
}
