package pop3d

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"

	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/bodywait"
	"github.com/quorumail/quorumail/store/storepb"
)

// sizes knows by how many bytes messages are longer when POP3 sends them than as they are stored.
// Nearly all are not: SMTP completes line ends, and the summary has the answer for most others. The
// rest, which have bare line feeds or an old summary, are read once in a process.
// The same pass over the Email records collects the unique-ids of imported messages.
type sizes struct {
	wait bodywait.Budget // shared by all logins, which must not take minutes during an outage

	mu    sync.Mutex
	of    map[store.MailboxID]*measured // guarded by mu
	uidls int                           // the number of unique-ids in of; guarded by mu
}

// measured is what is known of a mailbox. It is not changed once it is in sizes.
type measured struct {
	upTo    store.UID                // of all messages up to it
	longer  map[store.EmailID]int64  // those that are
	unknown map[store.EmailID]bool   // those whose text could not be had
	uidls   map[store.EmailID]string // the unique-ids of imported messages
}

const (
	// maxMeasured is how many mailboxes are remembered; when there are more it begins anew.
	maxMeasured = 10_000
	// maxCachedUIDLs is the same limit for the unique-ids of all mailboxes together.
	maxCachedUIDLs = 500_000
	// measureStep is how many messages are looked up at a time.
	measureStep = 1000
)

func (s *sizes) known(mailbox store.MailboxID) *measured {
	s.mu.Lock()
	defer s.mu.Unlock()
	if m := s.of[mailbox]; m != nil {
		return m
	}
	return &measured{}
}

func (s *sizes) note(mailbox store.MailboxID, m *measured) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if old := s.of[mailbox]; old != nil {
		s.uidls -= len(old.uidls)
	}
	if len(s.of) >= maxMeasured || s.uidls+len(m.uidls) > maxCachedUIDLs {
		clear(s.of)
		s.uidls = 0
	}
	s.uidls += len(m.uidls)
	s.of[mailbox] = m
}

// complete makes the sizes of a maildrop's messages, which are those of what is stored, those of what RETR sends. The messages are in the order of UIDs.
func (s *sizes) complete(ctx context.Context, st Store, mailbox store.MailboxID, list []message) error {
	old := s.known(mailbox)
	now := &measured{upTo: old.upTo, longer: map[store.EmailID]int64{}, unknown: map[store.EmailID]bool{}, uidls: map[store.EmailID]string{}}
	var fresh []*message
	for i := range list {
		m := &list[i]
		if m.uid > old.upTo || old.unknown[m.email] {
			fresh = append(fresh, m)
			continue
		}
		if by := old.longer[m.email]; by > 0 {
			now.longer[m.email] = by
		}
		if uidl := old.uidls[m.email]; uidl != "" {
			now.uidls[m.email] = uidl
		}
	}
	for len(fresh) > 0 {
		step := fresh[:min(len(fresh), measureStep)]
		if err := now.measure(ctx, st, &s.wait, step); err != nil {
			return err
		}
		now.upTo, fresh = max(now.upTo, step[len(step)-1].uid), fresh[len(step):]
	}
	for i := range list {
		list[i].size += now.longer[list[i].email]
	}
	assignUIDLs(list, now.uidls)
	if now.upTo > old.upTo || len(old.unknown) > 0 {
		s.note(mailbox, now)
	}
	return nil
}

// measure notes which of some messages are longer.
func (d *measured) measure(ctx context.Context, st Store, wait *bodywait.Budget, list []*message) error {
	ids := make([]store.EmailID, len(list))
	for i, m := range list {
		ids[i] = m.email
	}
	unsure := map[store.EmailID][]byte{} // their bodies
	v := st.View()
	err := v.Emails(ids, func(i int, e *storepb.Email) bool {
		if uidl := e.GetPop3Uidl(); uidl != "" {
			d.uidls[ids[i]] = uidl
		}
		switch by, known := mime.StoredMissingLineEnds(e.GetSummary()); {
		case e.GetQueueId() != "":
		case !known:
			unsure[ids[i]] = append([]byte(nil), e.GetBodyId()...)
		case by > 0:
			d.longer[ids[i]] = by
		}
		return true
	})
	v.Close()
	if err != nil {
		return fmt.Errorf("look up the sizes of messages: %w", err)
	}
	for _, email := range ids { // in UID order, which is also their order in the object store
		body, ok := unsure[email]
		if !ok {
			continue
		}
		by, err := missingLineEnds(ctx, st, wait, body)
		if (errors.Is(err, store.ErrUnavailable) || errors.Is(err, store.ErrNotFound)) && ctx.Err() == nil {
			d.unknown[email] = true // RETR will say that its text cannot be had, or was just deleted; the others can be fetched
			continue
		}
		if err != nil {
			return fmt.Errorf("measure %s: %w", email, err)
		}
		if by > 0 {
			d.longer[email] = by
		}
	}
	return nil
}

func missingLineEnds(ctx context.Context, st Store, wait *bodywait.Budget, bodyID []byte) (int64, error) {
	r, err := openBody(ctx, st, wait, bodyID)
	if err != nil {
		return 0, err
	}
	defer r.Close()
	return mime.MissingLineEnds(io.NewSectionReader(r, 0, r.Size()))
}

func openBody(ctx context.Context, st Store, wait *bodywait.Budget, bodyID []byte) (BodyReader, error) {
	id, err := store.BodyIDFromBytes(bodyID)
	if err != nil {
		return nil, err
	}
	return bodywait.Open(ctx, wait, st.OpenBody, id)
}
