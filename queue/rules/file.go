package rules

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/sieve"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// maxCopies bounds the different forms in which one account has a message stored: each takes the room of the whole.
const maxCopies = 4

// maxCreated bounds the folders that one message makes for an account, with those above them. Every node makes them while all other commands wait.
const maxCreated = state.MaxNameDepth

// file does keep and fileinto.
func (r *run) file(ctx context.Context, a sieve.Action) (err error) {
	f, did := &storepb.Filing{Mailbox: r.mailbox}, i18n.Stored("userfilter.kept", "kept")
	if a.Kind == sieve.FileInto {
		var mb *storepb.Mailbox
		if f, mb, err = r.folder(a.Target); err != nil {
			return err
		}
		did, r.junk = i18n.Stored("userfilter.filed", "filed into %q", mb.Name), r.junk || mb.SpecialUse == state.JunkUse
	}
	c, err := r.copyWith(ctx, a.Edits)
	if err != nil {
		return err
	}
	if len(a.Flags) > 0 {
		did = i18n.Stored("userfilter.flagged", "%s with the flags %s", did, strings.Join(a.Flags, " "))
	}
	c.Filings = append(c.Filings, flagged(f, a.Flags))
	r.note(a, withEdits(did, a.Edits))
	return nil
}

// withEdits adds to a trace text that the action edited the header, if it did.
func withEdits(did string, e sieve.HeaderEdits) string {
	if e.None() {
		return did
	}
	return i18n.Stored("userfilter.edited", "%s, with edited headers", did)
}

// filed tells whether any copy of the message goes into a mailbox that fits.
func (r *run) filed(fits func(*storepb.Filing) bool) bool {
	return slices.ContainsFunc(r.ruling.Copies, func(c *storepb.RuledCopy) bool { return c.QueueId == "" && slices.ContainsFunc(c.Filings, fits) })
}

func (r *run) stored() bool { return r.filed(func(*storepb.Filing) bool { return true }) }

// folder finds the mailbox that a target names, or says how it is to be made.
func (r *run) folder(t sieve.Target) (*storepb.Filing, *storepb.Mailbox, error) {
	mb, err := r.mailboxOf(&t)
	top, _, _ := strings.Cut(t.Mailbox, state.Separator)
	switch {
	case err != nil || mb != nil:
		return &storepb.Filing{Mailbox: mb.GetId()}, mb, err
	case top == "Shared" || top == "Other Users": // as IMAP shows them
		return nil, nil, newFault(i18n.New("userfilter.foreign-folder", "%.200q is another account's folder: redirect to its address instead", t.Mailbox))
	case !t.Create:
		return nil, nil, newFault(i18n.New("userfilter.no-folder", "the folder %.200q does not exist", t.Mailbox))
	case state.NameFault(t.Mailbox) != "":
		return nil, nil, newFault(i18n.New("userfilter.invalid-folder", "cannot create the folder %.200q: %s", t.Mailbox, state.NameFault(t.Mailbox)))
	}
	if err := r.countCreated(t.Mailbox); err != nil {
		return nil, nil, err
	}
	use := state.SpecialUse(t.SpecialUse)
	return &storepb.Filing{Create: t.Mailbox, SpecialUse: use}, &storepb.Mailbox{Name: t.Mailbox, SpecialUse: use}, nil
}

// countCreated counts a new folder and the missing ones above it, unless they are too many.
func (r *run) countCreated(name string) error {
	created, levels := maps.Clone(r.created), strings.Split(name, state.Separator)
	for i := range levels {
		path := strings.Join(levels[:i+1], state.Separator)
		if mb, err := r.mailboxNamed(path); err != nil {
			return err
		} else if mb == nil {
			created[path] = true
		}
	}
	if len(created) > maxCreated {
		return newFault(i18n.New("userfilter.too-many-folders", "more than %d new folders for one message", maxCreated))
	}
	r.created = created
	return nil
}

// mailboxOf goes by the special use first. Of several mailboxes that have it, the one that is named is taken (RFC 8579 §4).
// With :create, it sets t.Mailbox to the name that a new folder gets.
func (r *run) mailboxOf(t *sieve.Target) (named *storepb.Mailbox, err error) {
	if t.Create {
		named, t.Mailbox, err = r.mailboxToCreate(t.Mailbox)
	} else {
		named, err = r.findMailbox(t.Mailbox)
	}
	if err != nil || named.GetSpecialUse() == state.SpecialUse(t.SpecialUse) {
		return named, err
	}
	withUse, err := r.mailboxWithUse(t.SpecialUse)
	return cmp.Or(withUse, named), err
}

// mailboxNamed is nil where there is none, and so is mailboxWithUse.
func (r *run) mailboxNamed(name string) (*storepb.Mailbox, error) {
	name, ok := state.CanonicalName(name)
	if !ok {
		return nil, nil
	}
	mb, err := r.view.MailboxByName(r.account, name)
	if err != nil {
		return nil, store.IgnoreNotFound(err)
	}
	return mb, nil
}

func (r *run) mailboxWithUse(use string) (*storepb.Mailbox, error) {
	if use = state.SpecialUse(use); use == "" {
		return nil, nil
	}
	mb, known := r.uses[use] // finding one reads all mailboxes, and a script may ask thousands of times
	if known {
		return mb, nil
	}
	id, err := r.view.MailboxForUse(r.account, use)
	if err == nil {
		mb, err = r.view.Mailbox(r.account, id)
	}
	r.uses[use] = mb
	return mb, store.IgnoreNotFound(err)
}

func (r *run) mailboxExists(name string) (bool, error) {
	mb, err := r.findMailbox(name)
	return mb != nil, err
}

func (r *run) mailboxWithID(id string) (string, error) {
	n, ok := jmap.ParseID('M', id)
	if !ok || n == 0 {
		return "", nil
	}
	mb, err := r.view.Mailbox(r.account, store.MailboxID(n))
	if err != nil {
		return "", store.IgnoreNotFound(err)
	}
	return mb.Name, nil
}

func (r *run) hasSpecialUse(name, use string) (bool, error) {
	if name == "" {
		mb, err := r.mailboxWithUse(use)
		return mb != nil, err
	}
	mb, err := r.findMailbox(name)
	return mb != nil && strings.EqualFold(mb.SpecialUse, use), err
}

var systemFlags = map[string]store.Flags{`\Seen`: store.FlagSeen, `\Answered`: store.FlagAnswered, `\Flagged`: store.FlagFlagged,
	`\Deleted`: store.FlagDeleted, `\Draft`: store.FlagDraft}

// flagged gives a filing those of the flags that can be stored; the others are ignored (RFC 5232 §5).
func flagged(f *storepb.Filing, flags []string) *storepb.Filing {
	for _, name := range flags {
		if strings.HasPrefix(name, `\`) {
			f.Flags |= uint32(systemFlags[name])
		} else if len(name) <= store.MaxKeywordBytes && len(f.Keywords) < store.MaxKeywords {
			f.Keywords = append(f.Keywords, name)
		}
	}
	return f
}

// copyWith is the ruling's copy of the message that has these edits.
func (r *run) copyWith(ctx context.Context, e sieve.HeaderEdits) (*storepb.RuledCopy, error) {
	key := fmt.Sprintf("%q %q %v", e.Top, e.Bottom, e.Deleted)
	if c := r.copies[key]; c != nil {
		return c, nil
	}
	c := &storepb.RuledCopy{}
	if !e.None() {
		if len(r.copies) >= maxCopies {
			return nil, newFault(i18n.New("userfilter.too-many-copies", "more than %d copies with different headers", maxCopies))
		}
		if err := r.Store.PutBody(ctx, c, func(w io.Writer) error { return r.writeEdited(w, e) }); err != nil {
			return nil, fmt.Errorf("store an edited copy: %w", err)
		}
	}
	r.copies[key], r.ruling.Copies = c, append(r.ruling.Copies, c)
	return c, nil
}

// writeEdited leaves our Return-Path the first field, where it is taken off when the message goes on (RFC 5321 §4.4).
func (r *run) writeEdited(w io.Writer, e sieve.HeaderEdits) error {
	if len(r.header) > 0 && r.header[0].Name == "Return-Path" {
		e.Top, e.Deleted = string(r.header[0].Raw)+e.Top, append(slices.Clip(e.Deleted), mime.HeaderChange{Name: "Return-Path", Nth: 1})
	}
	_, err := io.Copy(w, r.mail.Edited(e))
	return err
}
