package state

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/blob"
	"github.com/quorumail/quorumail/store/storepb"
)

const mib = 1 << 20

// limited is a state with one account of a small quota, whose allowance equals that quota.
type limited struct {
	*bench
	id uint64
}

const limitedAddress = "an@example.test"

func newLimited(t *testing.T, quotaBytes int64) *limited {
	b := &limited{bench: newBench(t, "")}
	b.id = b.account(limitedAddress)
	b.do(settingOf(store.SettingMinAllowanceBytes, "1MiB"))
	b.setAccount(&storepb.Account{Id: b.id, QuotaBytes: quotaBytes})
	return b
}

func (b *limited) setAccount(a *storepb.Account) {
	b.do(&storepb.Command{Op: &storepb.Command_PutAccount{PutAccount: &storepb.PutAccount{Account: a}}})
}

// arriving is a message from a client, which change completes.
func (b *limited) arriving(sizeBytes int64, change func(*storepb.AddMessage)) *storepb.Command {
	op := &storepb.AddMessage{Body: b.beside("a", "b"), QueueId: fmt.Sprint("Q", b.seq), EnvelopeFrom: "x@far.test", Origin: &storepb.Origin{Listener: "mx"}}
	op.Body.RawBytes = sizeBytes
	change(op)
	return &storepb.Command{Server: "a", Op: &storepb.Command_AddMessage{AddMessage: op}}
}

// accepted repeats a command until it is refused with want, and returns how often it was accepted.
func (b *limited) accepted(want error, next func() *storepb.Command) int {
	b.t.Helper()
	for n := range 2000 {
		if _, err := b.try(next()); errors.Is(err, want) {
			return n
		} else if err != nil {
			b.t.Fatal(err)
		}
	}
	b.t.Fatalf("never refused with %q", want)
	return 0
}

func (b *limited) queued() (list []*storepb.QueueEntry) {
	v := b.View()
	defer v.Close()
	if err := v.QueueEntries(0, 0, func(e *storepb.QueueEntry) bool { list = append(list, e); return true }); err != nil {
		b.t.Fatal(err)
	}
	return list
}

func (b *limited) deleteEntry(e *storepb.QueueEntry) {
	b.do(&storepb.Command{Server: "a", Op: &storepb.Command_QueueAdmin{QueueAdmin: &storepb.QueueAdmin{
		Refs: []*storepb.QueueRef{{Message: e.Message, Number: e.Number}}, Action: uint32(store.ActionDelete)}}})
}

func waitingFor(queue store.Queue, address string, account uint64) *storepb.QueueEntry {
	return &storepb.QueueEntry{Queue: uint32(queue), Address: address, Account: account}
}

func TestEachKindOfWaitingMailHasALimitOfItsOwn(t *testing.T) {
	b := newLimited(t, 4*mib)
	b.do(&storepb.Command{Op: &storepb.Command_PutAlias{PutAlias: &storepb.PutAlias{Create: true,
		Alias: &storepb.Alias{Address: "out@example.test", Targets: []string{"y@far.test"}}}}})
	b.do(settingOf(store.SettingMaxAllowanceBytes, "6MiB"))
	for _, c := range []struct {
		name    string
		refusal error
		want    int
		change  func(*storepb.AddMessage)
	}{
		{"full mailbox", store.ErrBacklogFull, 4, func(op *storepb.AddMessage) {
			op.Queued = append(op.Queued, waitingFor(store.QueueLocal, limitedAddress, b.id))
		}},
		{"quarantine, under ever new plus-addresses", store.ErrBacklogFull, 4, func(op *storepb.AddMessage) {
			e := waitingFor(store.QueueIn, fmt.Sprintf("An+%d@example.test", b.seq), 0)
			e.Held, e.Quarantined = true, true
			op.Queued = append(op.Queued, e)
		}},
		{"outgoing, where a body counts once", store.ErrOutboxFull, 4, func(op *storepb.AddMessage) {
			op.Origin.Account = b.id
			op.Queued = append(op.Queued, waitingFor(store.QueueRemote, "y@far.test", 0), waitingFor(store.QueueRemote, "z@far.test", 0))
		}},
		{"forwarded by an alias", store.ErrBacklogFull, 6, func(op *storepb.AddMessage) {
			e := waitingFor(store.QueueRemote, "y@far.test", 0)
			e.Original = "out@example.test"
			op.Queued = append(op.Queued, e)
		}},
	} {
		before := len(b.queued())
		next := func() *storepb.Command { return b.arriving(mib, c.change) }
		if n := b.accepted(c.refusal, next); n != c.want {
			t.Errorf("%s: %d messages of 1 MiB were accepted, want %d", c.name, n, c.want)
		}
		mine := b.queued()[before:]
		for _, e := range mine[:len(mine)/c.want] {
			b.deleteEntry(e)
		}
		if n := b.accepted(c.refusal, next); n != 1 {
			t.Errorf("%s: %d messages were accepted after one was deleted", c.name, n)
		}
	}
}

func TestMailForASuspendedAccountMustFitItsQuota(t *testing.T) {
	b := newLimited(t, 4*mib)
	b.do(b.arriving(2*mib, func(op *storepb.AddMessage) { op.Targets = []*storepb.Target{{Account: b.id}} }))
	b.setAccount(&storepb.Account{Id: b.id, QuotaBytes: 4 * mib, Suspended: true})
	if n := b.accepted(store.ErrBacklogFull, func() *storepb.Command {
		return b.arriving(mib*3/4, func(op *storepb.AddMessage) {
			op.Queued = append(op.Queued, waitingFor(store.QueueLocal, limitedAddress, b.id))
		})
	}); n != 2 {
		t.Errorf("%d messages of 0.75 MiB wait for 2 MiB of room", n)
	}
}

func TestAFullMemberDoesNotStopTheOthersMail(t *testing.T) {
	b := newLimited(t, mib)
	other := b.account("binh@example.test")
	for range 2 {
		b.do(b.arriving(mib, func(op *storepb.AddMessage) {
			op.Targets, op.Queued = []*storepb.Target{{Account: other}}, []*storepb.QueueEntry{waitingFor(store.QueueLocal, limitedAddress, b.id)}
		}))
	}
	if q := b.queued(); len(q) != 2 || q[0].OverLimit || !q[1].OverLimit || b.inbox(other).Messages != 2 {
		t.Errorf("the other member has %d messages, and these wait: %v", b.inbox(other).Messages, q)
	}
}

func TestForwardsBeyondTheLimitGetOneAttemptOrStayInTheMailbox(t *testing.T) {
	b := newLimited(t, 2*mib)
	forward := func(held bool) {
		e := waitingFor(store.QueueRemote, "y@far.test", 0)
		e.Held = held
		b.do(b.arriving(mib, func(op *storepb.AddMessage) {
			op.Targets = []*storepb.Target{{Account: b.id, EnforceQuota: true,
				Ruling: &storepb.Ruling{Kind: uint32(store.RulingMade), Copies: []*storepb.RuledCopy{{Entries: []*storepb.QueueEntry{e}}}}}}
		}))
	}
	forward(false)
	forward(false)
	forward(false)
	forward(true)
	q := b.queued()
	if len(q) != 4 || q[1].OverLimit || !q[2].OverLimit || q[3].Held || store.Notice(q[3].Notice) != store.NoticeFailed {
		t.Errorf("the forwards are %v", q)
	}
	if n := b.inbox(b.id).Messages; n != 1 {
		t.Errorf("INBOX has %d messages, want the one that could not be held", n)
	}
}

func TestMailThatIgnoresTheQuotaIsLimitedToo(t *testing.T) {
	b := newLimited(t, 2*mib)
	notify := func() {
		b.do(b.arriving(mib, func(op *storepb.AddMessage) {
			op.EnvelopeFrom, op.Origin.Listener, op.Targets = "", "notice", []*storepb.Target{{Account: b.id}}
		}))
	}
	for range 7 {
		notify()
	}
	q := b.queued()
	if n := b.inbox(b.id).Messages; n != 4 || len(q) != 3 || q[1].OverLimit || !q[2].OverLimit {
		t.Fatalf("INBOX has %d messages, want 2 within the quota and 2 beyond; these wait: %v", n, q)
	}
	forwarding := b.arriving(1000, func(op *storepb.AddMessage) {
		op.Origin.Listener, op.Targets = "notice", []*storepb.Target{{Account: b.id}}
		op.Memos = []*storepb.MemoChange{{Account: b.id, Kind: RulesMemo}}
	})
	if _, err := b.try(forwarding); !errors.Is(err, store.ErrOverQuota) {
		t.Errorf("rules were changed although their notification has no room: %v", err)
	}
	b.expungeInbox(b.id)
	for range 4 {
		notify()
	}
	if n := b.inbox(b.id).Messages; n != 4 {
		t.Errorf("INBOX has %d messages after it was emptied, want 4 again", n)
	}
}

func manyKeywords() (list []string) {
	for i := range store.MaxKeywords {
		list = append(list, fmt.Sprint(i, strings.Repeat("k", 90)))
	}
	return list
}

func TestSmallMessagesAndKeywordsAreCharged(t *testing.T) {
	tiny := func(b *limited, keywords []string) *storepb.Command {
		return b.arriving(5, func(op *storepb.AddMessage) {
			op.Origin, op.Targets = nil, []*storepb.Target{{Account: b.id, Keywords: keywords, EnforceQuota: true}}
		})
	}
	flags := func(b *limited, uid store.UID, mode uint32, reader uint64) *storepb.StoreFlags {
		return &storepb.StoreFlags{Account: b.id, Mailbox: b.inbox(b.id).Id, Uids: store.PackUIDs(store.UIDSet{{First: uid, Last: uid}}),
			Mode: mode, Keywords: manyKeywords(), Reader: reader, Rights: uint32(store.AllRights)}
	}
	setFlags := func(op *storepb.StoreFlags) *storepb.Command {
		return &storepb.Command{Op: &storepb.Command_StoreFlags{StoreFlags: op}}
	}
	for name, next := range map[string]func(b *limited, uid store.UID) *storepb.Command{
		"append": func(b *limited, _ store.UID) *storepb.Command { return tiny(b, manyKeywords()) },
		"copy": func(b *limited, _ store.UID) *storepb.Command {
			box := b.inbox(b.id).Id
			return &storepb.Command{Op: &storepb.Command_CopyMessages{CopyMessages: &storepb.CopyMessages{Account: b.id, Mailbox: box, DestMailbox: box,
				Uids: store.PackUIDs(store.UIDSet{{First: 1, Last: 1}})}}}
		},
		"store":          func(b *limited, uid store.UID) *storepb.Command { return setFlags(flags(b, uid, FlagsAdd, 0)) },
		"store as guest": func(b *limited, uid store.UID) *storepb.Command { return setFlags(flags(b, uid, FlagsReplace, b.id+1)) },
		"change": func(b *limited, uid store.UID) *storepb.Command {
			return &storepb.Command{Op: &storepb.Command_ChangeMessages{ChangeMessages: &storepb.ChangeMessages{Account: b.id, Flags: []*storepb.StoreFlags{flags(b, uid, FlagsAdd, 0)}}}}
		},
	} {
		t.Run(name, func(t *testing.T) {
			b, uid := newLimited(t, mib), store.UID(1)
			b.account("guest@example.test")
			b.do(tiny(b, manyKeywords()))
			for range 200 {
				b.do(tiny(b, nil))
			}
			if n := b.accepted(store.ErrOverQuota, func() *storepb.Command { uid++; return next(b, uid) }); n < 100 || n > 150 {
				t.Errorf("%d messages got 6 KB of keywords within 1 MiB", n)
			}
			// Ordinary mail still arrives, and removing keywords makes room.
			b.do(b.arriving(50_000, func(op *storepb.AddMessage) { op.Targets = []*storepb.Target{{Account: b.id, EnforceQuota: true}} }))
			b.do(setFlags(flags(b, 1, FlagsRemove, 0)))
			b.do(tiny(b, nil))
		})
	}
}

func TestTheUpgradeTakesNoAccountOverALimit(t *testing.T) {
	b := newLimited(t, mib)
	old := func(c *storepb.Command) {
		c.Version = store.FormatGuards - 1
		b.do(c)
	}
	small := func(op *storepb.AddMessage) {
		op.Targets = []*storepb.Target{{Account: b.id, Keywords: manyKeywords(), EnforceQuota: true}}
	}
	outgoing := func(op *storepb.AddMessage) {
		op.Origin.Account, op.Queued = b.id, []*storepb.QueueEntry{waitingFor(store.QueueRemote, "y@far.test", 0)}
	}
	for range 300 {
		old(b.arriving(5, small))
	}
	old(b.arriving(10*mib, outgoing))
	b.do(b.arriving(5, small))
	b.do(b.arriving(mib, outgoing))
	b.expungeInbox(b.id)
	b.deleteEntry(b.queued()[0])
}

func TestUploadsFollowTheQuota(t *testing.T) {
	b := newLimited(t, mib)
	if n := b.accepted(store.ErrOverQuota, func() *storepb.Command {
		return b.arriving(mib/2, func(op *storepb.AddMessage) { op.UploadedBy = b.id })
	}); n != 4 {
		t.Errorf("%d uploads of 0.5 MiB were accepted, want twice the quota", n)
	}
}

func TestDeletionsDisplaceOnlyTheirDeletersOwn(t *testing.T) {
	b := newLimited(t, 10*mib)
	guest, box := b.account("guest@example.test"), b.inbox(b.id).Id
	arrive := func(sizeBytes int64) store.UID {
		return store.UID(b.do(b.arriving(sizeBytes, func(op *storepb.AddMessage) { op.Targets = []*storepb.Target{{Account: b.id}} })).Placed[0].Uid)
	}
	one := func(uid store.UID) []byte { return store.PackUIDs(store.UIDSet{{First: uid, Last: uid}}) }
	expunge := func(by uint64, uid store.UID) {
		b.do(&storepb.Command{Guest: by, Op: &storepb.Command_Expunge{Expunge: &storepb.Expunge{Account: b.id, Mailbox: box, Uids: one(uid)}}})
	}
	firstIsKept := func() (kept bool) {
		v := b.View()
		defer v.Close()
		if err := v.Deletions(store.AccountID(b.id), func(d *storepb.Deletion) { kept = kept || d.Number == 1 }); err != nil {
			t.Fatal(err)
		}
		return kept
	}
	expunge(0, arrive(1000))
	large := arrive(4 * mib)
	for range 100 {
		res := b.do(&storepb.Command{Op: &storepb.Command_CopyMessages{CopyMessages: &storepb.CopyMessages{Account: b.id, Mailbox: box, DestMailbox: box, Uids: one(large)}}})
		expunge(0, store.UID(res.Placed[0].Uid))
	}
	if !firstIsKept() {
		t.Fatal("deleted copies of one message displaced an older deletion")
	}
	for range 100 {
		expunge(guest, arrive(4*mib))
	}
	if k := b.kept(b.id); !firstIsKept() || k.Messages < 101+10 || k.Messages > 101+12 {
		t.Fatalf("after a guest deleted 400 MiB, want the owner's 101 and 48 MiB of the guest's: %v", k)
	}
	guests := b.kept(b.id).Shares[1].Weight
	for range 20 {
		expunge(0, arrive(4*mib))
	}
	if k := b.kept(b.id); firstIsKept() || k.Shares[1].Weight != guests {
		t.Errorf("the owner's deletions must displace the owner's oldest, and not the guest's: %v", k)
	}
}

// The checker recounts all pools and shares. Commands of the format before arrive for a while after
// the upgrade, so both are mixed.
func TestCountersSurviveRandomCommands(t *testing.T) {
	for seed := range uint64(8) {
		m, err := Open(Config{Blobs: blob.NewMemory(), Self: "a"})
		if err != nil {
			t.Fatal(err)
		}
		s := newStory(t, seed)
		log := append(s.firstEntries(), s.entry(s.command(0, settingOf(store.SettingMaxAllowanceBytes, "8KiB"))))
		for i := range 1000 {
			if err := m.Apply(log); err != nil {
				t.Fatalf("seed %d: %v", seed, err)
			}
			if i%100 == 99 {
				if err := m.Check(); err != nil {
					t.Fatalf("seed %d: %v", seed, err)
				}
			}
			log = []Entry{s.varied(s.nextWaiting(m))}
		}
		m.Close()
	}
}

// varied makes of some commands a guest's, and of some one of format 8.
func (s *story) varied(e Entry) Entry {
	c := &storepb.Command{}
	if e.Command == nil || unmarshal(e.Command, c) != nil {
		return e
	}
	switch s.r.IntN(4) {
	case 0:
		c.Guest = s.account()
	case 1:
		c.Version = max(Needs(c), store.FormatGuards-1)
	}
	var err error
	if e.Command, err = marshal.Marshal(c); err != nil {
		s.t.Fatal(err)
	}
	return e
}
