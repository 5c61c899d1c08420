package state

import (
	"bytes"
	"slices"

	"github.com/quorumail/quorumail/store/kv"
	"github.com/quorumail/quorumail/store/storepb"
)

// The kinds of memos that hold calendars and vCards. They exist from store.FormatCalendars on, and
// their values can be as large as MaxLargeMemoBytes.
const (
	// CalendarMemo and VCardMemo count against their account's quota, and cannot expire. Apply only
	// counts them. The proposer enforces the quota, because one command writes to several accounts
	// and a full one must not fail it for the others.
	CalendarMemo = "calendar"
	VCardMemo    = "contact-vcard"
	// CalendarTrashMemo holds deleted events and contacts.
	CalendarTrashMemo = "calendar-trash"
	// CalendarOutboxMemo holds scheduling messages that have not been submitted yet.
	CalendarOutboxMemo = "calendar-outbox"

	// MaxLargeMemoBytes bounds the value of a memo of these kinds.
	MaxLargeMemoBytes = 1 << 20
	// memoOverheadBytes is charged for each memo besides its key and value.
	memoOverheadBytes = 32
)

func isCharged(kind string) bool { return kind == CalendarMemo || kind == VCardMemo }

func isLarge(kind string) bool {
	return isCharged(kind) || kind == CalendarTrashMemo || kind == CalendarOutboxMemo
}

func maxValueBytes(kind string) int {
	if isLarge(kind) {
		return MaxLargeMemoBytes
	}
	return MaxMemoBytes
}

// MemoCharge returns what a memo of a charged kind takes of its account's quota.
func MemoCharge(key, value []byte) int64 { return int64(len(key) + len(value) + memoOverheadBytes) }

// usesCalendars reports whether c changes memos in a way that older formats cannot express.
func usesCalendars(c *storepb.Command) bool {
	isNew := func(m *storepb.MemoChange) bool { return m.GetOnlyCheck() || isLarge(m.GetKind()) }
	in := func(memos []*storepb.MemoChange) bool { return slices.ContainsFunc(memos, isNew) }
	inRuling := func(r *storepb.Ruling) bool {
		return in(r.GetMemos()) || slices.ContainsFunc(r.GetCopies(), func(c *storepb.RuledCopy) bool { return isNew(c.Once) })
	}
	inTargets := func(targets []*storepb.Target) bool {
		return slices.ContainsFunc(targets, func(t *storepb.Target) bool { return inRuling(t.Ruling) })
	}
	inMessage := func(op *storepb.AddMessage) bool { return in(op.GetMemos()) || inTargets(op.GetTargets()) }
	return len(c.GetChangeMemos().GetPacked()) > 0 || in(c.GetChangeMemos().GetChanges()) || in(c.GetQueueRecall().GetMemos()) ||
		inMessage(c.GetAddMessage()) || slices.ContainsFunc(c.GetAppendMessages().GetMessages(), inMessage) ||
		inTargets(c.GetQueueRoute().GetTargets()) || inRuling(c.GetQueuePlace().GetRuling())
}

// chargeMemo adds to the account's usage what the change c of the memo at k will add.
func (b *batch) chargeMemo(cr *storepb.ClusterRecord, k []byte, c *storepb.MemoChange) error {
	if !isCharged(c.Kind) {
		return nil
	}
	old, err := loadMemo(b, cr, k)
	if err != nil {
		return err
	}
	var more int64
	if old != nil {
		more -= MemoCharge(c.Key, old.Value)
	}
	if !c.Remove {
		more += MemoCharge(c.Key, c.Value)
	}
	return b.chargeRecords(c.Account, more)
}

func (b *batch) chargeRecords(account uint64, moreBytes int64) error {
	if moreBytes == 0 {
		return nil
	}
	u := &storepb.Usage{}
	if _, err := load(b, key(tabUsage, account), u); err != nil {
		return err
	}
	u.Bytes, u.RecordBytes = u.Bytes+moreBytes, u.RecordBytes+moreBytes
	return b.save(key(tabUsage, account), u)
}

// chargedMemoBytes adds up the charges of an account's memos.
func chargedMemoBytes(r kv.Reader, account uint64) (sum int64, err error) {
	m := &storepb.Memo{}
	for _, kind := range []string{CalendarMemo, VCardMemo} {
		err := each(r, memoKey(account, kind, nil), func(k, raw []byte) (bool, error) {
			err := unmarshal(raw, m)
			sum += MemoCharge(k, m.Value)
			return true, err
		})
		if err != nil {
			return 0, err
		}
	}
	return sum, nil
}

// nextExpiring moves an iterator over memos to the next one that may expire. Calendars can outnumber
// all other memos by far, and would delay the removal of those.
func nextExpiring(it kv.Iterator) bool {
	kindAt := len(key(tabMemo, uint64(0)))
	kind, _, _ := bytes.Cut(it.Key()[kindAt:], []byte{0})
	if isCharged(string(kind)) {
		return it.SeekGE(after(bytes.Clone(it.Key()[:kindAt+len(kind)+1])))
	}
	return it.Next()
}
