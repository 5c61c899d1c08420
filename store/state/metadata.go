package state

import (
	"bytes"
	"encoding/binary"
	"strings"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// Annotations of mailboxes, and of the server as each account sees it (RFC 5464). They end with their mailbox or account.

func (b *batch) setMetadata(op *storepb.SetMetadata) (*storepb.Result, error) {
	if op.Mailbox != 0 {
		if mb, err := b.mailbox(op.Account, op.Mailbox); err != nil || mb == nil {
			return refuse(store.ErrNotFound, "there is no such mailbox"), err
		}
	} else if found, err := has(b, key(tabAccount, op.Account)); err != nil || !found {
		return refuse(store.ErrNotFound, "there is no such account"), err
	}
	prefix := key(tabMetadata, op.Account, op.Mailbox)
	have := map[string]bool{}
	if err := each(b, prefix, func(rest, _ []byte) (bool, error) { have[string(rest)] = true; return true, nil }); err != nil {
		return nil, err
	}
	more := 0
	for _, a := range op.Annotations {
		if !validAnnotation(a) {
			return refuse(store.ErrInvalid, "the annotation (%d bytes) is too long or has an invalid name", len(a.Value)), nil
		}
		if a.Remove {
			delete(have, a.Name)
		} else {
			if !have[a.Name] {
				more++
			}
			have[a.Name] = true
		}
	}
	if more > 0 && len(have) > store.MaxAnnotations {
		return refuse(store.ErrTooLarge, "%d annotations exceed the limit of %d", len(have), store.MaxAnnotations), nil
	}
	if more > 0 {
		if res, err := b.roomFor(more, key(tabMetadata, op.Account), maxAnnotated, "annotations of one account"); res != nil || err != nil {
			return res, err
		}
	}
	b.touch(op.Account, uint64(store.Annotations))
	for _, a := range op.Annotations {
		k := append(bytes.Clone(prefix), a.Name...)
		var err error
		if a.Remove {
			err = b.Delete(k)
		} else {
			err = b.Set(k, a.Value)
		}
		if err != nil {
			return nil, err
		}
	}
	return &storepb.Result{}, nil
}

// validAnnotation: RFC 5464 §3.2.
func validAnnotation(a *storepb.Annotation) bool {
	return len(a.Name) <= store.MaxAnnotationNameBytes && len(a.Value) <= store.MaxAnnotationBytes &&
		(strings.HasPrefix(a.Name, "/private/") || strings.HasPrefix(a.Name, "/shared/")) && !strings.Contains(a.Name, "//") && !strings.HasSuffix(a.Name, "/") &&
		!strings.ContainsFunc(a.Name, func(r rune) bool { return r < ' ' || r > '~' || r == '*' || r == '%' || 'A' <= r && r <= 'Z' })
}

// dropMetadata takes along the annotations of a mailbox that ends; with mailbox 0 those that an account that ends has of the server.
func (b *batch) dropMetadata(account, mailbox uint64) error {
	prefix := key(tabMetadata, account, mailbox)
	keys, err := keysOf(b, prefix, after(prefix), store.MaxAnnotations)
	for _, k := range keys {
		if err := b.Delete(k); err != nil {
			return err
		}
	}
	return err
}

// Metadata lists the annotations of a mailbox by name; with mailbox 0 those of the server as the account sees it.
func (v *View) Metadata(a store.AccountID, m store.MailboxID) (out []store.Annotation, err error) {
	err = each(v, key(tabMetadata, uint64(a), uint64(m)), func(rest, raw []byte) (bool, error) {
		out = append(out, store.Annotation{Name: string(rest), Value: bytes.Clone(raw)})
		return true, nil
	})
	return out, err
}

// EachAnnotation calls f for the annotations of all mailboxes of an account, by mailbox and name; with mailbox 0 for those of the server. The values are
// good until f returns.
func (v *View) EachAnnotation(a store.AccountID, f func(store.MailboxID, store.Annotation)) error {
	return each(v, key(tabMetadata, uint64(a)), func(rest, raw []byte) (bool, error) {
		f(store.MailboxID(binary.BigEndian.Uint64(rest)), store.Annotation{Name: string(rest[8:]), Value: raw})
		return true, nil
	})
}
