package calendars

import (
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/protocol/calendar"
	"github.com/quorumail/quorumail/protocol/calendar/calservice"
	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/store"
)

// isAddressOf reports whether a participant's calendarAddress belongs to an account.
func (x *session) isAddressOf(participant jmap.Object, account store.AccountID) bool {
	address, _ := participant["calendarAddress"].(string)
	owner := x.home.AccountOf((&calendar.Property{Value: address}).Email()) // Tx.Put reports a failed lookup
	return store.AccountID(owner.GetId()) == account
}

// organize makes the owner of a calendar the organizer of an event that has participants and none,
// and ends that when all participants are removed. want is normalized.
func (x *session) organize(c *calservice.Calendar, old, want jmap.Object) {
	const name = "organizerCalendarAddress"
	participants, _ := want["participants"].(jmap.Object)
	if participants == nil && old["participants"] != nil && x.isAddressOf(jmap.Object{"calendarAddress": want[name]}, c.Owner) {
		delete(want, name)
	}
	isAsStored := old[name] == nil && reflect.DeepEqual(old["participants"], participants) // then another change must not invite them
	if participants == nil || want[name] != nil || isAsStored {
		return
	}
	for _, id := range slices.Sorted(maps.Keys(participants)) {
		if p, _ := participants[id].(jmap.Object); x.isAddressOf(p, c.Owner) {
			want[name] = p["calendarAddress"]
			return
		}
	}
	// Other clients expect the organizer among the attendees.
	id := "organizer"
	for participants[id] != nil {
		id += "_"
	}
	want[name] = "mailto:" + c.OwnerAccount.Address
	participants[id] = jmap.Object{"calendarAddress": want[name], "name": c.OwnerAccount.DisplayName, "participationStatus": "accepted",
		"roles": jmap.Object{"owner": true, "chair": true}}
}

// reduceParticipants keeps only the organizer and the user, also in the overrides.
func (x *session) reduceParticipants(event jmap.Object) {
	isOther := func(_ string, value any) bool {
		p, _ := value.(jmap.Object)
		roles, _ := p["roles"].(jmap.Object)
		return roles["owner"] != true && !x.isAddressOf(p, x.call.User.Account)
	}
	participants, _ := event["participants"].(jmap.Object)
	maps.DeleteFunc(participants, isOther)
	overrides, _ := event["recurrenceOverrides"].(jmap.Object)
	for _, value := range overrides {
		patch, _ := value.(jmap.Object)
		whole, _ := patch["participants"].(jmap.Object)
		maps.DeleteFunc(whole, isOther)
		maps.DeleteFunc(patch, func(path string, value any) bool {
			steps := strings.Split(path, "/")
			return steps[0] == "participants" && len(steps) > 1 && participants[steps[1]] == nil && isOther("", value)
		})
	}
}

var identityProperties = []string{"id", "name", "calendarAddress", "isDefault"}

func (x *session) identities() (all []jmap.Object, err error) {
	addresses, err := x.home.Addresses()
	for i, address := range addresses {
		all = append(all, jmap.Object{"id": "I" + jmap.Digest(address), "name": x.home.Account.DisplayName, "calendarAddress": "mailto:" + address, "isDefault": i == 0})
	}
	return all, err
}

func (x *session) getIdentities(args *jmap.GetArgs) (*jmap.GetResult, error) {
	all, err := x.identities()
	if err != nil {
		return nil, err
	}
	return args.Answer(jmap.Digest(all), all, identityProperties)
}

func (x *session) identityChanges(args *jmap.ChangesArgs) (*jmap.ChangesResult, error) {
	all, err := x.identities()
	if err != nil {
		return nil, err
	}
	return unchanged(args, jmap.Digest(all))
}
