package statetest

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/blob"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// Alone is a real state in memory, with a log of its own that always agrees.
type Alone struct {
	*state.Machine
	Now          time.Time              // of the commands
	BarrierError error                  // what ReadBarrier answers
	Before       func(*storepb.Command) // runs once, before the next command is applied: what came in between

	test  *testing.T
	index uint64
}

// The servers of a state alone: this one, and another that owns entries, too.
const (
	ServerA = "aaaaaaaaaaaaaaaa"
	ServerB = "bbbbbbbbbbbbbbbb"
)

// New makes a state with two servers, n1 and n2. When the test ends, every invariant must hold.
func New(t *testing.T) *Alone {
	t.Helper()
	m, err := state.Open(state.Config{Self: ServerA, Blobs: blob.NewMemory(), OnFatal: func(err error) { t.Error(err) }})
	if err != nil {
		t.Fatal(err)
	}
	s := &Alone{test: t, Machine: m, Now: time.Date(2026, 11, 30, 12, 0, 0, 0, time.UTC)}
	t.Cleanup(func() {
		if err := m.Check(); err != nil {
			t.Errorf("the state is broken: %v", err)
		}
		_ = m.Close()
	})
	s.applyNext(state.Entry{Configuration: &storepb.LogPosition{ConfigurationIndex: 1, Servers: []*storepb.ConfiguredServer{{Id: ServerA, Voter: true}, {Id: ServerB, Voter: true}}}})
	for id, name := range map[string]string{ServerA: "n1", ServerB: "n2"} {
		s.Do(&storepb.Command{Op: &storepb.Command_RegisterServer{RegisterServer: &storepb.RegisterServer{Server: &storepb.Server{Id: id, Name: name,
			DataIncarnation: []byte(id), MaxVersion: state.CommandVersion}}}})
	}
	s.Do(&storepb.Command{Op: &storepb.Command_RaiseVersion{RaiseVersion: &storepb.RaiseVersion{Version: state.CommandVersion}}})
	return s
}

func (s *Alone) applyNext(e state.Entry) {
	s.test.Helper()
	s.index++
	e.Index, e.Term = s.index, 1
	if err := s.Apply([]state.Entry{e}); err != nil {
		s.test.Fatal(err)
	}
}

// propose applies a command; its server is this one, unless the command names another.
func (s *Alone) propose(c *storepb.Command) (*storepb.Result, error) {
	s.test.Helper()
	incarnation := [16]byte([]byte("0123456789abcdef"))
	seq := s.index + 1
	c.Version, c.Incarnation, c.Seq, c.Lowest, c.TimeUnixMs = state.CommandVersion, incarnation[:], seq, seq, s.Now.UnixMilli()
	c.Server = cmp.Or(c.Server, ServerA)
	raw, err := proto.Marshal(c)
	if err != nil {
		s.test.Fatal(err)
	}
	s.applyNext(state.Entry{Command: raw})
	res, ok := s.LookupResult(incarnation, seq)
	if !ok {
		return nil, fmt.Errorf("no result of %d", seq)
	}
	return res, state.ResultError(res)
}

// Do applies a command that must succeed.
func (s *Alone) Do(c *storepb.Command) *storepb.Result {
	s.test.Helper()
	res, err := s.propose(c)
	if err != nil {
		s.test.Fatal(err)
	}
	return res
}

// Propose applies a command, as a node does that leads.
func (s *Alone) Propose(_ context.Context, fill func(*storepb.Command)) (*storepb.Result, error) {
	c := &storepb.Command{}
	fill(c)
	if before := s.Before; before != nil {
		s.Before = nil
		before(c)
	}
	return s.propose(c)
}

// ReadBarrier answers BarrierError.
func (s *Alone) ReadBarrier(context.Context) error { return s.BarrierError }

// OnCredentials is there for the directory; nobody has to be told.
func (s *Alone) OnCredentials(func(store.AccountID)) {}

// OnSettings is there for the directory, too.
func (s *Alone) OnSettings(func()) {}

// AddAccount makes an account, such as an@example.test, and its domain if need be.
func (s *Alone) AddAccount(address string) uint64 {
	s.test.Helper()
	_, domain, _ := strings.Cut(address, "@")
	v := s.View()
	_, err := v.Domain(domain)
	v.Close()
	if err != nil {
		s.Do(&storepb.Command{Op: &storepb.Command_PutDomain{PutDomain: &storepb.PutDomain{Domain: &storepb.Domain{Name: domain}, Create: true}}})
	}
	return s.Do(&storepb.Command{Op: &storepb.Command_PutAccount{PutAccount: &storepb.PutAccount{Account: &storepb.Account{Address: address}, Create: true}}}).Id
}

// Queued is a message for the queues.
type Queued struct {
	ID, From string
	Server   string // that takes it; "": ServerA
	To       []*storepb.QueueEntry
	Accounts []uint64 // whose INBOX gets it, too
	Origin   *storepb.Origin
}

// RemoteEntries are queue entries for addresses of other systems.
func RemoteEntries(addresses ...string) (out []*storepb.QueueEntry) {
	for _, a := range addresses {
		out = append(out, &storepb.QueueEntry{Queue: uint32(store.QueueRemote), Address: a})
	}
	return out
}

// Send takes a message.
func (s *Alone) Send(q Queued) *storepb.Result {
	s.test.Helper()
	enc := blob.NewEncoder(s.test.TempDir())
	text := "Subject: " + q.ID + "\r\n\r\nx\r\n"
	if _, err := io.WriteString(enc, text); err != nil {
		s.test.Fatal(err)
	}
	done, err := enc.Finish()
	if err != nil {
		s.test.Fatal(err)
	}
	nonce := [store.NonceBytes]byte{byte(s.index), byte(s.index >> 8), byte(s.index >> 16)}
	id := done.ID(nonce)
	if q.Origin == nil {
		q.Origin = &storepb.Origin{Listener: "mx", Client: "192.0.2.7", Helo: "mx.there.test", MessageId: "<" + q.ID + "@there.test>"}
	}
	add := &storepb.AddMessage{Body: &storepb.BodyRef{Id: id[:], RawBytes: int64(len(text)), EncodedBytes: done.CompressedBytes, Inline: done.Bytes(), Epoch: 1}, Summary: []byte("x"),
		QueueId: q.ID, EnvelopeFrom: q.From, Queued: q.To, Origin: q.Origin, Envelope: &storepb.Envelope{Ret: "HDRS", EightBit: true}}
	for _, a := range q.Accounts {
		add.Targets = append(add.Targets, &storepb.Target{Account: a})
	}
	return s.Do(&storepb.Command{Server: q.Server, Op: &storepb.Command_AddMessage{AddMessage: add}})
}

// Attempt tries an entry, as its owner, and ends the attempt with an outcome.
func (s *Alone) Attempt(message uint64, number uint32, o *storepb.QueueOutcome) {
	s.test.Helper()
	v := s.View()
	e, err := v.QueueEntry(message, number)
	v.Close()
	if err != nil {
		s.test.Fatal(err)
	}
	ref := &storepb.QueueRef{Message: message, Number: number, Epoch: e.Epoch}
	s.Do(&storepb.Command{Server: e.Owner, Op: &storepb.Command_QueueAttempt{QueueAttempt: &storepb.QueueAttempt{Refs: []*storepb.QueueRef{ref}}}})
	o.Ref = ref
	s.Do(&storepb.Command{Server: e.Owner, Op: &storepb.Command_QueueOutcomes{QueueOutcomes: &storepb.QueueOutcomes{Outcomes: []*storepb.QueueOutcome{o}}}})
}

// Entry is a queue entry as it is now.
func (s *Alone) Entry(message uint64, number uint32) *storepb.QueueEntry {
	s.test.Helper()
	v := s.View()
	defer v.Close()
	e, err := v.QueueEntry(message, number)
	if err != nil {
		s.test.Fatal(err)
	}
	return e
}
