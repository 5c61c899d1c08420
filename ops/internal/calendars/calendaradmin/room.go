package calendaradmin

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/directory"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/calstore"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

const (
	maxManagers = 50
	maxCapacity = 100_000
)

func (s *Service) addRoom(ctx context.Context, r admin.RoomRequest) (none admin.Empty, err error) {
	if r.Name == nil {
		r.Name = new("")
	}
	// Checked first, so that a refused request leaves no account behind.
	if err := s.read(ctx, func(v *state.View) error { return editRoom(ctx, v, &calstore.Resource{}, r) }); err != nil {
		return none, err
	}
	a, err := s.findOrCreateHolder(ctx, r.Address, *r.Name)
	if err != nil {
		return none, err
	}
	_, err = record.Transact(ctx, s.Store, func(v *state.View) ([]record.Change, error) {
		room := calstore.Resource{Account: idOf(a)}
		if err := cmp.Or(checkUnused(v, a), editRoom(ctx, v, &room, r)); err != nil {
			return nil, err
		}
		return []record.Change{calstore.Resources.Put(record.Site, calstore.ResourceKey(room.Account), room).IfRevision(0)}, nil
	})
	return none, err
}

// checkUnused refuses an account that is a room or has a group calendar. Another one is left from an
// interrupted request, or was restored from a list of accounts.
func checkUnused(v *state.View, a *storepb.Account) error {
	db, err := calstore.Read(v)
	if err != nil {
		return err
	}
	room, roomErr := db.Resource(idOf(a))
	first, err := db.Calendar(calstore.Ref{Owner: idOf(a), ID: calstore.DefaultID})
	if err := errors.Join(roomErr, err); err != nil || room == nil && len(first.Shares) == 0 {
		return err
	}
	return errAccountExists(a)
}

func (s *Service) setRoom(ctx context.Context, r admin.RoomRequest) (none admin.Empty, err error) {
	_, err = record.Transact(ctx, s.Store, func(v *state.View) ([]record.Change, error) {
		row, err := findRoom(v, r.Address)
		if err == nil {
			err = editRoom(ctx, v, &row.Value, r)
		}
		return []record.Change{calstore.Resources.Put(record.Site, row.Key, row.Value).IfRevision(row.Revision)}, err
	})
	if err != nil || r.Name == nil {
		return none, err
	}
	return none, s.Directory.SetAccount(ctx, r.Address, directory.AccountChange{Name: r.Name})
}

// removeRoom leaves the room's record to CleanUp, because an undelete needs it.
func (s *Service) removeRoom(ctx context.Context, r admin.RoomRequest) (none admin.Empty, err error) {
	err = s.read(ctx, func(v *state.View) error {
		_, err := findRoom(v, r.Address)
		return err
	})
	if err != nil {
		return none, err
	}
	return none, s.Directory.RemoveAccount(ctx, r.Address)
}

func findRoom(v *state.View, address string) (row record.Row[calstore.Resource], err error) {
	a, err := accountIn(v, address)
	if err == nil {
		row, err = calstore.Resources.Get(v, record.Site, calstore.ResourceKey(idOf(a)))
	}
	if store.IgnoreNotFound(err) == nil && !row.Exists() {
		err = i18n.Errorf(store.ErrNotFound, "calendar-admin.no-room", "%.320s is not a room or a piece of equipment", address)
	}
	return row, err
}

func assign[T any](to, from *T) {
	if from != nil {
		*to = *from
	}
}

// editRoom applies a request to a room's record, and checks the result.
func editRoom(ctx context.Context, v *state.View, room *calstore.Resource, r admin.RoomRequest) (err error) {
	if r.Managers != nil {
		if room.Managers, err = findManagers(ctx, v, *r.Managers); err != nil {
			return err
		}
	}
	return editSettings(room, r)
}

// editSettings is the part of editRoom that needs no state.
func editSettings(room *calstore.Resource, r admin.RoomRequest) error {
	assign(&room.Equipment, r.Equipment)
	assign(&room.Capacity, r.Capacity)
	assign(&room.Location, r.Location)
	assign(&room.NeedsApproval, r.NeedsApproval)
	assign(&room.AllowExternal, r.AllowExternal)
	switch room.Location = strings.TrimSpace(room.Location); {
	case r.Name != nil && strings.TrimSpace(*r.Name) == "":
		return i18n.Errorf(store.ErrInvalid, "calendar-admin.room-name", "a room needs a name")
	case room.Capacity < 0 || room.Capacity > maxCapacity:
		return i18n.Errorf(store.ErrInvalid, "calendar-admin.capacity", "the capacity must be between 0 and %d", maxCapacity)
	case len(room.Location) > directory.MaxNameBytes || strings.ContainsFunc(room.Location, unicode.IsControl):
		return i18n.Errorf(store.ErrInvalid, "calendar-admin.location", "the location must be one line of at most %d bytes", directory.MaxNameBytes)
	case room.NeedsApproval && len(room.Managers) == 0:
		return i18n.Errorf(store.ErrInvalid, "calendar-admin.no-manager", "a room that needs approval must have at least one manager")
	}
	return nil
}

func findManagers(ctx context.Context, v *state.View, addresses []string) (ids []store.AccountID, err error) {
	if len(addresses) > maxManagers {
		return nil, i18n.Errorf(store.ErrInvalid, "calendar-admin.many-managers", "a room can have at most %d managers", maxManagers)
	}
	for _, address := range addresses {
		if err := admin.CallerOf(ctx).Require(address); err != nil {
			return nil, err
		}
		a, err := accountIn(v, address)
		if err != nil {
			return nil, err
		}
		if a.Shared != "" {
			return nil, i18n.Errorf(store.ErrInvalid, "calendar-admin.shared-manager", "%s is a shared account, so it cannot manage a room", a.Address)
		}
		if !slices.Contains(ids, idOf(a)) {
			ids = append(ids, idOf(a))
		}
	}
	return ids, nil
}

// eachRoom calls f for the rooms whose accounts exist.
func eachRoom(v *state.View, f func(*storepb.Account, calstore.Resource) error) error {
	rows, err := calstore.Resources.List(v, record.Site, "")
	for _, row := range rows {
		a, err := v.Account(row.Value.Account)
		if errors.Is(err, store.ErrNotFound) {
			continue
		} else if err != nil {
			return err
		}
		if err := f(a, row.Value); err != nil {
			return err
		}
	}
	return err
}

func (s *Service) listRooms(ctx context.Context, _ admin.Empty) ([]admin.Room, error) {
	list := []admin.Room{}
	err := s.read(ctx, func(v *state.View) error {
		return eachRoom(v, func(a *storepb.Account, r calstore.Resource) error {
			if !admin.CallerOf(ctx).Manages(a.Address) {
				return nil
			}
			room, err := s.describeRoom(v, a, r)
			list = append(list, room)
			return err
		})
	})
	slices.SortFunc(list, func(a, b admin.Room) int { return cmp.Compare(a.Address, b.Address) })
	return list, err
}

func (s *Service) describeRoom(v *state.View, a *storepb.Account, r calstore.Resource) (admin.Room, error) {
	room := admin.Room{Address: a.Address, Name: a.DisplayName, Equipment: r.Equipment, Capacity: r.Capacity, Location: r.Location,
		NeedsApproval: r.NeedsApproval, Managers: []string{}, AllowExternal: r.AllowExternal}
	for _, id := range r.Managers {
		if manager, err := v.Account(id); err == nil {
			room.Managers = append(room.Managers, manager.Address)
		} else if !errors.Is(err, store.ErrNotFound) {
			return room, err
		}
	}
	db, err := calstore.Read(v)
	if err != nil {
		return room, err
	}
	err = db.Entries(calstore.Ref{Owner: idOf(a), ID: calstore.DefaultID}, func(e *calstore.Entry) (bool, error) {
		if e.MayOverlap(s.Now(), time.Time{}) {
			room.Bookings++
		}
		return true, nil
	})
	return room, err
}
