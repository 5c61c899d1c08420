package imapd

import (
	"context"

	"github.com/quorumail/quorumail/protocol/imap"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// readerView shows a mailbox of another account as its reader has it: \Seen says what he has read, and not what its owner has. All of a session's
// commands read through it, so that none must know whose mailbox is selected.
type readerView struct {
	View
	reader, owner store.AccountID
	mailbox       store.MailboxID
	seen          func(store.UID) bool // nil until it is asked for
}

// as is the view as the client has it of a mailbox.
func (s *session) as(v View, owner store.AccountID, mailbox store.MailboxID) View {
	if owner == s.account() {
		return v
	}
	return &readerView{View: v, reader: s.account(), owner: owner, mailbox: mailbox}
}

func (v *readerView) know() (err error) {
	if v.seen == nil {
		v.seen, err = v.View.Seen(v.reader, v.owner, v.mailbox)
	}
	return err
}

// shown is an entry with the reader's \Seen. That of the view is not the caller's to change.
func (v *readerView) shown(uid store.UID, e *storepb.Entry) *storepb.Entry {
	seen := v.seen(uid)
	if seen == store.Flags(e.GetFlags()).Has(store.FlagSeen) {
		return e
	}
	return &storepb.Entry{Email: e.Email, Modseq: e.Modseq, Flags: e.Flags ^ uint32(store.FlagSeen), Keywords: e.Keywords, InternalDateUnix: e.InternalDateUnix,
		InternalDateZone: e.InternalDateZone, RawBytes: e.RawBytes, SaveDateUnixMs: e.SaveDateUnixMs}
}

// Mailbox implements View. How many are unseen takes a look at all messages, which UnseenBy has; here it is at most that.
func (v *readerView) Mailbox(a store.AccountID, m store.MailboxID) (*storepb.Mailbox, error) {
	mb, err := v.View.Mailbox(a, m)
	if err == nil && a == v.owner && m == v.mailbox {
		mb.Unseen = mb.Messages
	}
	return mb, err
}

// Outline implements View: that of the store is of what the owner has seen.
func (*readerView) Outline(store.AccountID, store.MailboxID, func([]string)) (_, _ uint32, ok bool) {
	return 0, 0, false
}

// Entry implements View.
func (v *readerView) Entry(a store.AccountID, m store.MailboxID, uid store.UID) (*storepb.Entry, error) {
	e, err := v.View.Entry(a, m, uid)
	if err != nil || a != v.owner || m != v.mailbox {
		return e, err
	}
	if err := v.know(); err != nil {
		return nil, err
	}
	return v.shown(uid, e), nil
}

// Entries implements View.
func (v *readerView) Entries(a store.AccountID, m store.MailboxID, from store.UID, f func(store.UID, *storepb.Entry) bool) error {
	if a != v.owner || m != v.mailbox {
		return v.View.Entries(a, m, from, f)
	}
	if err := v.know(); err != nil {
		return err
	}
	return v.View.Entries(a, m, from, func(uid store.UID, e *storepb.Entry) bool { return f(uid, v.shown(uid, e)) })
}

// unseenIn is how many messages of a mailbox the client has not read.
func (s *session) unseenIn(v View, p *place) (uint32, error) {
	if p.owner == s.account() {
		return p.mailbox.GetUnseen(), nil
	}
	return v.UnseenBy(s.account(), p.owner, p.id())
}

// sharedRights finds out, before a command, what the client may still do with the selected mailbox of another account: a right that was taken away
// at any node ends with the next command.
func (s *session) sharedRights(ctx context.Context) error {
	if s.sel == nil || s.sel.owner == s.account() {
		return nil
	}
	if err := s.barrier(ctx); err != nil {
		return err
	}
	return s.view(s.lookUpRights)
}

// permitted refuses a command for which the client has no right in the selected mailbox. Those that need none of it go on.
func (s *session) permitted(ctx context.Context, row command) error {
	if row.in != isSelected && s.sel != nil {
		return nil // tell looks at the rights
	}
	if err := s.sharedRights(ctx); err != nil || s.sel == nil || row.free {
		return err
	}
	return s.sel.may(row.needs)
}

// lookUpRights reads them from the view that is about to be told: what came after they were taken away is not.
func (s *session) lookUpRights(v View) (err error) {
	if s.sel.owner != s.account() {
		s.sel.rights, err = v.Rights(s.account(), s.sel.owner, s.sel.id)
	}
	return err
}

// may refuses what the client has no right to in the selected mailbox (RFC 4314 §4).
func (sel *selected) may(need store.Rights) error {
	if !sel.rights.Has(store.RightRead | need) {
		return no(imap.CodeNoPerm, "Permission denied for this mailbox")
	}
	return nil
}

// readerOf is who changes another account's messages, as commands carry it; 0: the owner.
func (s *session) readerOf(owner store.AccountID) uint64 {
	if owner == s.account() {
		return 0
	}
	return uint64(s.account())
}

// copyOf begins a copy of the selected mailbox's messages.
func (s *session) copyOf(to *place) *storepb.CopyMessages {
	op := &storepb.CopyMessages{Account: uint64(s.sel.owner), Mailbox: uint64(s.sel.id), DestMailbox: uint64(to.id())}
	if to.owner != s.account() {
		op.Rights = uint32(to.rights)
	}
	if to.owner != s.sel.owner {
		op.DestAccount = uint64(to.owner)
	}
	if op.DestAccount != 0 || op.Rights != 0 || s.sel.owner != s.account() {
		op.Reader = uint64(s.account())
	}
	return op
}

// changeable are the rights to change flags.
const changeable = store.RightSeen | store.RightWrite | store.RightDeleteMessages

// permanentFlags are those that the client can change for good.
func (sel *selected) permanentFlags() []imap.Flag {
	if sel.readOnly {
		return nil
	}
	if sel.rights.Has(changeable) {
		return append(sel.flags(), imap.FlagWildcard)
	}
	var flags []imap.Flag
	for _, f := range sel.flags() {
		if sel.rights.Has(rightFor(f)) {
			flags = append(flags, f)
		}
	}
	if sel.rights.Has(store.RightWrite) {
		flags = append(flags, imap.FlagWildcard)
	}
	return flags
}

// mayStore refuses a STORE of which nothing would be done. RFC 4314 §4: one that may change some of its flags succeeds; what came of it is then shown.
func (sel *selected) mayStore(args *imap.StoreArgs) error {
	if sel.rights.Has(changeable) {
		return nil
	}
	args.Silent = false
	for _, f := range args.Flags {
		if sel.rights.Has(rightFor(f)) {
			return nil
		}
	}
	if len(args.Flags) == 0 && sel.rights&changeable != 0 {
		return nil
	}
	return sel.may(store.AllRights)
}

// rightFor is the right to change a flag.
func rightFor(f imap.Flag) store.Rights {
	switch f {
	case imap.FlagSeen:
		return store.RightSeen
	case imap.FlagDeleted:
		return store.RightDeleteMessages
	}
	return store.RightWrite
}

// allowed leaves of flags those that may be set (RFC 4314 §4, APPEND).
func allowed(r store.Rights, flags store.Flags, keywords []string) (store.Flags, []string) {
	for _, f := range systemFlags {
		if !r.Has(rightFor(f.wire)) {
			flags &^= f.bit
		}
	}
	if !r.Has(store.RightWrite) {
		keywords = nil
	}
	return flags, keywords
}
