package imapd

import (
	"context"
	"errors"

	"github.com/quorumail/quorumail/protocol/imap"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// selectMailbox is SELECT and EXAMINE (RFC 9051 §6.3.2, §6.3.3).
func (s *session) selectMailbox(ctx context.Context, cmd *imap.Command) (answer, error) {
	args := cmd.Args.(*imap.SelectArgs)
	if args.QResync != nil && !s.enabled.qresync {
		return answer{}, bad("QRESYNC is not enabled") // RFC 7162 §3.2.5
	}
	if s.sel != nil {
		// RFC 9051 §6.3.2: whatever comes of it, the former mailbox is not selected any more.
		s.sel = nil
		s.w.Status("", imap.StatusOK, imap.CodeClosed, "Previous mailbox closed")
	}
	if args.CondStore { // RFC 7162 §3.1.8; the mod-sequence is told with the new mailbox
		s.enableCondStore()
	}
	if err := s.barrier(ctx); err != nil {
		return answer{}, err
	}
	readOnly := cmd.Name == "EXAMINE"
	err := s.tellView(func(v View) error {
		err := s.open(v, args.Mailbox, readOnly)
		if err == nil && s.enabled.rev2 {
			err = s.listSelected(v, args.Mailbox)
		}
		return err
	})
	if err != nil {
		s.sel = nil
		return answer{}, err
	}
	if args.QResync != nil {
		if err := s.resync(args.QResync); err != nil {
			s.sel = nil
			return answer{}, err
		}
	}
	if s.sel.readOnly {
		return answer{code: imap.CodeReadOnly}, nil
	}
	return answer{code: imap.CodeReadWrite}, nil
}

// open selects a mailbox as it is in the view, and tells the client about it.
func (s *session) open(v View, name string, readOnly bool) error {
	p, err := s.find(v, name, store.RightRead)
	if err != nil {
		return err
	}
	mb, v := p.mailbox, s.as(v, p.owner, p.id())
	readOnly = readOnly || p.rights&(changeable|store.RightInsert|store.RightExpunge) == 0 // RFC 4314 §5.2
	sel := &selected{owner: p.owner, id: p.id(), rights: p.rights, readOnly: readOnly, resync: store.ModSeq(mb.GetResyncModseq())}
	sel.told = store.ModSeq(mb.GetHighestModseq())
	sel.toldExpunges = sel.told
	firstUnseen, lastSeen, err := sel.read(v)
	if err != nil {
		return err
	}
	s.sel = sel
	s.markRecent(1, lastSeen+1)
	s.describe(mb, firstUnseen)
	return nil
}

// read takes in the mailbox's messages and keywords. Its results are those of View.Outline.
func (sel *selected) read(v View) (firstUnseen, lastSeen uint32, err error) {
	firstUnseen, lastSeen, ok := v.Outline(sel.owner, sel.id, func(keywords []string) { sel.learn(keywords) })
	sel.uids = v.SharedUIDs(sel.owner, sel.id) // a list of its own would be the most that a session takes
	alone := sel.uids == nil
	if ok && !alone {
		return firstUnseen, lastSeen, nil
	}
	seq := uint32(0)
	err = v.Entries(sel.owner, sel.id, 1, func(uid store.UID, e *storepb.Entry) bool {
		if seq++; alone {
			sel.uids = append(sel.uids, uint32(uid))
		}
		sel.learn(e.GetKeywords())
		if store.Flags(e.GetFlags()).Has(store.FlagSeen) {
			lastSeen = uint32(uid)
		} else if firstUnseen == 0 {
			firstUnseen = seq
		}
		return true
	})
	if alone {
		sel.share(v)
	}
	return firstUnseen, lastSeen, err
}

// describe writes the untagged answers of SELECT.
func (s *session) describe(mb *storepb.Mailbox, unseen uint32) {
	s.w.FlagsLine(s.sel.flags())
	s.w.Status("", imap.StatusOK, imap.CodePermanentFlags(s.sel.permanentFlags()), "Permanent flags")
	s.w.Number(uint32(len(s.sel.uids)), "EXISTS")
	if !s.enabled.rev2 {
		s.w.Number(s.sel.recentCount(), "RECENT") // RFC 3501 §6.3.1 requires it
		if unseen > 0 {
			s.w.Status("", imap.StatusOK, imap.CodeUnseen(unseen), "First unseen")
		}
	}
	s.w.Status("", imap.StatusOK, imap.CodeUIDValidity(mb.GetUidValidity()), "UIDs are valid")
	s.w.Status("", imap.StatusOK, imap.CodeUIDNext(mb.GetUidNext()), "Next UID")
	s.tellHighest(store.ModSeq(mb.GetHighestModseq()))                                 // RFC 7162 §3.1.2.1 wants it once the client has asked; others pass over it
	s.w.Status("", imap.StatusOK, imap.CodeMailboxID(s.sel.id.String()), "Mailbox id") // RFC 8474 §4.2
	if s.urls().Available() {
		s.w.Status("", imap.StatusOK, imap.CodeURLMech, "URL authorization mechanisms") // RFC 4467 §8
	}
}

// close: RFC 9051 §6.4.1: expunges without telling, and ends the selection.
func (s *session) close(ctx context.Context, _ *imap.Command) (answer, error) {
	if !s.sel.readOnly && s.sel.may(store.RightExpunge) == nil { // RFC 4314 §4: without the right it only ends the selection
		// RFC 7162 §3.2.8: without HIGHESTMODSEQ, too. Where the mailbox is gone, so are its messages.
		if _, err := s.expungeSet(ctx, nil); err != nil && !errors.Is(err, store.ErrNotFound) {
			return answer{}, err
		}
	}
	s.sel = nil
	return answer{}, nil
}

// unselect: RFC 9051 §6.4.2.
func (s *session) unselect(context.Context, *imap.Command) (answer, error) {
	s.sel = nil
	return answer{}, nil
}
