package calservice

import (
	"slices"

	"github.com/quorumail/quorumail/protocol/calendar"
)

// expandGroups lists the members of each new group as attendees, and drops those of a group that is
// no longer invited. A group that is too large stays as it is, and is invited by mail.
func (g *organizing) expandGroups() {
	invited := map[*Party]bool{}
	for _, who := range g.attendeesOf(g.now.Object) {
		invited[who] = true
	}
	for _, item := range g.now.Items() {
		was := g.old.governing(item)
		listed, before := g.attendeesByParty(item), g.attendeesByParty(was)
		item.Props = slices.DeleteFunc(item.Props, func(p *calendar.Property) bool {
			group := g.groupOf(p)
			return group != nil && listed[group] == nil && before[group] != nil
		})
		for _, p := range item.All("ATTENDEE") {
			switch group := g.partyOf(p); {
			case group.Members == nil || !isServerScheduled(p) || listed[group] != p || g.now.addedBytes > maxAddedBytes:
			case before[group] != nil:
				g.addAttendees(item, g.forgottenMembers(group, was, listed), listed, invited)
			case g.mayExpand(group, invited):
				p.SetParam("CUTYPE", "GROUP")
				g.addAttendees(item, g.memberLines(p), listed, invited)
			}
		}
	}
}

// mayExpand reports whether the members of a group fit in beside those who are invited already. The
// organizer must not learn of addresses outside the directory.
func (g *organizing) mayExpand(group *Party, invited map[*Party]bool) bool {
	if len(group.Members) > MaxAttendees || !g.sees(g.owner.Address, group.Address) {
		return false
	}
	total := len(invited)
	for _, member := range group.Members {
		who := g.party(member.Address)
		if who.Account == nil || !g.sees(g.owner.Address, who.Address) {
			return false
		} else if !invited[who] && who != g.owner {
			total++
		}
	}
	return total <= MaxAttendees
}

// memberLines returns an ATTENDEE for each member of an invited group.
func (g *organizing) memberLines(group *calendar.Property) (lines []*calendar.Property) {
	for _, member := range g.partyOf(group).Members {
		who := g.party(member.Address)
		p := &calendar.Property{Name: "ATTENDEE", Value: "mailto:" + who.Address}
		lines = append(lines, p.SetParam("CN", who.Account.DisplayName).SetParam("MEMBER", "mailto:"+g.partyOf(group).Address).
			SetParam("ROLE", group.Param("ROLE")).SetParam("PARTSTAT", needsAction).SetParam("RSVP", "TRUE"))
	}
	return lines
}

// forgottenMembers returns the members of a group in the stored item, if the new one lists none of
// them. Then the client has not read what the server added, as when it repeats a PUT.
func (g *organizing) forgottenMembers(group *Party, was *calendar.Component, listed map[*Party]*calendar.Property) (lines []*calendar.Property) {
	for _, p := range was.Props {
		if g.groupOf(p) != group {
			continue
		} else if listed[g.partyOf(p)] != nil {
			return nil
		}
		lines = append(lines, p.Clone())
	}
	return lines
}

func (g *organizing) addAttendees(item *calendar.Component, lines []*calendar.Property, listed map[*Party]*calendar.Property, invited map[*Party]bool) {
	first := len(item.Props)
	for _, p := range lines {
		if who := g.partyOf(p); listed[who] == nil && who != g.owner {
			listed[who], invited[who], item.Props = p, true, append(item.Props, p)
		}
	}
	if first < len(item.Props) {
		g.now.addedBytes += sizeOf(&calendar.Component{Props: item.Props[first:]})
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
