package imip

import (
	"context"
	"errors"
	"time"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/calstore"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

const (
	cleanInterval = 10 * time.Minute
	// roomMailAge is for how long a room keeps mail, so that a manager can look up a request.
	roomMailAge = 30 * 24 * time.Hour
	// crowdedMailAge replaces roomMailAge while a room uses more than half of its quota.
	crowdedMailAge = 10 * time.Minute
	// maxCleaned bounds the messages that one command deletes.
	maxCleaned = 1000
)

// cleanRooms deletes old mail from the inbox and the Junk folder of each room. Nobody else would, and
// a room that is over its quota cannot be booked.
func (s *Service) cleanRooms(ctx context.Context) error {
	v := s.cfg.Store.View()
	rooms, err := calstore.Resources.List(v, record.Site, "")
	if v.Close(); err != nil {
		return err
	}
	return task.ForEach(ctx, rooms, func(room record.Row[calstore.Resource]) error {
		ops, err := s.oldMail(room.Value.Account)
		for _, op := range ops {
			_, failure := s.cfg.Store.Propose(ctx, func(c *storepb.Command) { c.Op = &storepb.Command_Expunge{Expunge: op} })
			err = errors.Join(err, failure)
		}
		return store.IgnoreNotFound(err) // the record of a room outlives its account
	})
}

// oldMail returns the operations that delete a room's old mail.
func (s *Service) oldMail(room store.AccountID) (ops []*storepb.Expunge, err error) {
	v := s.cfg.Store.View()
	defer v.Close()
	account, err := v.Account(room)
	if err != nil || account.Suspended {
		return nil, err
	}
	age, err := mailAgeOf(v, account)
	if err != nil {
		return nil, err
	}
	mailboxes, err := v.Mailboxes(room)
	for _, mb := range mailboxes {
		if mb.Name != "INBOX" && !hasUse(mb.SpecialUse, state.JunkUse) {
			continue
		}
		var uids store.UIDSet
		err = errors.Join(err, v.Entries(room, store.MailboxID(mb.Id), 1, func(uid store.UID, e *storepb.Entry) bool {
			isOld := s.cfg.Now().Sub(time.UnixMilli(e.SaveDateUnixMs)) > age
			if isOld {
				uids.Add(uid)
			}
			return isOld && uids.Len() < maxCleaned
		}))
		if len(uids) > 0 {
			ops = append(ops, &storepb.Expunge{Account: account.Id, Mailbox: mb.Id, Uids: store.PackUIDs(uids)})
		}
	}
	return ops, err
}

func mailAgeOf(v *state.View, room *storepb.Account) (time.Duration, error) {
	bytes, messages, quotaErr := v.Quota(room)
	used, usageErr := v.Usage(store.AccountID(room.Id))
	if bytes > 0 && used.GetBytes() > bytes/2 || messages > 0 && int64(used.GetMessages()) > messages/2 {
		return crowdedMailAge, errors.Join(quotaErr, usageErr)
	}
	return roomMailAge, errors.Join(quotaErr, usageErr)
}
