package imapd

import (
	"context"
	"slices"

	"github.com/quorumail/quorumail/protocol/imap"
	"github.com/quorumail/quorumail/protocol/imap/thread"
	"github.com/quorumail/quorumail/protocol/membudget"
	"github.com/quorumail/quorumail/protocol/mime"
)

// threadAlgorithms are those that THREAD knows.
var threadAlgorithms = map[string]thread.Algorithm{
	"ORDEREDSUBJECT": thread.OrderedSubject, "REFERENCES": thread.References, "REFS": thread.Refs,
}

// maxThreadBytes bounds the memory of one THREAD as that of a SORT is bounded: it is enough for
// two million messages.
const maxThreadBytes = maxSortBytes

// thread: RFC 5256 §3.
func (s *session) thread(ctx context.Context, cmd *imap.Command) (answer, error) {
	args := cmd.Args.(*imap.ThreadArgs)
	how, known := threadAlgorithms[args.Algorithm]
	if !known {
		return answer{}, bad("Unknown threading algorithm")
	}
	scratch := membudget.From(ctx).Scratch()
	b := thread.NewBuilder(how)
	missing, err := s.eachFound(ctx, &args.Search.Key, func(m *message) error {
		if b.SizeBytes() > maxThreadBytes {
			return no(imap.CodeLimit, "Too many messages to thread at once")
		}
		if err := needAhead(&scratch, b.SizeBytes()); err != nil {
			return err
		}
		h, err := m.fields(ctx)
		if err != nil {
			return err
		}
		num := m.seq
		if cmd.UID {
			num = m.uid
		}
		subject, reply := mime.BaseSubject(mime.DecodeHeader(h.Get("Subject")))
		msg := thread.Message{Num: num, Sent: sentDate(m, h).Unix(), Arrived: m.entry.GetInternalDateUnix(), Subject: mime.CaseMap(subject), Reply: reply}
		if how == thread.OrderedSubject {
			b.Add(msg, "", nil)
			return nil
		}
		ids := h.ThreadKeys()
		b.Add(msg, ids.MessageID, ids.Ancestors())
		return nil
	})
	if err != nil {
		return answer{}, err
	}
	out := s.w.Thread()
	b.Build().Walk(out)
	out.End()
	return searchAnswer(cmd, missing), nil
}

// eachFound is eachMatch with the records of the messages.
func (s *session) eachFound(ctx context.Context, key *imap.SearchKey, f func(*message) error) (missing bool, err error) {
	var some []item
	gone := false
	flush := func() error {
		for rest := some; len(rest) > 0; {
			n := len(rest)
			if slices.ContainsFunc(rest, func(it item) bool { return it.email == nil }) {
				err := s.view(func(v View) (err error) {
					n, err = readEmails(v, rest)
					return err
				})
				if err != nil {
					return err
				}
			}
			for i := range rest[:n] {
				if rest[i].entry == nil {
					gone = true
					continue
				}
				if err := s.withMessage(&rest[i], f); err != nil {
					return err
				}
			}
			rest = rest[n:]
		}
		clear(some)
		some = some[:0]
		return ctx.Err()
	}
	missing, err = s.eachMatch(ctx, key, func(it *item) error {
		if some = append(some, *it); len(some) < chunkMessages {
			return nil
		}
		return flush()
	})
	if err == nil {
		err = flush()
	}
	return missing || gone, err
}

func (s *session) withMessage(it *item, f func(*message) error) error {
	m := newMessage(s.bodies, it)
	defer m.close()
	err := f(m)
	if err != nil {
		s.log.Warn("failed to read message for SORT or THREAD", "account", s.address(), "email", m.id(), "err", err)
		return fetchFailed(err)
	}
	return nil
}
