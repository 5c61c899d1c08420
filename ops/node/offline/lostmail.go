package offline

import (
	"cmp"
	"fmt"
	gomime "mime"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// lostMail are the messages whose text a stopped node does not hold, as a person knows them.
type lostMail struct {
	total int // of all messages
	names []string
}

// lostMail looks at every message of the state, and of the log behind it.
func (s *stoppedNode) lostMail() (l lostMail, err error) {
	v := s.machine.View()
	defer v.Close()
	gone := map[store.EmailID]bool{}
	if err := v.EachBody(func(id store.BodyID, email store.EmailID) error {
		l.total++
		has, err := s.blobs.Has(id)
		if err == nil && !has {
			gone[email] = true
		}
		return err
	}); err != nil {
		return l, err
	}
	if len(gone) > 0 {
		if l.names, err = nameAll(v, gone); err != nil {
			return l, err
		}
	}
	return l, s.behind(func(e cluster.Entry) error {
		c := &storepb.Command{}
		if err := proto.Unmarshal(e.Command, c); err != nil {
			return nil // Apply will say so
		}
		for _, add := range state.Messages(c) {
			l.total++
			id, err := store.BodyIDFromBytes(add.GetBody().GetId())
			if err != nil || len(add.Body.Inline) > 0 {
				continue
			}
			has, err := s.blobs.Has(id)
			if err != nil {
				return err
			}
			if !has {
				l.names = append(l.names, "among the newest: "+describe(add.Summary, add.EnvelopeFrom, c.TimeUnixMs))
			}
		}
		return nil
	})
}

// nameAll names emails by the mailboxes that show them.
func nameAll(v *state.View, emails map[store.EmailID]bool) (names []string, err error) {
	shown := map[store.EmailID]bool{}
	var failed error
	each := func(a *storepb.Account) bool {
		boxes, err := v.Mailboxes(store.AccountID(a.Id))
		for _, m := range boxes {
			if err != nil {
				break
			}
			err = v.Entries(store.AccountID(a.Id), store.MailboxID(m.Id), 1, func(uid store.UID, e *storepb.Entry) bool {
				id := store.EmailID(e.Email)
				if emails[id] {
					shown[id] = true
					names = append(names, fmt.Sprintf("%s, %s, UID %d: %s", a.Address, m.Name, uid, describeEmail(v, id)))
				}
				return true
			})
		}
		failed = err
		return err == nil
	}
	if err := v.Accounts(0, each); err != nil || failed != nil {
		return nil, fmt.Errorf("find the owners of the missing messages: %w", cmp.Or(err, failed))
	}
	for id := range emails {
		if !shown[id] {
			names = append(names, "in no mailbox (deleted, uploaded, or waiting in a queue): "+describeEmail(v, id))
		}
	}
	return names, nil
}

func describeEmail(v *state.View, id store.EmailID) string {
	e, err := v.Email(id)
	if err != nil {
		return err.Error()
	}
	return describe(e.Summary, e.EnvelopeFrom, e.ReceivedUnixMs)
}

// describe is a message's subject, sender and time.
func describe(summary []byte, from string, unixMs int64) string {
	subject := ""
	if s, err := mime.UnmarshalSummary(summary); err == nil {
		subject, _, _ = s.Field("subject")
		if text, err := new(gomime.WordDecoder).DecodeHeader(subject); err == nil {
			subject = text
		}
	}
	return fmt.Sprintf("%.100q from %.100q, %s", strings.TrimSpace(subject), from, time.UnixMilli(unixMs).UTC().Format(time.DateTime))
}
