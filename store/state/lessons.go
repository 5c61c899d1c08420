package state

import (
	"encoding/binary"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// Who moves or copies a message into Junk, or out of it, teaches the spam filter. The same command leaves a memo of that, a lesson, so that no crash
// loses it and no repetition doubles it. Package queue/filter/learn turns lessons into examples.
const (
	// LessonMemo is the kind of lessons. The key is an account and an email, the value one byte: 1 for spam, 0 for wanted mail.
	LessonMemo = "spam-lesson"
	// ExampleMemo is the kind of what was learned, by ExampleKey.
	ExampleMemo = "spam-example"
	// MaxLessons bounds the lessons of an account that wait, apart from those that correct an example.
	MaxLessons = 200

	lessonKeepMs = 7 * 24 * 3600 * 1000
)

// ExampleKey is the key of what was learned from an email.
func ExampleKey(email uint64) []byte { return binary.BigEndian.AppendUint64(nil, email) }

// Lesson is an account's word on an email.
func Lesson(account, email uint64, spam bool) *storepb.MemoChange {
	c := &storepb.MemoChange{Kind: LessonMemo, Key: append(binary.BigEndian.AppendUint64(nil, account), ExampleKey(email)...), Value: []byte{0}, KeepMs: lessonKeepMs}
	if spam {
		c.Value[0] = 1
	}
	return c
}

// discardNames are what mail programs that ignore special uses call the folders for deleted and for unwanted mail which they make.
var discardNames = []string{"trash", "bin", "deleted items", "deleted messages", "thùng rác", "junk", "junk e-mail", "junk email", "spam", "thư rác"}

// teaches tells what a copy between two mailboxes says of a message. Who throws Junk away does not say that it was wanted.
func teaches(src, dst *storepb.Mailbox) (spam, ok bool) {
	if src.SpecialUse != JunkUse {
		return true, dst.SpecialUse == JunkUse
	}
	discards := dst.SpecialUse == JunkUse || dst.SpecialUse == "\\Trash"
	for level := range strings.SplitSeq(dst.Name, "/") {
		discards = discards || slices.Contains(discardNames, lower15(level))
	}
	return false, !discards
}

// noteLessons leaves those of a copy that was made.
func (b *batch) noteLessons(account uint64, src, dst *storepb.Mailbox, placed []*storepb.PlacedMessage) error {
	spam, ok := teaches(src, dst)
	if !ok || b.cmd.Version < store.FormatFiltering {
		return nil
	}
	lessons, err := b.chooseLessons(account, placed, spam)
	if err != nil || len(lessons) == 0 {
		return err
	}
	cr, err := b.cluster()
	if err != nil {
		return err
	}
	if err := b.writeMemos(cr, lessons); err != nil {
		return err
	}
	return b.saveCluster(cr)
}

// chooseLessons takes the newest messages while there is room, and all of which something was said before: a mistake of any size is undone by moving back.
func (b *batch) chooseLessons(account uint64, placed []*storepb.PlacedMessage, spam bool) (lessons []*storepb.MemoChange, err error) {
	waiting := map[string]bool{}
	err = each(b, memoKey(0, LessonMemo, binary.BigEndian.AppendUint64(nil, account)), func(email, _ []byte) (bool, error) {
		waiting[string(email)] = true
		return true, nil
	})
	if err != nil {
		return nil, err
	}
	for _, p := range slices.Backward(placed) {
		k := ExampleKey(p.Email)
		wanted := len(waiting) < MaxLessons || waiting[string(k)]
		if !wanted {
			if wanted, err = has(b, memoKey(0, ExampleMemo, k)); err != nil {
				return nil, err
			}
		}
		if wanted {
			waiting[string(k)] = true
			lessons = append(lessons, Lesson(account, p.Email, spam))
		}
	}
	return lessons, nil
}
