package calendaradmin

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/protocol/calendar/calservice"
	"github.com/quorumail/quorumail/protocol/calendar/holidays"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/calstore"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// ownCalendars leaves out the calendars that others share with the account.
func ownCalendars(h *calservice.Home) ([]*calservice.Calendar, error) {
	all, err := h.Calendars()
	return slices.DeleteFunc(all, func(c *calservice.Calendar) bool { return c.Level < calstore.Owner }), err
}

func sameName(a, b string) bool { return strings.EqualFold(norm.NFC.String(a), norm.NFC.String(b)) }

// choose returns the calendar or address book that has an id, or else the only one with that name.
func choose[T any](list []T, wanted string, idAndName func(T) (string, string)) (found T, err error) {
	var ids []string
	for _, item := range list {
		if id, name := idAndName(item); id == wanted {
			return item, nil
		} else if sameName(name, wanted) {
			found, ids = item, append(ids, id)
		}
	}
	switch len(ids) {
	case 0:
		err = store.ErrNotFound
	case 1:
	default:
		err = i18n.Errorf(store.ErrInvalid, "calendar-admin.ambiguous", "the name %.80q is not unique: use one of the ids %s", wanted, strings.Join(ids, ", "))
	}
	return found, err
}

func findCalendar(h *calservice.Home, wanted string) (*calservice.Calendar, error) {
	own, err := ownCalendars(h)
	if err != nil {
		return nil, err
	}
	c, err := choose(own, cmp.Or(wanted, calstore.DefaultID), func(c *calservice.Calendar) (string, string) { return c.ID, c.Name })
	if errors.Is(err, store.ErrNotFound) {
		err = i18n.Errorf(err, "calendar-admin.no-calendar", "%s has no calendar %.80q", h.Account.Address, wanted)
	}
	return c, err
}

func (s *Service) refOf(ctx context.Context, a *storepb.Account, wanted string) (ref calstore.Ref, err error) {
	err = s.Calendars.Read(ctx, actingAs(a), func(h *calservice.Home) error {
		c, err := findCalendar(h, wanted)
		if err == nil {
			ref = c.Ref
		}
		return err
	})
	return ref, err
}

func (s *Service) listCalendars(ctx context.Context, r admin.CalendarRequest) (list []admin.Calendar, err error) {
	caller := admin.CallerOf(ctx)
	if err := caller.Require(r.Address); err != nil && r.Address != "" {
		return nil, err
	}
	list = []admin.Calendar{}
	err = s.read(ctx, func(v *state.View) (err error) {
		if r.Address != "" {
			a, err := accountIn(v, r.Address)
			if err == nil {
				list, err = s.calendarsOf(v, a)
			}
			return err
		}
		walked := v.Accounts(0, func(a *storepb.Account) bool {
			var own []admin.Calendar
			if caller.Manages(a.Address) {
				own, err = s.calendarsOf(v, a)
			}
			list = append(list, slices.DeleteFunc(own, func(c admin.Calendar) bool { return len(c.Shares) == 0 && !c.HasLink })...)
			return err == nil
		})
		return cmp.Or(err, walked)
	})
	slices.SortStableFunc(list, func(a, b admin.Calendar) int { return cmp.Compare(a.Address, b.Address) })
	return list, err
}

func (s *Service) calendarsOf(v *state.View, a *storepb.Account) (list []admin.Calendar, err error) {
	h, err := s.Calendars.Open(v, actingAs(a))
	if err != nil {
		return nil, err
	}
	own, ownErr := ownCalendars(h)
	links, err := h.Links()
	for _, c := range own {
		objects, countErr := h.Count(c)
		shares, sharesErr := describeShares(h, c)
		linked := slices.ContainsFunc(links, func(l record.Row[calstore.Link]) bool { return l.Value.Calendar == c.ID })
		list = append(list, admin.Calendar{Address: a.Address, ID: c.ID, Name: c.Name, Color: c.Color, Objects: objects, Shares: shares, HasLink: linked})
		err = errors.Join(err, countErr, sharesErr)
	}
	return list, errors.Join(ownErr, err)
}

func (s *Service) createCalendar(ctx context.Context, r admin.CalendarCreateRequest) (none admin.Empty, err error) {
	c := calstore.Calendar{Preferences: calstore.Preferences{Name: norm.NFC.String(strings.TrimSpace(r.Name)), Color: r.Color}}
	if c.Name == "" {
		return none, i18n.Errorf(store.ErrInvalid, "calendar-admin.calendar-name", "a calendar needs a name")
	}
	if c.Shares, err = s.parseShares(ctx, r.Shares...); err != nil {
		return none, err
	}
	a, err := s.openAccount(ctx, r.Address)
	if errors.Is(err, store.ErrNotFound) && len(c.Shares) > 0 {
		a, err = s.createHolder(ctx, r.Address, c.Name)
	}
	if err != nil {
		return none, err
	}
	return none, s.Calendars.Update(ctx, actingAs(a), func(tx *calservice.Tx) error { return addCalendar(tx, c) })
}

// addCalendar uses the default calendar of a new shared account, because invitations arrive there.
func addCalendar(tx *calservice.Tx, c calstore.Calendar) error {
	own, err := ownCalendars(tx.Home)
	if err != nil {
		return err
	}
	self, err := tx.Party(tx.Account.Address)
	switch {
	case err != nil:
		return err
	case holdsOnlyCalendars(tx.Account) && self.Resource == nil && own[0].Revision == 0:
		return tx.ChangeCalendar(own[0], func(stored *calstore.Calendar) error { *stored = c; return nil })
	case slices.ContainsFunc(own, func(other *calservice.Calendar) bool { return sameName(other.Name, c.Name) }):
		return i18n.Errorf(store.ErrExists, "calendar-admin.name-taken", "%s already has a calendar %.80q", tx.Account.Address, c.Name)
	}
	_, err = tx.CreateCalendar(c)
	return err
}

func (s *Service) deleteCalendar(ctx context.Context, r admin.CalendarRequest) (none admin.Empty, err error) {
	a, err := s.openAccount(ctx, r.Address)
	if err != nil {
		return none, err
	}
	ref, err := s.refOf(ctx, a, r.Calendar)
	if err != nil {
		return none, err
	}
	if ref.ID == calstore.DefaultID && holdsOnlyCalendars(a) {
		return none, i18n.Errorf(store.ErrInvalid, "calendar-admin.remove-account", "this calendar is deleted together with its account: run quorumail account remove %s", a.Address)
	}
	return none, s.Calendars.DeleteCalendar(ctx, actingAs(a), ref)
}

func (s *Service) addHolidays(ctx context.Context, r admin.HolidaysRequest) (none admin.ImportedItems, err error) {
	language := cmp.Or(r.Language, "vi")
	if language != "vi" && language != "en" {
		return none, i18n.Errorf(store.ErrInvalid, "calendar-admin.language", `invalid language %.20q: use "vi" or "en"`, language)
	}
	name := i18n.New("calendar-admin.holidays", "Holidays in Vietnam").In(language)
	a, err := s.findOrCreateHolder(ctx, r.Address, name)
	if err != nil {
		return none, err
	}
	everybody := calstore.Share{Grantee: calstore.Grantee{Domain: admin.DomainOf(a.Address)}, Level: calstore.ReadOnly}
	err = s.Calendars.Update(ctx, actingAs(a), func(tx *calservice.Tx) error {
		c, calendarErr := findCalendar(tx.Home, "")
		self, err := tx.Party(a.Address)
		if err := errors.Join(calendarErr, err); err != nil {
			return err
		}
		if self.Resource != nil || c.Revision != 0 && !c.Transparent { // a room's bookings or a group's events must not become public
			return errAccountExists(a)
		}
		return tx.ChangeCalendar(c, func(stored *calstore.Calendar) error {
			if c.Revision == 0 {
				stored.Name, stored.Color, stored.Transparent, stored.Shares = a.DisplayName, holidayColor, true, []calstore.Share{everybody}
			}
			return nil
		})
	})
	if err != nil {
		return none, err
	}
	items, err := calservice.ReadFile(holidays.Vietnam(language, s.Now().Year()))
	if err != nil {
		return none, err
	}
	return s.store(ctx, a, calstore.Ref{Owner: idOf(a), ID: calstore.DefaultID}, items, true)
}

const holidayColor = "#c62828"
