package state

import (
	"slices"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// changeMessages does several commands' work in one step. Nothing can be taken back once it is written, so whatever may speak against a part is looked
// at first. store.ErrNotFound says that the proposer's picture of the account is out of date.
func (b *batch) changeMessages(op *storepb.ChangeMessages) (*storepb.Result, error) {
	if res, err := b.checkUnchanged(op.IfUnchanged); res != nil || err != nil {
		return res, err
	}
	c := &changeCheck{b: b, account: op.Account}
	for _, check := range []func(*storepb.ChangeMessages) (*storepb.Result, error){c.memos, c.flags, c.copies, c.expunges} {
		if res, err := check(op); res != nil || err != nil {
			return res, err
		}
	}
	for _, part := range op.Flags {
		if res, err := b.storeFlags(part, true); err != nil || res.Code != 0 {
			return res, err
		}
	}
	for _, part := range op.Copies {
		if res, err := b.copyMessages(part, b.hasGuards()); err != nil || res.Code != 0 {
			return res, err
		}
	}
	for _, part := range op.Expunged {
		if res, err := b.expunge(&storepb.Expunge{Account: op.Account, Mailbox: part.Mailbox, Uids: part.Uids}); err != nil || res.Code != 0 {
			return res, err
		}
	}
	if len(op.Memos) > 0 {
		return b.changeMemos(&storepb.ChangeMemos{Changes: op.Memos})
	}
	return &storepb.Result{}, nil
}

// changeCheck looks at the parts of a ChangeMessages.
type changeCheck struct {
	b       *batch
	account uint64
	named   uint64 // messages so far

	keywordBytes int64 // that the changes of flags add
}

// present reads messages, all of which must be there without \Deleted.
func (c *changeCheck) present(mailbox uint64, packed []byte) ([]chosen, *storepb.Result, error) {
	uids, err := store.UnpackUIDs(packed)
	if err != nil || len(uids) == 0 {
		return nil, refuse(store.ErrInvalid, "invalid UID set"), nil
	}
	if c.named += uids.Len(); c.named > MaxNamed {
		return nil, refuse(store.ErrTooLarge, "one command cannot change more than %d messages", MaxNamed), nil
	}
	list, res, err := c.b.choose(c.account, mailbox, uids)
	if res == nil && (uint64(len(list)) != uids.Len() || slices.ContainsFunc(list, func(c chosen) bool { return c.entry.Flags&absent != 0 })) {
		res = refuse(store.ErrNotFound, "a message was moved or deleted meanwhile")
	}
	return list, res, err
}

func (c *changeCheck) memos(op *storepb.ChangeMessages) (*storepb.Result, error) {
	if len(op.Memos) == 0 {
		return nil, nil
	}
	cr, err := c.b.cluster()
	if err != nil {
		return nil, err
	}
	return c.b.checkMemos(cr, op.Memos)
}

func (c *changeCheck) flags(op *storepb.ChangeMessages) (*storepb.Result, error) {
	for _, part := range op.Flags {
		keywords, ok := cleanKeywords(part.Keywords)
		if !ok || part.Mode > FlagsRemove || part.Account != c.account {
			return refuse(store.ErrInvalid, "invalid flag change"), nil
		}
		if _, res, err := c.present(part.Mailbox, part.Uids); res != nil || err != nil {
			return res, err
		}
		uids, _ := store.UnpackUIDs(part.Uids) // present has read them
		more, err := c.b.keywordGrowth(part, uids, keywords)
		if err != nil {
			return nil, err
		}
		c.keywordBytes += max(0, more)
	}
	return nil, nil
}

func (c *changeCheck) copies(op *storepb.ChangeMessages) (*storepb.Result, error) {
	if len(op.Copies) > MaxCopyParts {
		return refuse(store.ErrTooLarge, "copies between more than %d pairs of mailboxes", MaxCopyParts), nil
	}
	var more []chosen
	for _, part := range op.Copies {
		dst, err := c.b.mailbox(c.account, part.DestMailbox)
		switch {
		case err != nil:
			return nil, err
		case part.Account != c.account || part.DestAccount != 0:
			return refuse(store.ErrInvalid, "this command cannot copy between accounts"), nil
		case dst == nil:
			return refuse(store.ErrNotFound, "the destination mailbox does not exist"), nil
		case !fits(dst, MaxNamed):
			return refuse(store.ErrTooLarge, "the mailbox %s has no more UIDs", dst.Name), nil
		}
		list, res, err := c.present(part.Mailbox, part.Uids)
		if res != nil || err != nil {
			return res, err
		}
		if !part.Move {
			more = append(more, list...)
		}
	}
	return c.quota(more)
}

func (c *changeCheck) quota(copied []chosen) (*storepb.Result, error) {
	if len(copied) == 0 && c.keywordBytes == 0 {
		return nil, nil
	}
	u, err := c.b.usageByID(c.account)
	more := growthOfAll(copied)
	more.overhead += c.keywordBytes
	switch {
	case err != nil:
		return nil, err
	case !u.overheadFits(c.keywordBytes):
		return refuseKeywords(), nil
	case len(copied) > 0 && !u.fits(more):
		return refuse(store.ErrOverQuota, "the copies would exceed the quota"), nil
	}
	return nil, nil
}

func (c *changeCheck) expunges(op *storepb.ChangeMessages) (*storepb.Result, error) {
	for _, part := range slices.Concat(op.Expunged, op.Kept) {
		if _, res, err := c.present(part.Mailbox, part.Uids); res != nil || err != nil {
			return res, err
		}
	}
	return nil, nil
}
