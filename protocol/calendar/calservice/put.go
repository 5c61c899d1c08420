package calservice

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/plaintext"
	"github.com/quorumail/quorumail/protocol/calendar"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/calstore"
	"github.com/quorumail/quorumail/store/storepb"
)

// Options say how a change is scheduled.
type Options struct {
	// Silent tells no person of the change. Rooms are still booked and released, so that a meeting
	// never shows a room that it does not have.
	Silent bool
	// KeepAnswers keeps the stored answers of other attendees, because the client may not have seen
	// them (If-Schedule-Tag-Match, RFC 6638 §3.2.10).
	KeepAnswers bool
}

// Written is the result of Put.
type Written struct {
	ID      string
	Created bool // no object had the name
	// Altered says that the stored text differs from the given one, so that the client must read it.
	Altered bool
	// ETag and ScheduleTag are set when Update returns. Only a meeting has a ScheduleTag.
	ETag, ScheduleTag string

	isMeeting bool
}

func (w *Written) committed(epoch string, revision uint64) {
	if w.ETag = entityTag(epoch, revision); w.isMeeting {
		w.ScheduleTag = w.ETag
	}
}

// stored is an object in a calendar. Its entry and object are nil if it does not exist yet.
type stored struct {
	calstore.Location
	entry  *Entry
	object *calendar.Object
}

func (tx *Tx) storedAt(at calstore.Location) (s stored, err error) {
	s.Location = at
	if s.entry, err = tx.db.Entry(at); s.entry != nil {
		s.object, err = tx.load(at)
	}
	return s, err
}

// Put creates or replaces an object, and does the scheduling that follows from the change. It stores
// data as it is, unless scheduling changes the object or data is not clean UTF-8.
//
// An attendee who puts a meeting under a new name moves the copy that the server had delivered.
func (tx *Tx) Put(c *Calendar, name string, data []byte, opts Options) (w *Written, err error) {
	o, err := parseFor(c, name, data)
	if err != nil {
		return nil, err
	}
	given, owner := o.Encode(), tx.party(c.OwnerAccount.Address)
	err = tx.withinQuota(owner.Account, func() error {
		old, err := tx.predecessor(c, name, o)
		if err != nil {
			return err
		}
		if o, err = tx.schedule(owner, old.object, o, opts); err != nil {
			return err
		}
		w = &Written{Created: old.entry == nil || old.Location != c.location(name)}
		text := o.Encode()
		if w.Altered = !bytes.Equal(text, given) || !calendar.IsClean(data); !w.Altered {
			text = data
		}
		e, err := tx.write(owner, old, c.location(name), o, text, 0)
		w.ID, w.isMeeting = e.ID, e.Flags&calstore.Meeting != 0
		return err
	})
	if err != nil {
		return nil, err
	}
	tx.written = append(tx.written, w)
	return w, nil
}

func parseFor(c *Calendar, name string, data []byte) (*calendar.Object, error) {
	switch {
	case c.Level < calstore.ReadWrite || c.ID == calstore.InboxID:
		return nil, errReadOnly()
	case !isValidName(name):
		return nil, errBadName(name)
	}
	o, err := parse(data)
	if err == nil && !c.Takes(o.Type) {
		err = i18n.Errorf(ErrUnsupportedType, "calendar.unsupported-type", "the calendar does not take components of the type %s", o.Type)
	}
	return o, err
}

// parse reads an object that is to be stored or applied, and checks its limits.
func parse(data []byte) (*calendar.Object, error) {
	if len(data) > MaxObjectBytes {
		return nil, errTooLarge()
	}
	o, err := calendar.ParseObject(data)
	if err != nil {
		return nil, err
	}
	if len(o.UID) > maxUIDBytes {
		return nil, i18n.Errorf(calendar.ErrObject, "calendar.long-uid", "a UID cannot exceed %d bytes", maxUIDBytes)
	}
	_, err = o.Validate()
	return o, err
}

// predecessor returns the stored object that o replaces.
func (tx *Tx) predecessor(c *Calendar, name string, o *calendar.Object) (stored, error) {
	old, err := tx.storedAt(c.location(name))
	switch {
	case err != nil:
		return old, err
	case old.entry != nil && c.Masks(old.entry):
		return old, errPrivate()
	case old.entry != nil && old.entry.UID != o.UID:
		return old, &UIDConflict{old.Location}
	}
	role := tx.roleOf(tx.party(c.OwnerAccount.Address), o)
	others, err := tx.db.FindUID(c.Owner, o.UID)
	if err != nil {
		return old, err
	}
	for _, at := range slices.DeleteFunc(others, func(at calstore.Location) bool { return at == old.Location }) {
		other, err := tx.storedAt(at)
		if err != nil {
			return old, err
		}
		areMeetings := role != bystander && other.entry.Flags&calstore.Meeting != 0
		if areMeetings && role == attendee && old.entry == nil && tx.Organizer(other.object) == tx.Organizer(o) && tx.mayChange(other) {
			old = other
		} else if areMeetings || at.Calendar == c.Ref || tx.party(c.OwnerAccount.Address).Resource != nil {
			return old, &UIDConflict{at}
		}
	}
	return old, nil
}

func (tx *Tx) mayChange(s stored) bool {
	c, err := tx.Calendar(s.Calendar)
	return err == nil && c.Level >= calstore.ReadWrite && !c.Masks(s.entry)
}

// write stores an object at a location, in the place of old. scheduled is its Entry.Scheduled.
func (tx *Tx) write(owner *Party, old stored, at calstore.Location, o *calendar.Object, text []byte, scheduled uint64) (Entry, error) {
	span, err := o.Validate()
	e := Entry{Name: at.Name, ID: calstore.NewID(), UID: o.UID, Type: o.Type, Start: span.Start, End: span.End, Flags: tx.flagsOf(owner, o), Scheduled: scheduled}
	if err != nil {
		return e, err
	}
	if len(text) > MaxObjectBytes {
		return e, errTooLarge()
	}
	if old.entry != nil {
		if e.ID, e.Created = old.entry.ID, old.entry.Created; old.Location != at {
			err = tx.db.Delete(old.Calendar, old.entry)
		}
	} else if n, failure := tx.db.AccountCount(at.Calendar.Owner); failure != nil || n >= MaxObjects {
		err = cmp.Or(failure, i18n.Errorf(store.ErrOverQuota, "calendar.too-many-objects", "an account can have at most %d events and tasks", MaxObjects))
	}
	return e, cmp.Or(err, tx.db.Put(at.Calendar, e, text))
}

func (tx *Tx) flagsOf(owner *Party, o *calendar.Object) (flags calstore.Flags) {
	if tx.roleOf(owner, o) != bystander {
		flags |= calstore.Meeting
	}
	if o.IsRecurring() {
		flags |= calstore.Recurring
	}
	for _, item := range o.Items() {
		if class := item.Keyword("CLASS"); class != "" && class != "PUBLIC" { // RFC 5545 §3.8.1.3: unknown means private
			flags |= calstore.Private
		}
		if len(item.Components("VALARM")) > 0 {
			flags |= calstore.HasAlarm
		}
	}
	return flags
}

// quotaSlackBytes lets a full account answer an invitation, or make a change of similar size.
const quotaSlackBytes = 256

// withinQuota calls f. It takes back the writes if f fails, or adds to an account beyond its quota.
func (tx *Tx) withinQuota(a *storepb.Account, f func() error) error {
	return tx.db.Atomically(func() error {
		before := tx.db.Growth(idOf(a))
		if err := cmp.Or(f(), tx.lookupErr()); err != nil || tx.db.Growth(idOf(a)) <= before {
			return err
		}
		excess, err := tx.db.Excess(a)
		if excess > 0 && (tx.db.Growth(idOf(a)) > before+quotaSlackBytes || excess > 100*quotaSlackBytes) {
			return i18n.Errorf(store.ErrOverQuota, "calendar.over-quota", "the account %s is over its quota", a.Address)
		}
		return err
	})
}

// Delete moves an object to the trash. If it is a meeting, the organizer cancels it and an attendee
// declines it.
func (tx *Tx) Delete(c *Calendar, name string, opts Options) error {
	old, err := tx.changeable(c, name)
	if err != nil {
		return err
	}
	if c.ID == calstore.InboxID {
		return tx.db.Delete(c.Ref, old.entry)
	}
	return tx.db.Atomically(func() error {
		text, err := tx.db.Data(old.Location)
		if err != nil {
			return err
		}
		title := plaintext.Truncate(old.object.Main().Text("SUMMARY"), MaxNameBytes)
		item := calstore.TrashItem{Kind: calstore.TrashCalendar, Collection: c.ID, CollectionName: c.Name, Name: name, Title: title, DeletedAt: tx.now, Data: text}
		_, err = tx.schedule(tx.party(c.OwnerAccount.Address), old.object, nil, opts)
		return cmp.Or(err, tx.lookupErr(), tx.db.Discard(c.Owner, item), tx.db.Delete(c.Ref, old.entry))
	})
}

// changeable returns an object that exists and that the user may change.
func (tx *Tx) changeable(c *Calendar, name string) (stored, error) {
	switch e, err := tx.Entry(c, name); {
	case err != nil:
		return stored{}, err
	case c.Level < calstore.ReadWrite:
		return stored{}, errReadOnly()
	case c.Masks(e):
		return stored{}, errPrivate()
	}
	return tx.storedAt(c.location(name))
}

// Move gives an object another name or calendar. The name must be free. Within one account the
// object keeps its ID and nobody is told. A meeting cannot move to the calendar of another account.
func (tx *Tx) Move(from *Calendar, name string, to *Calendar, newName string) (id string, err error) {
	old, err := tx.changeable(from, name)
	if err != nil {
		return "", err
	}
	text, err := tx.db.Data(old.Location)
	if err != nil {
		return "", err
	}
	if _, err := parseFor(to, newName, text); err != nil || from.ID == calstore.InboxID {
		return "", cmp.Or(err, errReadOnly())
	}
	if err := tx.checkFree(old, to.location(newName)); err != nil {
		return "", err
	}
	err = tx.withinQuota(to.OwnerAccount, func() error {
		if from.Owner == to.Owner {
			e, err := tx.write(tx.party(to.OwnerAccount.Address), old, to.location(newName), old.object, text, old.entry.Scheduled)
			id = e.ID
			return err
		}
		w, err := tx.Put(to, newName, text, Options{Silent: true})
		if err != nil {
			return err
		}
		id = w.ID
		return tx.db.Delete(from.Ref, old.entry)
	})
	return id, err
}

// checkFree checks that an object can move to a location.
func (tx *Tx) checkFree(old stored, to calstore.Location) error {
	if old.Calendar.Owner != to.Calendar.Owner && old.entry.Flags&calstore.Meeting != 0 {
		return i18n.Errorf(store.ErrDenied, "calendar.meeting-stays", "a meeting cannot be moved to the calendar of somebody else")
	}
	if e, err := tx.db.Entry(to); e != nil || err != nil {
		return cmp.Or(err, i18n.Errorf(store.ErrExists, "calendar.name-taken", "the calendar has an object named %q already", to.Name))
	}
	others, err := tx.db.FindUID(to.Calendar.Owner, old.entry.UID)
	for _, at := range others {
		if at.Calendar == to.Calendar && at != old.Location {
			return &UIDConflict{at}
		}
	}
	return err
}
