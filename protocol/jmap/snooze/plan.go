package snooze

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// message is a due email in the Snoozed folder.
type message struct {
	email        store.EmailID
	uid          store.UID
	receivedUnix int64
}

// planReturn takes the due emails off the schedule, and returns the changes for those that are still
// in the Snoozed folder. A move within an account needs no quota.
func (s *Schedule) planReturn(v *state.View, now time.Time) (*storepb.ChangeMessages, error) {
	op := &storepb.ChangeMessages{Account: uint64(s.Account)}
	folder, messages, err := s.dueMessages(v, now)
	maps.DeleteFunc(s.Pending, func(_ store.EmailID, until int64) bool { return until <= now.Unix() })
	if err != nil || len(messages) == 0 {
		return op, err
	}
	inbox, err := v.MailboxByName(s.Account, "INBOX")
	if err != nil {
		return nil, err
	}
	newest, err := newestOfThreads(v, messages)
	if err != nil {
		return nil, err
	}
	for _, m := range newest {
		s.Returned[m.email] = now.Unix()
	}
	s.forgetOldReturns()
	op.Flags = []*storepb.StoreFlags{{Account: op.Account, Mailbox: uint64(folder), Uids: packUIDs(newest),
		Mode: state.FlagsRemove, Flags: uint32(store.FlagSeen)}}
	op.Copies = []*storepb.CopyMessages{{Account: op.Account, Mailbox: uint64(folder), Uids: packUIDs(messages),
		DestMailbox: inbox.Id, Move: true}}
	return op, nil
}

// dueMessages returns the Snoozed folder and its due messages. Of several copies of an email it
// returns the first, which keeps the command within its limits.
func (s *Schedule) dueMessages(v *state.View, now time.Time) (folder store.MailboxID, messages []message, err error) {
	folder, err = v.MailboxForUse(s.Account, state.SnoozedUse)
	if errors.Is(err, store.ErrNotFound) {
		return 0, nil, nil
	} else if err != nil {
		return 0, nil, err
	}
	waiting := maps.Clone(s.Pending)
	err = v.ScanEntries(s.Account, folder, func(uid store.UID, e *storepb.Entry) bool {
		email := store.EmailID(e.Email)
		if until, ok := waiting[email]; ok && until <= now.Unix() && !store.Flags(e.Flags).Has(store.FlagDeleted) {
			messages = append(messages, message{email, uid, e.InternalDateUnix})
			delete(waiting, email)
		}
		return true
	})
	return folder, messages, err
}

// newestOfThreads returns the newest message of each thread. One unread message is enough to make a
// conversation unread.
func newestOfThreads(v *state.View, messages []message) ([]message, error) {
	slices.SortFunc(messages, func(a, b message) int { return cmp.Compare(a.email, b.email) })
	emails := make([]store.EmailID, len(messages))
	for i, m := range messages {
		emails[i] = m.email
	}
	threads, err := v.Threads(emails)
	newest := map[store.ThreadID]message{}
	for i, thread := range threads {
		if other, ok := newest[thread]; !ok || messages[i].receivedUnix >= other.receivedUnix {
			newest[thread] = messages[i]
		}
	}
	return slices.Collect(maps.Values(newest)), err
}

func packUIDs(messages []message) []byte {
	uids := make([]store.UID, len(messages))
	for i, m := range messages {
		uids[i] = m.uid
	}
	slices.Sort(uids)
	var set store.UIDSet
	for _, uid := range uids {
		set.Add(uid)
	}
	return store.PackUIDs(set)
}
