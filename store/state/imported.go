package state

import (
	"encoding/binary"
	"slices"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/kv"
	"github.com/quorumail/quorumail/store/storepb"
)

// Who moves to this server may stop the copying of his mail and start it again, also from another node, while commands of the first time are still on
// their way. The state remembers by a key of its source each message that came so: it comes once, also if its owner has moved or deleted it since. A
// mailbox that was deleted takes that along, so that its mail can come again. What is remembered stands under the quarter of a year of replicated time
// in which the message came, and goes as a whole after the next one.

const (
	quarterMs      = 91 * 24 * hourMs
	importKeyBytes = 32
	maxUIDLBytes   = 255
)

func validImport(op *storepb.AddMessage) bool {
	return len(op.ImportKey) == importKeyBytes && len(op.Targets) == 1 && len(op.Queued)+len(op.Ends)+len(op.ResendKey) == 0
}

// hasImportedUIDL reports whether a command carries a POP3 unique-id, a field of format 9.
func hasImportedUIDL(c *storepb.Command) bool {
	has := func(op *storepb.AddMessage) bool { return op.GetPop3Uidl() != "" }
	return has(c.GetAddMessage()) || slices.ContainsFunc(c.GetAppendMessages().GetMessages(), has)
}

// quarters are those under which something may be remembered.
func quarters(cr *storepb.ClusterRecord) []uint64 {
	now := cr.TicksMs / quarterMs
	if now == 0 {
		return []uint64{0}
	}
	return []uint64{now, now - 1}
}

// imported tells whether an account got the message of a key, into a mailbox that is still there.
func imported(r kv.Reader, cr *storepb.ClusterRecord, account uint64, importKey []byte) (bool, error) {
	for _, q := range quarters(cr) {
		k := key(tabImported, q, account, importKey)
		if found, err := has(r, k); err != nil || !found {
			if err != nil {
				return false, err
			}
			continue
		}
		mailbox, err := r.Get(k)
		if err != nil {
			return false, err
		}
		if found, err := has(r, key(tabMailbox, account, mailbox)); err != nil || found {
			return found, err
		}
	}
	return false, nil
}

// importedBefore refuses a message that its account has got already.
func (b *batch) importedBefore(op *storepb.AddMessage) (*storepb.Result, error) {
	if len(op.ImportKey) == 0 {
		return nil, nil
	}
	cr, err := b.cluster()
	if err != nil {
		return nil, err
	}
	if found, err := imported(b, cr, op.Targets[0].Account, op.ImportKey); err != nil || !found {
		return nil, err
	}
	return refuse(store.ErrExists, "the message was already imported"), nil
}

func (b *batch) rememberImport(cr *storepb.ClusterRecord, importKey []byte, placed []*storepb.PlacedMessage) error {
	if len(importKey) == 0 {
		return nil
	}
	p := placed[0] // the only one: see validImport
	return b.Set(key(tabImported, cr.TicksMs/quarterMs, p.Account, importKey), binary.BigEndian.AppendUint64(nil, p.Mailbox))
}

// forgetImports lets an account get everything again.
func (b *batch) forgetImports(op *storepb.ForgetImports) (*storepb.Result, error) {
	if found, err := has(b, key(tabAccount, op.Account)); err != nil || !found {
		return refuse(store.ErrNotFound, "there is no such account"), err
	}
	return &storepb.Result{}, b.dropImports(op.Account)
}

func (b *batch) dropImports(account uint64) error {
	cr, err := b.cluster()
	if err != nil {
		return err
	}
	for _, q := range quarters(cr) {
		all := key(tabImported, q, account)
		first, err := keysOf(b, all, after(all), 1)
		if err != nil {
			return err
		}
		if len(first) == 0 {
			continue // most accounts: a range that is deleted costs readers something
		}
		if err := b.DeleteRange(all, after(all)); err != nil {
			return err
		}
	}
	return nil
}

// forgetOldImports drops what is older than a quarter of a year, when another one has begun.
func (b *batch) forgetOldImports(before, now uint64) error {
	q := now / quarterMs
	if before/quarterMs == q || q < 2 {
		return nil
	}
	return b.DeleteRange(key(tabImported), key(tabImported, q-1))
}

// Imported tells for each key whether the account got its message from another server.
func (v *View) Imported(a store.AccountID, importKeys [][]byte) ([]bool, error) {
	cr, err := v.Cluster()
	if err != nil {
		return nil, err
	}
	out := make([]bool, len(importKeys))
	for i, k := range importKeys {
		if out[i], err = imported(v, cr, uint64(a), k); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// Invariant: what came from another server is remembered of accounts that exist, for two quarters.
func (c *checker) imports() error {
	now := c.cr.TicksMs / quarterMs
	of := uint64(0)
	return each(c.v, key(tabImported), func(rest, mailbox []byte) (bool, error) {
		if len(rest) != 16+importKeyBytes || len(mailbox) != 8 {
			c.broken("the import key %x has the invalid value %x", rest, mailbox)
			return true, nil
		}
		if q := binary.BigEndian.Uint64(rest); q > now || q+1 < now {
			c.broken("an import key is dated quarter %d, but the current quarter is %d", q, now)
		}
		account := binary.BigEndian.Uint64(rest[8:])
		if account == of {
			return true, nil
		}
		of = account
		return true, c.exists(key(tabAccount, account), "an import key belongs to account %d, which does not exist", account)
	})
}
