package calservice

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/calendar"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/calstore"
)

// organizing is one change of a meeting by its organizer (RFC 6638 §3.2.1).
type organizing struct {
	*Tx
	owner    *Party
	old, now *meeting // nil before the meeting is created, and after it is deleted
	opts     Options

	moved    map[*calendar.Component]bool // the items of now that are rescheduled
	forced   map[*Party]bool              // by SCHEDULE-FORCE-SEND
	statuses map[*Party]string
	notices  map[string]*notice // by audienceKey
	order    []*notice
}

func (tx *Tx) organize(owner *Party, old, o *calendar.Object, opts Options) (err error) {
	g := &organizing{Tx: tx, owner: owner, opts: opts, moved: map[*calendar.Component]bool{}, forced: map[*Party]bool{},
		statuses: map[*Party]string{}, notices: map[string]*notice{}}
	if g.old, err = indexed(old); err != nil {
		return err
	}
	if g.now, err = indexed(o); err != nil {
		return err
	}
	if g.now != nil {
		if err := g.prepare(); err != nil {
			return err
		}
	}
	// Rooms come first, so that the people's copies have their answers.
	recipients := g.recipients()
	for _, rooms := range []bool{true, false} {
		clear(g.notices)
		for _, who := range recipients {
			if (who.Resource != nil) == rooms && (rooms || !opts.Silent) {
				if err := g.inform(who); err != nil {
					return err
				}
			}
		}
	}
	g.noteStatuses()
	return g.sendMail()
}

// prepare makes the answers and sequence numbers of the new version follow from the old one.
func (g *organizing) prepare() error {
	if !g.opts.Silent {
		g.expandGroups()
		if len(g.attendeesOf(g.now.Object)) > MaxAttendees {
			return i18n.Errorf(ErrTooManyAttendees, "calendar.too-many-attendees", "a meeting can have at most %d attendees; invite a group instead", MaxAttendees)
		}
	}
	for _, item := range g.now.Items() {
		was := g.old.governing(item)
		g.moved[item] = g.now.isRescheduled(item, g.old) || isCancelled(was) && !isCancelled(item)
		g.carryAnswers(item, was)
		if g.old == nil || g.opts.Silent {
			continue
		}
		least := sequenceOf(cmp.Or(was, g.old.Main()))
		if g.moved[item] || isCancelled(item) && !isCancelled(was) {
			least++ // RFC 5546 §2.1.4
		}
		if sequenceOf(item) < least {
			item.Set("SEQUENCE", strconv.Itoa(least))
		}
	}
	return nil
}

// carryAnswers keeps the organizer from answering for local attendees. For the others the organizer
// may enter an answer, because their replies cannot always be authenticated.
func (g *organizing) carryAnswers(item, was *calendar.Component) {
	before := g.attendeesByParty(was)
	for _, p := range item.All("ATTENDEE") {
		who := g.partyOf(p)
		if who == g.owner || !isServerScheduled(p) || g.opts.Silent && who.Resource == nil {
			continue
		}
		g.forced[who] = g.forced[who] || p.Param("SCHEDULE-FORCE-SEND") != ""
		p.SetParam("SCHEDULE-FORCE-SEND")
		switch isLocal := g.isLocal(g.owner, who); {
		case g.moved[item] && (g.old != nil || isLocal):
			copyAnswer(p, nil)
		case isLocal || g.opts.KeepAnswers:
			copyAnswer(p, before[who])
		}
		for _, name := range []string{"SCHEDULE-STATUS", answerStampParam} {
			p.SetParam(name, before[who].ParamValues(name)...)
		}
	}
}

func (h *Home) attendeesByParty(item *calendar.Component) map[*Party]*calendar.Property {
	found := map[*Party]*calendar.Property{}
	if item != nil {
		for _, p := range item.All("ATTENDEE") {
			found[h.partyOf(p)] = cmp.Or(found[h.partyOf(p)], p)
		}
	}
	return found
}

// expandGroups lists the members of each new group as attendees, and drops those of a group that is
// no longer invited. A group that is too large stays as it is, and is invited by mail.
func (g *organizing) expandGroups() {
	room := MaxAttendees - len(g.attendeesOf(g.now.Object))
	for _, item := range g.now.Items() {
		listed, before := g.attendeesByParty(item), g.attendeesByParty(g.old.governing(item))
		item.Props = slices.DeleteFunc(item.Props, func(p *calendar.Property) bool {
			group := g.groupOf(p)
			return group != nil && listed[group] == nil && before[group] != nil
		})
		for _, p := range item.All("ATTENDEE") {
			if group := g.partyOf(p); group.Members != nil && before[group] == nil && isServerScheduled(p) &&
				len(group.Members) <= room && g.sees(g.owner.Address, group.Address) {
				room -= g.addMembers(item, p, listed)
			}
		}
	}
}

// groupOf returns the group of this site for which an ATTENDEE is listed, or nil.
func (h *Home) groupOf(p *calendar.Property) *Party {
	if member := p.Param("MEMBER"); p.Name == "ATTENDEE" && member != "" {
		if group := h.partyOf(&calendar.Property{Value: member}); group.Members != nil {
			return group
		}
	}
	return nil
}

func (g *organizing) addMembers(item *calendar.Component, group *calendar.Property, listed map[*Party]*calendar.Property) (added int) {
	members := g.partyOf(group).Members
	for _, member := range members { // the organizer must not learn of addresses outside the directory
		if who := g.party(member.Address); who.Account == nil || !g.sees(g.owner.Address, who.Address) {
			return 0
		}
	}
	group.SetParam("CUTYPE", "GROUP")
	for _, member := range members {
		if who := g.party(member.Address); listed[who] == nil && who != g.owner {
			listed[who] = item.Add("ATTENDEE", "mailto:"+who.Address).SetParam("CN", who.Account.DisplayName).SetParam("MEMBER", "mailto:"+g.partyOf(group).Address).
				SetParam("ROLE", group.Param("ROLE")).SetParam("PARTSTAT", needsAction).SetParam("RSVP", "TRUE")
			added++
		}
	}
	return added
}

// recipients returns everybody whom the server schedules in either version. An attendee whom the
// client takes over is left to the client, and an expanded group is reached through its members.
func (g *organizing) recipients() (list []*Party) {
	skipped := map[*Party]bool{g.owner: true}
	for _, m := range []*meeting{g.now, g.old} {
		if m == nil {
			continue
		}
		for _, item := range m.Items() {
			for _, p := range item.All("ATTENDEE") {
				if who := g.partyOf(p); !skipped[who] && isServerScheduled(p) {
					list = append(list, who)
				}
				skipped[g.partyOf(p)] = true
				if group := g.groupOf(p); group != nil {
					g.statuses[group] = statusDelivered
				}
			}
		}
	}
	return slices.DeleteFunc(list, func(who *Party) bool { return g.statuses[who] != "" })
}

// inform brings one attendee up to date.
func (g *organizing) inform(who *Party) error {
	n, err := g.noticeFor(who)
	if err != nil {
		return err
	}
	notable := n.isNotable || g.forced[who]
	if who.Address == "" || who.Unknown {
		g.statuses[who] = statusUnknown
		return nil
	}
	if !g.isLocal(g.owner, who) {
		if notable && !g.opts.Silent {
			g.statuses[who], n.remote = statusSent, append(n.remote, who.Address)
		}
		return nil
	}
	if !n.isChanged && !notable {
		return nil
	}
	err = g.withinQuota(who.Account, func() error { return g.deliver(who, n, notable) })
	switch {
	case err == nil && notable:
		g.statuses[who] = statusDelivered
	case isAny(err, store.ErrDenied):
		g.statuses[who] = statusRejected
	case IsRefusal(err):
		g.statuses[who] = statusFailed
	default:
		return err
	}
	if err != nil && who.Resource != nil {
		return g.releaseRoom(who)
	}
	if notable && who.Resource == nil && !isAny(err, store.ErrDenied) {
		n.local = append(n.local, who.Address)
	}
	return nil
}

func (g *organizing) deliver(who *Party, n *notice, notable bool) error {
	d := delivery{from: g.owner, to: who, message: n.message.Clone(), isLocal: true, addsNew: true, notifies: notable && !g.opts.Silent}
	if n.purpose == calstore.Cancellation {
		return g.applyCancel(d)
	}
	answer, err := g.applyRequest(d)
	if answer == nil || err != nil {
		return err
	}
	for _, item := range g.now.Items() {
		if p, given := g.Attendee(item, who), answer.governing(item); p != nil && given != nil {
			copyAnswer(p, g.Attendee(given, who))
		}
	}
	return nil
}

// releaseRoom declines for a room whose calendar could not take the change, and frees its old times.
func (g *organizing) releaseRoom(room *Party) error {
	if g.now != nil {
		for _, item := range g.now.Items() {
			if p := g.Attendee(item, room); p != nil {
				p.SetParam("PARTSTAT", declined)
			}
		}
	}
	held, err := g.copyOf(room, cmp.Or(g.now, g.old).UID)
	if err != nil || held.entry == nil || g.Organizer(held.object) != g.owner {
		return err
	}
	return g.db.Delete(held.Calendar, held.entry)
}

func (g *organizing) noteStatuses() {
	if g.now == nil {
		return
	}
	for _, item := range g.now.Items() {
		for _, p := range item.All("ATTENDEE") {
			if status := g.statuses[g.partyOf(p)]; status != "" && isServerScheduled(p) && (!g.opts.Silent || g.partyOf(p).Resource != nil) {
				p.SetParam("SCHEDULE-STATUS", status)
			}
		}
	}
}

func (g *organizing) sendMail() error {
	for _, n := range g.order {
		m := calstore.Message{From: g.owner.Address, Purpose: n.purpose}
		text := n.message
		if n.dropped != nil {
			m.Purpose, text = calstore.Cancellation, n.dropped
		}
		if err := cmp.Or(g.send(m, text, n.remote, false), g.send(m, text, n.local, true)); err != nil {
			return err
		}
	}
	return nil
}

// send puts a message into the outbox. The user submits it, unless it names another account.
func (tx *Tx) send(m calstore.Message, text *calendar.Object, to []string, applied bool) error {
	if len(to) == 0 {
		return nil
	}
	m.Account, m.To, m.Applied, m.Created, m.Data = cmp.Or(m.Account, idOf(tx.Account)), to, applied, tx.now, text.Encode()
	if full, err := tx.db.IsOutboxFull(m.Account); full || err != nil {
		return cmp.Or(err, i18n.Errorf(store.ErrUnavailable, "calendar.outbox-full", "too many invitations are waiting to be sent; try again later"))
	}
	return tx.db.Send(m)
}
