package imapd

import (
	"context"
	"slices"

	"github.com/quorumail/quorumail/protocol/imap"
	"github.com/quorumail/quorumail/protocol/membudget"
)

// sort: RFC 5256 §3, RFC 5957, and the return options of RFC 5267 §3.1. The messages are read once, in the order of the mailbox; of each only a short key
// is kept.
func (s *session) sort(ctx context.Context, cmd *imap.Command) (answer, error) {
	args := cmd.Args.(*imap.SortArgs)
	updates, err := s.newContext(cmd, &args.Search, args.Criteria)
	if err != nil {
		return answer{}, err
	}
	scratch := membudget.From(ctx).Scratch()
	keys := sortKeys{criteria: args.Criteria}
	var found searchResult
	var modSeqs []uint64
	withModSeq := asksModSeq(&args.Search.Key)
	missing, err := s.eachFound(ctx, &args.Search.Key, keys.needHeader(), func(m *message) error {
		found.add(m.item)
		if withModSeq {
			modSeqs = append(modSeqs, m.entry.GetModseq())
		}
		if err := keys.add(ctx, m); err != nil {
			return err
		}
		updates.collect(m.uid, keys.key)
		return needAhead(&scratch, keys.sizeBytes()+updates.size())
	})
	if err != nil {
		if slices.Contains(args.Search.Return, imap.ReturnSave) {
			s.sel.saved = nil
		}
		return answer{}, err
	}
	order := keys.order()
	found.arrange(order, modSeqs)
	if slices.Contains(args.Search.Return, imap.ReturnSave) {
		s.sel.saved = saveable(&args.Search, found.uids)
	}
	s.found(cmd, &args.Search, &found)
	s.keepContext(updates)
	return searchAnswer(cmd, missing), nil
}

// arrange brings the result into another order. modSeqs, where not nil, are the messages' mod-sequences in the old one.
func (r *searchResult) arrange(order []uint32, modSeqs []uint64) {
	uids, seqs := make([]uint32, len(order)), make([]uint32, len(order))
	for i, from := range order {
		uids[i], seqs[i] = r.uids[from], r.seqs[from]
	}
	r.uids, r.seqs = uids, seqs
	if len(modSeqs) > 0 {
		r.first, r.last = modSeqs[order[0]], modSeqs[order[len(order)-1]]
	}
}

// eachFound is eachMatch with the records of the messages, where these are asked for.
func (s *session) eachFound(ctx context.Context, key *imap.SearchKey, withEmail bool, f func(*message) error) (missing bool, err error) {
	var some []item
	gone := false
	flush := func() error {
		for rest := some; len(rest) > 0; {
			n := len(rest)
			if withEmail && slices.ContainsFunc(rest, func(it item) bool { return it.email == nil }) {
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
	m := newMessage(s.cfg.Store, it)
	defer m.close()
	err := f(m)
	if err != nil {
		s.log.Warn("failed to read message for SORT or THREAD", "account", s.address(), "email", m.id(), "err", err)
		return fetchFailed(err)
	}
	return nil
}
