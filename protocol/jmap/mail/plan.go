package mail

import (
	"cmp"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/protocol/jmap/mailindex"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// plan is what has to be done to entries of mailboxes, so that emails become what a client wants.
type plan []step

type step struct {
	action
	uid store.UID
}

// action is what is done to some messages of a mailbox.
type action struct {
	verb        verb
	mailbox, to store.MailboxID
	keywords    string // with blanks between them
}

// Verbs are done in this order: a copy has the new keywords, and is made while its original is still there.
type verb int

const (
	removeKeywords verb = iota
	addKeywords
	copyTo
	moveTo
	expunge
	keep
)

// planKeywords names differences alone, so what another client sets at the same time stays.
func (a *account) planKeywords(e mailindex.Email, want filing) (p plan, _ error) {
	had := a.Keywords(e)
	if slices.Equal(had, want.keywords) && slices.Equal(e.Mailboxes(), want.mailboxes) {
		return nil, nil
	}
	leaves := len(without(e.Mailboxes(), want.mailboxes)) > 0
	for i, c := range e {
		// Where a copy goes, the others must say what all said together. Else they keep what the patch is not about.
		if leaves {
			had = a.Keywords(e[i : i+1])
		}
		for v, keywords := range [][]string{removeKeywords: without(had, want.keywords), addKeywords: without(want.keywords, had)} {
			if err := a.need(c.Mailbox, keywordRights(keywords)); err != nil {
				return nil, err
			}
			if len(keywords) > 0 {
				p = append(p, step{action{verb: verb(v), mailbox: c.Mailbox, keywords: strings.Join(keywords, " ")}, c.UID})
			}
		}
	}
	return p, nil
}

func keywordRights(keywords []string) (rights store.Rights) {
	for _, k := range keywords {
		if k == "$seen" {
			rights |= store.RightSeen
		} else {
			rights |= store.RightWrite
		}
	}
	return rights
}

func without[T comparable](list, others []T) []T {
	return slices.DeleteFunc(slices.Clone(list), func(v T) bool { return slices.Contains(others, v) })
}

// planMailboxes moves where it can: that takes no quota, and teaches the spam filter as IMAP's MOVE does. Where it expunges, it names the copies that are
// to stay: two clients that each take an email out of one of its two mailboxes must not both succeed.
func (a *account) planMailboxes(e mailindex.Email, want []store.MailboxID) (p plan, err error) {
	added := without(want, e.Mailboxes())
	for _, m := range added {
		err = cmp.Or(err, a.need(m, store.RightInsert))
	}
	var kept plan
	for _, c := range e {
		if slices.Contains(want, c.Mailbox) {
			kept = append(kept, step{action{verb: keep, mailbox: c.Mailbox}, c.UID})
			continue
		}
		err = cmp.Or(err, a.need(c.Mailbox, removeRights))
		leave := action{verb: expunge, mailbox: c.Mailbox}
		if len(added) > 0 {
			leave.verb, leave.to, added = moveTo, added[0], added[1:]
		}
		p = append(p, step{leave, c.UID})
	}
	if len(p) > 0 {
		p = append(p, kept...)
	}
	for _, m := range added {
		p = append(p, step{action{verb: copyTo, mailbox: e[0].Mailbox, to: m}, e[0].UID})
	}
	return p, err
}

// command has one part for all steps of the same action.
func (a *account) command(p plan) *storepb.ChangeMessages {
	slices.SortFunc(p, func(a, b step) int {
		return cmp.Or(cmp.Compare(a.verb, b.verb), cmp.Compare(a.mailbox, b.mailbox), cmp.Compare(a.to, b.to), cmp.Compare(a.keywords, b.keywords), cmp.Compare(a.uid, b.uid))
	})
	op := &storepb.ChangeMessages{Account: uint64(a.Owner)}
	var uids store.UIDSet
	for i, s := range p {
		if uids.Add(s.uid); i+1 == len(p) || p[i+1].action != s.action {
			a.addPart(op, s.action, store.PackUIDs(uids))
			uids = nil
		}
	}
	return op
}

func (a *account) addPart(op *storepb.ChangeMessages, do action, uids []byte) {
	switch m := uint64(do.mailbox); do.verb {
	case removeKeywords, addKeywords:
		flags, others := mailindex.SplitKeywords(strings.Fields(do.keywords))
		part := &storepb.StoreFlags{Account: op.Account, Mailbox: m, Uids: uids, Mode: state.FlagsAdd, Flags: uint32(flags), Keywords: others,
			Reader: a.guest(), Rights: uint32(a.Rights(do.mailbox))}
		if do.verb == removeKeywords {
			part.Mode = state.FlagsRemove
		}
		op.Flags = append(op.Flags, part)
	case copyTo, moveTo:
		op.Copies = append(op.Copies, &storepb.CopyMessages{Account: op.Account, Mailbox: m, Uids: uids, DestMailbox: uint64(do.to), Move: do.verb == moveTo,
			Reader: a.guest(), Rights: uint32(a.Rights(do.to))})
	case expunge:
		op.Expunged = append(op.Expunged, &storepb.Messages{Mailbox: m, Uids: uids})
	case keep:
		op.Kept = append(op.Kept, &storepb.Messages{Mailbox: m, Uids: uids})
	}
}
