package imapd

import (
	"bytes"
	"context"
	"io"
	"net/netip"
	"slices"
	"sync"
	"testing"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/blob"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/state/statetest"
	"github.com/quorumail/quorumail/store/storepb"
)

// office is a server over a real state, with several accounts.
type office struct {
	*testServer
	state *officeStore
}

// officeStore makes a real state a Store. What each message is made of lies beside it.
type officeStore struct {
	mu sync.Mutex // of alone and the fields below
	*statetest.Alone
	dir    string
	bodies map[store.BodyID][]byte

	watching sync.Mutex            // of watches
	watches  map[*officeWatch]bool // woken as package replica does it
}

func startOffice(t *testing.T, accounts ...string) *office {
	t.Helper()
	return startOfficeWith(t, func(*Config) {}, accounts...)
}

// startOfficeWith is startOffice with a changed configuration.
func startOfficeWith(t *testing.T, change func(*Config), accounts ...string) *office {
	t.Helper()
	o := &office{state: &officeStore{Alone: statetest.New(t), dir: t.TempDir(), bodies: map[store.BodyID][]byte{}, watches: map[*officeWatch]bool{}}}
	o.state.OnApplied(o.state.wake)
	ids := map[string]uint64{}
	for _, a := range accounts {
		ids[a] = o.state.AddAccount(a)
	}
	o.testServer = startServer(t, func(c *Config) {
		c.Store = o.state
		c.Auth = AuthFunc(func(_ context.Context, _ netip.Addr, user, _ string) (Identity, error) {
			if ids[user] == 0 {
				return Identity{}, store.ErrDenied
			}
			return Identity{Account: store.AccountID(ids[user]), Address: user}, nil
		})
		change(c)
	})
	return o
}

// as logs an account in.
func (o *office) as(address string) *client {
	o.t.Helper()
	c := o.dial()
	c.expect("* OK ...")
	c.ok("l LOGIN " + address + " secret")
	return c
}

func (s *officeStore) View() View { return officeView{s.Alone.View()} }

type officeView struct{ *state.View }

func (v officeView) Quota(id store.AccountID) (q Quota, err error) {
	account, err := v.Account(id)
	if err == nil {
		q.MaxBytes, q.MaxMessages, err = v.View.Quota(account)
	}
	return q, err
}

func (v officeView) ChangesSince(a store.AccountID, m store.MailboxID, since store.ModSeq, f func(Change) bool) error {
	return v.View.ChangesSince(a, m, since, func(c state.Change) bool {
		return f(Change{UID: c.UID, ModSeq: c.ModSeq, Expunged: c.Kind == state.ChangeExpunged})
	})
}

func (s *officeStore) Ready() error { return nil }

func (s *officeStore) Propose(ctx context.Context, fill func(*storepb.Command)) (*storepb.Result, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.Alone.Propose(ctx, fill)
}

type officeWatch struct {
	s        *officeStore
	c        chan struct{}
	ref      state.MailboxRef
	followed []state.MailboxRef
}

func (s *officeStore) wake(a state.Applied) {
	s.watching.Lock()
	defer s.watching.Unlock()
	for w := range s.watches {
		if slices.ContainsFunc(a.Changed, w.watches) {
			select {
			case w.c <- struct{}{}:
			default:
			}
		}
	}
}

func (w *officeWatch) watches(ref state.MailboxRef) bool {
	any := w.ref.Mailbox == store.AnyMailbox && ref.Account == w.ref.Account && ref.Mailbox != store.Annotations
	return any || ref == w.ref || slices.Contains(w.followed, ref)
}

func (w *officeWatch) C() <-chan struct{} { return w.c }

func (w *officeWatch) Follow(refs []state.MailboxRef) {
	w.s.watching.Lock()
	defer w.s.watching.Unlock()
	w.followed = slices.Clone(refs)
}

func (w *officeWatch) Close() {
	w.s.watching.Lock()
	defer w.s.watching.Unlock()
	delete(w.s.watches, w)
}

func (s *officeStore) Watch(account store.AccountID, mailbox store.MailboxID) Watch {
	s.watching.Lock()
	defer s.watching.Unlock()
	w := &officeWatch{s: s, c: make(chan struct{}, 1), ref: state.MailboxRef{Account: account, Mailbox: mailbox}}
	s.watches[w] = true
	return w
}

type officeBody struct{ bytes.Buffer }

func (*officeBody) Abort() {}

func (s *officeStore) NewBody() (Body, error) { return &officeBody{}, nil }

func (s *officeStore) AddMessage(ctx context.Context, body Body, msg *storepb.AddMessage) (*storepb.Result, error) {
	if err := s.keep(body, msg); err != nil {
		return nil, err
	}
	return s.Propose(ctx, func(c *storepb.Command) { c.Op = &storepb.Command_AddMessage{AddMessage: msg} })
}

func (s *officeStore) AppendMessages(ctx context.Context, bodies []Body, op *storepb.AppendMessages) (*storepb.Result, error) {
	for i, msg := range op.Messages {
		if err := s.keep(bodies[i], msg); err != nil {
			return nil, err
		}
	}
	return s.Propose(ctx, func(c *storepb.Command) { c.Op = &storepb.Command_AppendMessages{AppendMessages: op} })
}

// keep takes a body, and has the message refer to it.
func (s *officeStore) keep(body Body, msg *storepb.AddMessage) error {
	raw := body.(*officeBody).Bytes()
	enc := blob.NewEncoder(s.dir)
	if _, err := enc.Write(raw); err != nil {
		return err
	}
	done, err := enc.Finish()
	if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	id := done.ID([store.NonceBytes]byte{byte(len(s.bodies))})
	s.bodies[id] = raw
	msg.Body = &storepb.BodyRef{Id: id[:], RawBytes: int64(len(raw)), EncodedBytes: done.CompressedBytes, Inline: done.Bytes(), Epoch: 1}
	return nil
}

type officeReader struct{ *bytes.Reader }

func (officeReader) Close() error { return nil }

func (s *officeStore) OpenBody(_ context.Context, id store.BodyID) (BodyReader, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return officeReader{bytes.NewReader(s.bodies[id])}, nil
}

var _ io.ReaderAt = officeReader{}
