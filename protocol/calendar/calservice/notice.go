package calservice

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/quorumail/quorumail/protocol/calendar"
	"github.com/quorumail/quorumail/store/calstore"
)

// notice is what a change of a meeting means for the attendees who are invited to the same items.
type notice struct {
	purpose calstore.Purpose
	message *calendar.Object // a REQUEST or a CANCEL with all their items
	// dropped is a CANCEL of single instances, if that is all that changed. Mail has it instead of
	// message, because clients present it better than a new EXDATE.
	dropped *calendar.Object

	isChanged bool // their copies must be updated
	isNotable bool // they must be told

	local, remote []string // who gets mail
}

// audienceKey says to which items of both versions an attendee is invited.
func (g *organizing) audienceKey(who *Party) string {
	var key []byte
	for _, m := range []*meeting{g.old, g.now} {
		if m != nil {
			for _, item := range m.Items() {
				key = strconv.AppendBool(key, g.isInvited(item, who))
			}
		}
	}
	return string(key)
}

func (h *Home) isInvited(item *calendar.Component, who *Party) bool {
	p := h.Attendee(item, who)
	return p != nil && isServerScheduled(p)
}

func (g *organizing) noticeFor(who *Party) (*notice, error) {
	key := g.audienceKey(who)
	if n := g.notices[key]; n != nil && who.Resource == nil { // each room changes the answers in the meeting
		return n, nil
	}
	before, err := indexed(g.viewOf(g.old, who))
	if err != nil {
		return nil, err
	}
	after, err := indexed(g.viewOf(g.now, who))
	if err != nil {
		return nil, err
	}
	n := g.compare(before, after)
	g.notices[key], g.order = n, append(g.order, n)
	return n, nil
}

func (g *organizing) compare(before, after *meeting) *notice {
	wasOn := before != nil && !isAllCancelled(before.Object)
	switch {
	case after == nil:
		return &notice{purpose: calstore.Cancellation, message: g.cancellation(before.Object, before.Items(), 1), isChanged: wasOn, isNotable: wasOn}
	case isAllCancelled(after.Object):
		return &notice{purpose: calstore.Cancellation, message: g.cancellation(after.Object, after.Items(), 0), isChanged: wasOn, isNotable: wasOn}
	case !wasOn:
		return &notice{purpose: calstore.Invitation, message: g.asMessage(after.Object, "REQUEST"), isChanged: true, isNotable: true}
	}
	n := &notice{purpose: calstore.Update, isChanged: digest(before, isShared) != digest(after, isShared), isNotable: g.differs(before, after)}
	if dropped := after.newlyExcluded(before); len(dropped) > 0 {
		if !n.isNotable {
			n.dropped = g.cancellation(before.Object, dropped, 1)
		}
		n.isNotable = true
	}
	n.message = g.asMessage(after.Object, "REQUEST")
	return n
}

// notableProps are the properties, besides the times, of whose change attendees are told.
var notableProps = []string{"SUMMARY", "LOCATION", "DESCRIPTION", "URL", "ATTACH", "CONFERENCE"}

// differs reports whether an instance that after still has, or a rule, is notably different.
func (g *organizing) differs(before, after *meeting) bool {
	for _, item := range slices.Concat(after.Items(), before.Items()) {
		id := idOfItem(item)
		was, existed := before.Instance(id)
		now, exists := after.Instance(id)
		if _, excluded := after.keys(after.Master(), "EXDATE")[after.Key(id)]; !exists && (excluded || !existed) {
			continue
		}
		if existed != exists || !was.Start.Equal(now.Start) || !was.End.Equal(now.End) || isCancelled(was.Item) != isCancelled(now.Item) ||
			slices.ContainsFunc(notableProps, func(name string) bool { return was.Item.Text(name) != now.Item.Text(name) }) {
			return true
		}
	}
	master, was := after.Master(), before.Master()
	return master != nil && (after.isRescheduled(master, before) || fmt.Sprint(ruleOf(master)) != fmt.Sprint(ruleOf(was)) ||
		!isSubset(after.keys(was, "RDATE"), after.keys(master, "RDATE")))
}

// isShared reports whether a change of a property must reach the attendees' copies.
func isShared(p *calendar.Property) bool {
	return !isPersonal(p) && !slices.Contains([]string{"DTSTAMP", "LAST-MODIFIED", "CREATED"}, p.Name)
}

// digest returns some properties of all items, in a form that does not depend on their order.
func digest(m *meeting, wanted func(*calendar.Property) bool) string {
	var lines []string
	for _, item := range m.Items() {
		key := m.Key(idOfItem(item))
		for _, p := range item.Props {
			if wanted(p) {
				params := slices.SortedFunc(slices.Values(p.Params), func(a, b calendar.Param) int { return strings.Compare(a.Name, b.Name) })
				lines = append(lines, fmt.Sprint(key, &calendar.Property{Name: p.Name, Params: params, Value: p.Value}))
			}
		}
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}

// viewOf returns the part of a meeting to which somebody is invited, or nil (RFC 6638 §3.2.6).
func (h *Home) viewOf(m *meeting, who *Party) *calendar.Object {
	if m == nil {
		return nil
	}
	var items, others []*calendar.Component
	for _, item := range m.Items() {
		if h.isInvited(item, who) {
			items = append(items, item)
		} else {
			others = append(others, item)
		}
	}
	if len(items) == 0 {
		return nil
	}
	view := m.WithItems(items...)
	if master := view.Master(); master != nil {
		for _, item := range others {
			master.Add("EXDATE", "").SetTime(idOfItem(item))
		}
	}
	stripPersonal(view, organizerOf(m.Object))
	return view
}

// isPersonal reports whether each participant has their own value of a property (RFC 6638 §3.2.2.1).
func isPersonal(p *calendar.Property) bool {
	return slices.Contains([]string{"TRANSP", "CATEGORIES", "COLOR", "PERCENT-COMPLETE", "COMPLETED"}, p.Name) ||
		strings.HasPrefix(p.Name, "X-MOZ-") || strings.HasPrefix(p.Name, "X-APPLE-TRAVEL") || p.Name == "X-APPLE-DEFAULT-ALARM"
}

// stripPersonal removes what must not pass from one participant to another: alarms, personal
// properties and the parameters of scheduling (RFC 6638 §7). Each item gets the organizer.
func stripPersonal(o *calendar.Object, organizer *calendar.Property) {
	for _, item := range o.Items() {
		item.RemoveComponents(func(c *calendar.Component) bool { return c.Name == "VALARM" })
		item.Props = slices.DeleteFunc(item.Props, func(p *calendar.Property) bool { return isPersonal(p) && p.Name != "TRANSP" })
		if item.Prop("ORGANIZER") == nil {
			item.Props = append(item.Props, organizer.Clone())
		}
		for _, p := range item.Props {
			p.SetParam("SCHEDULE-AGENT").SetParam("SCHEDULE-STATUS").SetParam("SCHEDULE-FORCE-SEND").SetParam(answerStampParam)
		}
	}
}

// asMessage returns a copy of an object as an iTIP message (RFC 5546).
func (h *Home) asMessage(o *calendar.Object, method string) *calendar.Object {
	message := o.Clone()
	message.Root.Props = calendar.NewCalendar().Props
	message.Root.Set("METHOD", method)
	for _, item := range message.Items() {
		item.SetTime("DTSTAMP", calendar.InUTC(h.now))
	}
	return message
}

// cancellation returns a CANCEL of items, with their SEQUENCE raised by so much.
func (h *Home) cancellation(o *calendar.Object, items []*calendar.Component, raise int) *calendar.Object {
	message := h.asMessage(o.WithItems(items...), "CANCEL")
	for _, item := range message.Items() {
		item.Set("STATUS", "CANCELLED")
		item.Set("SEQUENCE", strconv.Itoa(sequenceOf(item)+raise))
	}
	addEnds(message)
	return message
}

// addEnds gives each event a DTEND, because Google ignores a REPLY or CANCEL without one.
func addEnds(o *calendar.Object) {
	x, err := o.Index()
	for _, item := range o.Items() {
		if err != nil || o.Type != calendar.Event || item.Prop("DTEND") != nil {
			continue
		}
		if in, found := x.Instance(idOfItem(item)); found {
			item.Remove("DURATION")
			item.SetTime("DTSTART", in.Local)
			item.SetTime("DTEND", o.In(in.End, in.Local, nil))
		}
	}
}
