package state

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/blob"
	"github.com/quorumail/quorumail/store/kv"
	"github.com/quorumail/quorumail/store/storepb"
)

// mostWork bounds the work of any one command, in keys that are read or written. A KiB that is read
// counts as a key, and so does a step of an iterator.
const mostWork = 300_000

// work is what a command has asked of the store.
type work struct{ reads, writes, ranges int }

type meteredStore struct {
	kv.Store
	*work
}

func (s meteredStore) NewBatch() kv.Batch { return meteredBatch{s.Store.NewBatch(), s.work} }

type meteredBatch struct {
	kv.Batch
	*work
}

func (b meteredBatch) Get(k []byte) ([]byte, error) {
	v, err := b.Batch.Get(k)
	b.reads += 1 + len(v)>>10
	return v, err
}
func (b meteredBatch) Has(k []byte) (bool, error) { b.reads++; return b.Batch.Has(k) }
func (b meteredBatch) Set(k, v []byte) error      { b.writes++; return b.Batch.Set(k, v) }
func (b meteredBatch) Delete(k []byte) error      { b.writes++; return b.Batch.Delete(k) }
func (b meteredBatch) DeleteRange(from, to []byte) error {
	b.ranges++
	return b.Batch.DeleteRange(from, to)
}

func (b meteredBatch) Iter(from, to []byte) (kv.Iterator, error) {
	b.reads++
	it, err := b.Batch.Iter(from, to)
	return meteredIterator{it, b.work}, err
}

type meteredIterator struct {
	kv.Iterator
	*work
}

func (it meteredIterator) Next() bool           { it.reads++; return it.Iterator.Next() }
func (it meteredIterator) SeekGE(k []byte) bool { it.reads++; return it.Iterator.SeekGE(k) }
func (it meteredIterator) Prev() bool           { it.reads++; return it.Iterator.Prev() }

// crowdedSite is a state in which everything is at its limit.
type crowdedSite struct {
	*Machine
	t       testing.TB
	blobs   blob.Store
	seq     uint64
	members []uint64 // of the list, and all accounts of its domain

	owner   uint64 // has the most folders, subscriptions, ACL entries, annotations and records
	top     uint64 // its folder with all others below it
	full    uint64 // its folder with the most messages
	shared  uint64 // its folder with the most ACL entries
	grantee uint64 // has rights in the most folders
	mailer  uint64 // has the most messages that one command can remove, and the most folders
	removed uint64 // was like grantee

	suspended uint64 // has the most folders, all shared
}

const (
	crowdedDomain  = "crowded.test"
	crowdedList    = "all@crowded.test"
	crowdedFolders = 10_000
)

func memberAddress(i int) string { return fmt.Sprintf("member%05d@%s", i, crowdedDomain) }

func newCrowdedSite(t testing.TB) *crowdedSite {
	s := &crowdedSite{t: t, blobs: blob.NewMemory()}
	s.Machine = s.open(t.TempDir())
	s.do(&storepb.RaiseVersion{Version: CommandVersion})
	s.do(&storepb.PutDomain{Create: true, Domain: &storepb.Domain{Name: crowdedDomain}})
	list := &storepb.Alias{Address: crowdedList, Group: true}
	s.directly(func(b *batch) (err error) {
		for i := range maxAliasTargets {
			res, failed := b.putAccount(&storepb.PutAccount{Create: true, Account: &storepb.Account{Address: memberAddress(i), QuotaBytes: store.Unlimited, QuotaMessages: store.Unlimited}})
			s.members, list.Targets, err = append(s.members, res.GetId()), append(list.Targets, memberAddress(i)), errors.Join(err, failed)
		}
		return err
	})
	s.do(&storepb.PutAlias{Create: true, Alias: list})
	s.owner, s.grantee, s.mailer, s.removed = s.members[0], s.members[1], s.members[2], s.members[3]
	folders := s.addFolders(s.owner, crowdedFolders)
	s.top, s.full, s.shared = folders[0], folders[1], folders[2]
	s.share(folders)
	s.addMessages(s.owner, s.full)
	s.addMessages(s.mailer, s.addFolders(s.mailer, MaxRemovedMailboxes)[0])
	s.addRecords()
	s.do(&storepb.RemoveAccount{Account: s.removed})
	s.suspended = s.members[10]
	s.do(&storepb.PutAccount{Account: &storepb.Account{Id: s.suspended, Suspended: true}})
	if err := errors.Join(s.Persist(), s.Check()); err != nil {
		t.Fatal(err)
	}
	return s
}

func (s *crowdedSite) open(dir string) *Machine {
	m, err := Open(Config{Dir: dir, Blobs: s.blobs, OnFatal: func(err error) { s.t.Error(err) }})
	if err != nil {
		s.t.Fatal(err)
	}
	return m
}

// command wraps an operation.
func (s *crowdedSite) command(op proto.Message) *storepb.Command {
	s.seq++
	c := &storepb.Command{Version: CommandVersion, Incarnation: incarnation, Seq: s.seq, Lowest: s.seq, TimeUnixMs: 1_700_000_000_000}
	for _, f := range operationFields() {
		if f.Message() == op.ProtoReflect().Descriptor() {
			c.ProtoReflect().Set(f, protoreflect.ValueOfMessage(op.ProtoReflect()))
		}
	}
	return c
}

func operationFields() (all []protoreflect.FieldDescriptor) {
	fields := (&storepb.Command{}).ProtoReflect().Descriptor().Oneofs().ByName("op").Fields()
	for i := range fields.Len() {
		all = append(all, fields.Get(i))
	}
	return all
}

func (s *crowdedSite) applyTo(m *Machine, op proto.Message) *storepb.Result {
	c := s.command(op)
	raw, err := proto.Marshal(c)
	if err == nil {
		err = m.Apply([]Entry{{Index: m.Position().Index + 1, Term: 1, Command: raw}})
	}
	if err != nil {
		s.t.Fatal(err)
	}
	res, _ := m.LookupResult([16]byte(incarnation), c.Seq)
	return res
}

func (s *crowdedSite) do(op proto.Message) *storepb.Result {
	res := s.applyTo(s.Machine, op)
	if err := ResultError(res); err != nil {
		s.t.Fatalf("%T: %v", op, err)
	}
	return res
}

// directly changes the state without the checks of the limits, whose cost would be quadratic.
func (s *crowdedSite) directly(change func(*batch) error) {
	b := &batch{Batch: s.db.memory.Combine(s.db.NewBatch()), m: s.Machine, pos: s.Position(), cmd: s.command(&storepb.Tick{}), changed: map[MailboxRef]bool{}}
	defer b.Close()
	if err := errors.Join(change(b), b.writeJournals(), b.Commit(false)); err != nil {
		s.t.Fatal(err)
	}
}

// addFolders brings an account to a number of subscribed folders, all below the first new one.
func (s *crowdedSite) addFolders(account uint64, total int) (ids []uint64) {
	s.directly(func(b *batch) error {
		for i := range total - len(standardMailboxes) - 1 { // one is left to create
			name := strings.TrimSuffix(fmt.Sprint("Top/", i), "/0")
			mb, err := b.makeMailbox(account, name, "")
			if err != nil {
				return err
			}
			ids = append(ids, mb.Id)
			if err := errors.Join(b.Set(key(tabSubscribed, account, name), nil), b.Set(key(tabSubscribed, account, name+"/gone"), nil)); err != nil {
				return err
			}
		}
		return nil
	})
	return ids
}

func (s *crowdedSite) share(folders []uint64) {
	others := map[uint64][]uint64{}
	for _, other := range s.members[10:14] {
		others[other] = s.addFolders(other, crowdedFolders)
	}
	read := &storepb.MailboxRights{Granted: uint32(store.RightSeen)}
	s.directly(func(b *batch) (err error) {
		for i, id := range folders {
			err = errors.Join(err, b.saveRight(whoGroup, crowdedList, s.owner, id, read))
			if i < maxGrants-len(folders)-2*maxRights {
				err = errors.Join(err, b.saveRight(whoAccount, memberAddress(4), s.owner, id, read))
			}
			if i < maxAnnotated {
				err = errors.Join(err, b.Set(key(tabMetadata, s.owner, id, "/private/comment"), []byte("x")))
			}
		}
		for i := range maxRights - 2 {
			err = errors.Join(err, b.saveRight(whoAccount, memberAddress(100+i), s.owner, s.shared, read))
		}
		for other, ids := range others {
			for _, id := range ids {
				err = errors.Join(err, b.saveRight(whoAccount, memberAddress(1), other, id, read), b.saveRight(whoAccount, memberAddress(3), other, id, read))
			}
		}
		return err
	})
}

func (s *crowdedSite) addMessages(account, mailbox uint64) {
	s.do(&storepb.AddMessage{Body: s.body(), Targets: []*storepb.Target{{Account: account, Mailbox: mailbox}}})
	for have := 1; have < MaxMessages; have = min(2*have, MaxMessages) {
		s.do(&storepb.CopyMessages{Account: account, Mailbox: mailbox, DestMailbox: mailbox, Uids: firstUIDs(min(have, MaxMessages-have))})
	}
}

func (s *crowdedSite) body() *storepb.BodyRef {
	enc := blob.NewEncoder(s.t.TempDir())
	_, _ = fmt.Fprint(enc, "Subject: ", s.seq, "\r\n\r\n")
	done, err := enc.Finish()
	if err != nil {
		s.t.Fatal(err)
	}
	s.seq++
	id := done.ID([store.NonceBytes]byte{})
	raw, _ := blob.CheckContainer(id, done.Bytes())
	return &storepb.BodyRef{Id: id[:], RawBytes: raw, EncodedBytes: done.CompressedBytes, Inline: done.Bytes(), Epoch: 1}
}

func firstUIDs(n int) []byte { return store.PackUIDs(store.UIDSet{{First: 1, Last: store.UID(n)}}) }

func (s *crowdedSite) records(from, n int) (changes []*storepb.MemoChange) {
	for i := range n {
		changes = append(changes, &storepb.MemoChange{Account: s.mailer, Kind: CalendarMemo, Key: fmt.Append(nil, "d", from+i), Value: make([]byte, 100)})
	}
	return changes
}

func (s *crowdedSite) addRecords() {
	for from := 0; from < 100_000; from += MaxMemoChanges {
		s.do(&storepb.ChangeMemos{Changes: s.records(from, MaxMemoChanges)})
	}
}

// heaviest returns the largest commands that are known, by name. Each must be carried out.
func (s *crowdedSite) heaviest() map[string]proto.Message {
	all, part := firstUIDs(MaxMessages), firstUIDs(MaxNamed)
	delivery := &storepb.AddMessage{Body: s.body()}
	for _, id := range s.members[len(s.members)-MaxTargets+10:] {
		delivery.Targets = append(delivery.Targets, &storepb.Target{Account: id})
	}
	var keywords []string
	for i := range store.MaxKeywords {
		keywords = append(keywords, fmt.Sprintf("%0*d", store.MaxKeywordBytes, i))
	}
	packed, err := PackMemos(s.records(100_000, MaxPackedChanges))
	if err != nil {
		s.t.Fatal(err)
	}
	return map[string]proto.Message{
		"deliver to the most accounts":   delivery,
		"flag the most messages":         &storepb.StoreFlags{Account: s.owner, Mailbox: s.full, Uids: all, Mode: 1, Flags: uint32(store.FlagFlagged)},
		"flag as a guest":                &storepb.StoreFlags{Account: s.owner, Mailbox: s.full, Uids: all, Mode: 1, Flags: uint32(store.FlagSeen), Reader: s.grantee, Rights: uint32(store.AllRights)},
		"add the most keywords":          &storepb.StoreFlags{Account: s.owner, Mailbox: s.full, Uids: part, Mode: 1, Keywords: keywords},
		"expunge the most messages":      &storepb.Expunge{Account: s.owner, Mailbox: s.full, Uids: all},
		"copy the most messages":         &storepb.CopyMessages{Account: s.owner, Mailbox: s.full, Uids: all, DestMailbox: s.top},
		"move the most messages":         &storepb.CopyMessages{Account: s.owner, Mailbox: s.full, Uids: all, DestMailbox: s.top, Move: true},
		"inherit the longest ACL":        &storepb.CreateMailbox{Account: s.owner, Name: "Top/2/new"},
		"delete the fullest folder":      &storepb.DeleteMailbox{Account: s.owner, Mailbox: s.full},
		"delete the most shared folder":  &storepb.DeleteMailbox{Account: s.owner, Mailbox: s.shared},
		"delete the top folder":          &storepb.DeleteMailbox{Account: s.owner, Mailbox: s.top},
		"rename the most folders":        &storepb.RenameMailbox{Account: s.owner, Mailbox: s.top, Name: "Other"},
		"share one more folder":          &storepb.SetRights{Account: s.owner, Mailbox: s.top, Who: memberAddress(5), Rights: uint32(store.RightSeen)},
		"suspend the owner":              &storepb.PutAccount{Account: &storepb.Account{Id: s.owner, Suspended: true}},
		"rename the grantee":             &storepb.PutAccount{Rename: true, Account: &storepb.Account{Id: s.grantee, Address: "new@" + crowdedDomain}},
		"remove the grantee":             &storepb.RemoveAccount{Account: s.grantee},
		"remove the largest in one step": &storepb.RemoveAccount{Account: s.mailer},
		"take a step of a removal":       &storepb.RemoveAccount{Account: s.suspended, Step: true},
		"undelete a grantee":             &storepb.UndeleteAccount{Account: s.removed, Address: memberAddress(3)},
		"change the list":                &storepb.ChangeGroup{Address: crowdedList, Remove: []string{memberAddress(7)}},
		"remove the list":                &storepb.RemoveAlias{Address: crowdedList},
		"write the most records":         packed,
		"let a day pass":                 &storepb.Tick{Ms: maxTickMs},
	}
}

// everyKind returns a command of each kind that names the largest things, so that a new kind is
// covered too. It may be refused.
func (s *crowdedSite) everyKind() map[string]proto.Message {
	ops := map[string]proto.Message{}
	values := map[protoreflect.Name]any{"account": s.owner, "mailbox": s.full, "dest_mailbox": s.top, "uids": firstUIDs(MaxMessages),
		"address": crowdedList, "who": crowdedList, "name": crowdedDomain, "domain": crowdedDomain}
	for _, field := range operationFields() {
		op := (&storepb.Command{}).ProtoReflect().NewField(field).Message()
		for name, value := range values {
			f := op.Descriptor().Fields().ByName(name)
			if f != nil && f.Message() == nil && !f.IsList() && fmt.Sprintf("%T", op.Get(f).Interface()) == fmt.Sprintf("%T", value) {
				op.Set(f, protoreflect.ValueOf(value))
			}
		}
		ops[string(field.Name())] = op.Interface()
	}
	return ops
}

// measure applies an operation to a copy of the state.
func (s *crowdedSite) measure(op proto.Message) (w work, took time.Duration, refusal error) {
	dir := filepath.Join(s.t.TempDir(), "state")
	if err := s.KeepCopy(dir); err != nil {
		s.t.Fatal(err)
	}
	m := s.open(dir)
	defer m.Close()
	m.db.Store = meteredStore{m.db.Store, &w}
	began := time.Now()
	res := s.applyTo(m, op)
	return w, time.Since(began), ResultError(res)
}

func TestNoCommandDoesUnboundedWork(t *testing.T) {
	s := newCrowdedSite(t)
	defer s.Close()
	check := func(name string, op proto.Message) error {
		w, _, refusal := s.measure(op)
		if w.reads+w.writes > mostWork || w.ranges > 100 {
			t.Errorf("%s: %+v; the limit is %d keys", name, w, mostWork)
		}
		return refusal
	}
	for name, op := range s.heaviest() {
		if err := check(name, op); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
	for name, op := range s.everyKind() {
		if err := check(name, op); name == "remove_account" && !errors.Is(err, store.ErrTooLarge) {
			t.Errorf("the removal of an account with %d folders in one command: %v", crowdedFolders, err)
		}
	}
}

// BenchmarkLongestCommands reports how long the largest commands hold Apply, beside one delivery.
func BenchmarkLongestCommands(b *testing.B) {
	s := newCrowdedSite(b)
	defer s.Close()
	ops := s.heaviest()
	ops["deliver to one account"] = &storepb.AddMessage{Body: s.body(), Targets: []*storepb.Target{{Account: s.owner}}}
	for b.Loop() {
		type row struct {
			name string
			work
			took time.Duration
		}
		var rows []row
		for name, op := range ops {
			w, took, _ := s.measure(op)
			rows = append(rows, row{name, w, took})
		}
		slices.SortFunc(rows, func(a, b row) int { return cmp.Compare(b.took, a.took) })
		for _, r := range rows {
			fmt.Printf("%5d ms %7d reads %7d writes  %s\n", r.took.Milliseconds(), r.reads, r.writes, r.name)
		}
		b.ReportMetric(float64(rows[0].took.Milliseconds()), "ms-longest")
	}
}
