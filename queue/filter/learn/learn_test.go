package learn

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/queue/filter/bayes"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/state/statetest"
	"github.com/quorumail/quorumail/store/storepb"
)

// office is a state with one account, and a node's Site on it.
type office struct {
	*statetest.Alone
	t       *testing.T
	site    *Site
	account store.AccountID
	readErr error
}

func newOffice(t *testing.T, messages int) *office {
	o := &office{Alone: statetest.New(t), t: t}
	o.site, o.account = New(o), store.AccountID(o.AddAccount("an@example.test"))
	for i := range messages {
		o.Send(statetest.Queued{ID: fmt.Sprint("m", i), Accounts: []uint64{uint64(o.account)}})
	}
	return o
}

func (o *office) OpenBody(_ context.Context, id store.BodyID) (io.ReadCloser, error) {
	return io.NopCloser(strings.NewReader(fmt.Sprintf("From: ha@there.test\r\nX-Body: %x\r\n\r\nvay tien nhanh\r\n", id[:]))), o.readErr
}

func (o *office) must(err error) {
	o.t.Helper()
	if err != nil {
		o.t.Fatal(err)
	}
}

func (o *office) transfer(from, to string, move bool) {
	v := o.View()
	src, err := v.MailboxByName(o.account, from)
	dst, err2 := v.MailboxByName(o.account, to)
	v.Close()
	o.must(errors.Join(err, err2))
	o.Do(&storepb.Command{Op: &storepb.Command_CopyMessages{CopyMessages: &storepb.CopyMessages{Account: uint64(o.account), Mailbox: src.Id, DestMailbox: dst.Id,
		Uids: store.PackUIDs(store.UIDSet{{First: 1, Last: store.UID(src.UidNext)}}), Move: move}}})
}

// learns works all lessons off, and compares this node and one that starts now with what is wanted.
func (o *office) learns(spam, ham int) {
	o.t.Helper()
	for n, _ := o.site.Waiting(); n > 0; n, _ = o.site.Waiting() {
		o.must(o.site.Learn(o.t.Context()))
	}
	for _, s := range []*Site{o.site, New(o)} {
		o.must(s.Follow())
		var n [2]int
		s.EachExample(func(_ uint64, _ bayes.Language, c bayes.Class) { n[c]++ })
		if s, h := n[bayes.Spam], n[bayes.Ham]; s != spam || h != ham {
			o.t.Fatalf("%d spam and %d ham, want %d and %d", s, h, spam, ham)
		}
	}
}

func TestWhatTeaches(t *testing.T) {
	o := newOffice(t, 1)
	o.transfer("INBOX", "Archive", false)
	o.learns(0, 0)
	o.transfer("INBOX", "Junk", false)
	o.learns(1, 0)
	o.transfer("Archive", "Junk", true)
	o.learns(1, 0)
	o.transfer("Junk", "Trash", false)
	o.learns(1, 0)
	o.transfer("Junk", "INBOX", true)
	o.learns(0, 1)
	_, err := o.site.Forget(t.Context(), uint64(o.account)+1)
	o.learns(0, 1)
	_, err2 := o.site.Forget(t.Context(), uint64(o.account))
	o.must(errors.Join(err, err2))
	o.learns(0, 0)
}

func TestChangeOfMindOrOfLeaderWhileLearning(t *testing.T) {
	o := newOffice(t, 2)
	o.transfer("INBOX", "Junk", true)
	o.Before = func(*storepb.Command) { o.transfer("Junk", "INBOX", true) }
	o.learns(0, 2)
	o.transfer("INBOX", "Junk", true)
	o.Before = func(*storepb.Command) { o.must(New(o).Learn(t.Context())) }
	o.learns(2, 0)
}

func TestHugeMoveIsBoundedAndUndoneWholly(t *testing.T) {
	o := newOffice(t, state.MaxLessons+10)
	o.transfer("INBOX", "Junk", true)
	o.learns(state.MaxLessons, 0)
	o.Send(statetest.Queued{ID: "later", Accounts: []uint64{uint64(o.account)}})
	o.transfer("INBOX", "Junk", true)
	o.transfer("Junk", "INBOX", true)
	o.learns(0, state.MaxLessons+1)
}

func TestLessonWaitsForAnUnreadableMessageAndEndsWithOneThatIsGone(t *testing.T) {
	o := newOffice(t, 1)
	o.transfer("INBOX", "Junk", true)
	o.readErr = store.ErrUnavailable
	err := o.site.Learn(t.Context())
	if n, _ := o.site.Waiting(); err == nil || n != 1 {
		t.Errorf("%d wait, %v", n, err)
	}
	o.readErr = store.ErrNotFound
	o.learns(0, 0)
}

func TestOtherProgramsCatchUpAndPassOverWhatTheyCannotTake(t *testing.T) {
	o := newOffice(t, 3)
	o.transfer("INBOX", "Junk", true)
	o.learns(3, 0)
	if o.site.Teach(t.Context(), "a", func(context.Context, bool, []byte) error { return io.EOF }) == nil {
		t.Error("no error from one that is away")
	}
	indigestible, taught := "", map[string]bool{}
	for _, want := range []int{2, 0} {
		clear(taught)
		o.must(o.site.Teach(t.Context(), "a", func(_ context.Context, spam bool, message []byte) error {
			if indigestible == "" || indigestible == string(message) || !spam {
				indigestible = string(message)
				return io.EOF
			}
			taught[string(message)] = true
			return nil
		}))
		if len(taught) != want {
			t.Errorf("%d taught, want %d", len(taught), want)
		}
	}
}

// oneUnavailable cannot read the first body that it is asked for.
type oneUnavailable struct {
	*office
	body store.BodyID
}

func (o *oneUnavailable) OpenBody(ctx context.Context, id store.BodyID) (io.ReadCloser, error) {
	if o.body == (store.BodyID{}) || o.body == id {
		o.body = id
		return nil, store.ErrUnavailable
	}
	return o.office.OpenBody(ctx, id)
}

func TestLearnerWaitsADayForAnUnavailableExample(t *testing.T) {
	o := newOffice(t, 3)
	o.transfer("INBOX", "Junk", true)
	o.learns(3, 0)
	o.site.store = &oneUnavailable{office: o}
	taught := map[string]bool{}
	learner := func(_ context.Context, _ bool, message []byte) error { taught[string(message)] = true; return nil }
	if err := o.site.Teach(t.Context(), "a", learner); !errors.Is(err, store.ErrUnavailable) || len(taught) > 0 {
		t.Errorf("%d taught, %v", len(taught), err)
	}
	o.site.waitingSince["a"] = time.Now().Add(-maxBodyWait)
	if o.must(o.site.Teach(t.Context(), "a", learner)); len(taught) != 2 {
		t.Errorf("after a day %d were taught, want 2", len(taught))
	}
}

func TestCorrespondentsAreEachAccountsOwnAndWrittenOnce(t *testing.T) {
	o := newOffice(t, 0)
	o.AddAccount("binh@example.test")
	ha := smtp.Address{Local: "ha", Domain: "there.test"}
	for range 2 {
		o.site.Wrote(uint64(o.account), smtp.Address{Local: "Ha", Domain: "there.test"})
		o.site.Wrote(999, ha)
		o.must(o.site.SaveCorrespondents(t.Context()))
		o.Before = func(*storepb.Command) { t.Error("written again") }
	}
	for local, want := range map[string]bool{"an": true, "an+shop": true, "binh": false, "nobody": false} {
		if New(o).HasWritten([]smtp.Address{{Local: local, Domain: "example.test"}}, ha) != want {
			t.Errorf("%s: want %t", local, want)
		}
	}
}

func TestAMoveToJunkEndsACorrespondent(t *testing.T) {
	o := newOffice(t, 1)
	an, ha := []smtp.Address{{Local: "an", Domain: "example.test"}}, smtp.Address{Local: "ha", Domain: "there.test"}
	for range 2 { // the second time, the message is an example already
		o.site.Wrote(uint64(o.account), ha)
		o.must(o.site.SaveCorrespondents(t.Context()))
		before := o.site.HasWritten(an, ha)
		o.transfer("INBOX", "Junk", false)
		if o.learns(1, 0); !before || o.site.HasWritten(an, ha) {
			t.Errorf("not known before (%t), or still known", before)
		}
	}
}

// panicking has bodies that cannot be read without a panic.
type panicking struct{ *office }

func (panicking) OpenBody(context.Context, store.BodyID) (io.ReadCloser, error) {
	return io.NopCloser(nil), nil
}

func TestAPanicAtALessonEndsNoLeader(t *testing.T) {
	o := newOffice(t, 1)
	o.transfer("INBOX", "Junk", true)
	if New(panicking{o}).Learn(t.Context()) == nil {
		t.Error("no error")
	}
}
