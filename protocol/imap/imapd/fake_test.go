package imapd

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// fakeStore is one account's mail in memory, with the meaning that the replicated store gives to the commands.
type fakeStore struct {
	mu      sync.Mutex
	state   fakeState
	bodies  map[store.BodyID][]byte
	watches map[*fakeWatch]bool

	notReady   atomic.Pointer[error] // Ready's answer
	proposeErr atomic.Pointer[error]
	opened     atomic.Int64 // bodies
	readBytes  atomic.Int64 // of bodies
	barriers   atomic.Int64
	open       atomic.Int64 // views
	openErr    atomic.Pointer[error]
	catchUp    func() // at the next barrier: what other nodes acknowledged becomes known here
	overtake   func() // before the next change: what another client did first
	beforeView func() // before each look
}

type fakeState struct {
	boxes         map[store.MailboxID]*fakeBox
	emails        map[store.EmailID]*storepb.Email
	subscriptions map[string]bool
	next          uint64
	version4      bool // as commands were before version 5
	quota         Quota
}

type fakeBox struct {
	mb      *storepb.Mailbox
	entries map[store.UID]*storepb.Entry
	changes map[store.UID]Change
}

const fakeAccount = store.AccountID(7)

func newFakeStore() *fakeStore {
	f := &fakeStore{bodies: map[store.BodyID][]byte{}, watches: map[*fakeWatch]bool{}}
	f.state = fakeState{boxes: map[store.MailboxID]*fakeBox{}, emails: map[store.EmailID]*storepb.Email{}, subscriptions: map[string]bool{}}
	for _, b := range [][2]string{{"INBOX", ""}, {"Drafts", `\Drafts`}, {"Sent", `\Sent`}, {"Trash", `\Trash`}} {
		f.state.create(b[0], b[1])
		f.state.subscriptions[b[0]] = true
	}
	return f
}

func (st *fakeState) create(name, use string) *fakeBox {
	st.next++
	b := &fakeBox{mb: &storepb.Mailbox{Id: st.next, Name: name, UidValidity: uint32(1000 + st.next), UidNext: 1, HighestModseq: 1, SpecialUse: use},
		entries: map[store.UID]*storepb.Entry{}, changes: map[store.UID]Change{}}
	st.boxes[store.MailboxID(st.next)] = b
	return b
}

func (st *fakeState) byName(name string) *fakeBox {
	for _, b := range st.boxes {
		if b.mb.GetName() == name {
			return b
		}
	}
	return nil
}

func (b *fakeBox) count(e *storepb.Entry, by int32) {
	b.mb.Messages += uint32(by)
	b.mb.SizeBytes += int64(by) * e.GetRawBytes()
	if !store.Flags(e.Flags).Has(store.FlagSeen) {
		b.mb.Unseen += uint32(by)
	}
	if store.Flags(e.Flags).Has(store.FlagDeleted) {
		b.mb.Deleted += uint32(by)
	}
}

func (b *fakeBox) put(uid store.UID, e *storepb.Entry, modseq uint64) {
	e.Modseq = modseq
	b.mb.HighestModseq = modseq
	b.entries[uid] = e
	b.changes[uid] = Change{UID: uid, ModSeq: store.ModSeq(modseq)}
	b.count(e, 1)
}

func (b *fakeBox) add(e *storepb.Entry) *storepb.PlacedMessage {
	uid := store.UID(b.mb.UidNext)
	b.mb.UidNext++
	b.put(uid, e, b.mb.HighestModseq+1)
	return &storepb.PlacedMessage{Account: uint64(fakeAccount), Mailbox: b.mb.Id, Uid: uint32(uid), UidValidity: b.mb.UidValidity, Email: e.Email, Modseq: e.Modseq}
}

func (b *fakeBox) drop(uids []store.UID) {
	next := b.mb.HighestModseq + 1
	for _, uid := range uids {
		b.count(b.entries[uid], -1)
		delete(b.entries, uid)
		b.changes[uid] = Change{UID: uid, ModSeq: store.ModSeq(next), Expunged: true}
		b.mb.HighestModseq = next
	}
}

func (b *fakeBox) in(packed []byte, all bool) []store.UID {
	set, err := store.UnpackUIDs(packed)
	if err != nil {
		panic(err)
	}
	var uids []store.UID
	for _, uid := range slices.Sorted(maps.Keys(b.entries)) {
		if all || set.Contains(uid) {
			uids = append(uids, uid)
		}
	}
	return uids
}

func (f *fakeStore) Ready() error {
	if err := f.notReady.Load(); err != nil {
		return *err
	}
	return nil
}

func (f *fakeStore) ReadBarrier(context.Context) error {
	f.barriers.Add(1)
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.catchUp != nil {
		f.catchUp()
		f.catchUp = nil
	}
	return f.Ready()
}

// Propose implements Store.
func (f *fakeStore) Propose(_ context.Context, fill func(*storepb.Command)) (*storepb.Result, error) {
	if err := f.proposeErr.Load(); err != nil {
		return nil, *err
	}
	c := &storepb.Command{TimeUnixMs: time.Now().UnixMilli()}
	fill(c)
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.overtake != nil {
		f.overtake()
		f.overtake = nil
	}
	res, err := f.state.apply(c)
	for w := range f.watches {
		select {
		case w.c <- struct{}{}:
		default:
		}
	}
	return res, err
}

func (st *fakeState) apply(c *storepb.Command) (*storepb.Result, error) {
	switch op := c.Op.(type) {
	case *storepb.Command_CreateMailbox:
		name := op.CreateMailbox.Name
		switch {
		case st.version4 && strings.ContainsAny(name, "*%"):
			return nil, store.ErrInvalid
		case st.byName(name) != nil:
			return nil, store.ErrExists
		}
		st.createAbove(name)
		return &storepb.Result{Id: st.create(name, op.CreateMailbox.SpecialUse).mb.Id}, nil
	case *storepb.Command_DeleteMailbox:
		b := st.boxes[store.MailboxID(op.DeleteMailbox.Mailbox)]
		if b.mb.Name == "INBOX" {
			return nil, store.ErrInvalid
		}
		delete(st.boxes, store.MailboxID(b.mb.Id))
		return &storepb.Result{}, nil
	case *storepb.Command_RenameMailbox:
		return st.rename(op.RenameMailbox)
	case *storepb.Command_SetSubscribed:
		delete(st.subscriptions, op.SetSubscribed.Name)
		if op.SetSubscribed.Subscribed {
			st.subscriptions[op.SetSubscribed.Name] = true
		}
		return &storepb.Result{}, nil
	case *storepb.Command_StoreFlags:
		return st.storeFlags(op.StoreFlags)
	case *storepb.Command_Expunge:
		b := st.boxes[store.MailboxID(op.Expunge.Mailbox)]
		uids := slices.DeleteFunc(b.in(op.Expunge.Uids, op.Expunge.All), func(uid store.UID) bool {
			return op.Expunge.OnlyDeleted && !store.Flags(b.entries[uid].Flags).Has(store.FlagDeleted)
		})
		b.drop(uids)
		return &storepb.Result{Modseq: b.mb.HighestModseq}, nil
	case *storepb.Command_CopyMessages:
		return st.copyMessages(op.CopyMessages)
	case *storepb.Command_SetMetadata, *storepb.Command_SetRights: // of which an account alone sees nothing
		return &storepb.Result{}, nil
	}
	return nil, fmt.Errorf("fake: %T", c.Op)
}

func (st *fakeState) createAbove(name string) {
	for i := range name {
		if !st.version4 && name[i] == delimiter && st.byName(name[:i]) == nil {
			st.create(name[:i], "")
		}
	}
}

func (st *fakeState) rename(op *storepb.RenameMailbox) (*storepb.Result, error) {
	b := st.boxes[store.MailboxID(op.Mailbox)]
	if st.byName(op.Name) != nil {
		return nil, store.ErrExists
	}
	from := b.mb.Name
	st.createAbove(op.Name)
	for name := range maps.Clone(st.subscriptions) {
		if !st.version4 && (name == from || strings.HasPrefix(name, from+"/")) {
			delete(st.subscriptions, name)
			st.subscriptions[op.Name+strings.TrimPrefix(name, from)] = true
		}
	}
	for _, x := range st.boxes {
		if x.mb.Name == from || strings.HasPrefix(x.mb.Name, from+"/") {
			x.mb.Name = op.Name + strings.TrimPrefix(x.mb.Name, from)
		}
	}
	return &storepb.Result{}, nil
}

func (st *fakeState) storeFlags(op *storepb.StoreFlags) (*storepb.Result, error) {
	b := st.boxes[store.MailboxID(op.Mailbox)]
	if b == nil {
		return nil, store.ErrNotFound
	}
	next := b.mb.HighestModseq + 1
	changed := uint64(0)
	var modified store.UIDSet
	for _, uid := range b.in(op.Uids, false) {
		old := b.entries[uid]
		if op.HasUnchangedSince && old.Modseq > op.UnchangedSince {
			modified.Add(uid)
			continue
		}
		e := proto.CloneOf(old)
		switch op.Mode {
		case 0:
			e.Flags, e.Keywords = op.Flags, op.Keywords
		case 1:
			e.Flags |= op.Flags
			for _, k := range op.Keywords {
				if !slices.Contains(e.Keywords, k) {
					e.Keywords = append(e.Keywords, k)
				}
			}
		case 2:
			e.Flags &^= op.Flags
			e.Keywords = slices.DeleteFunc(e.Keywords, func(k string) bool { return slices.Contains(op.Keywords, k) })
		}
		if e.Flags == old.Flags && slices.Equal(e.Keywords, old.Keywords) {
			continue
		}
		b.count(old, -1)
		b.put(uid, e, next)
		changed++
	}
	return &storepb.Result{Modseq: b.mb.HighestModseq, Uids: store.PackUIDs(modified), Count: changed}, nil
}

func (st *fakeState) copyMessages(op *storepb.CopyMessages) (*storepb.Result, error) {
	from, to := st.boxes[store.MailboxID(op.Mailbox)], st.boxes[store.MailboxID(op.DestMailbox)]
	res := &storepb.Result{}
	uids := from.in(op.Uids, false)
	for _, uid := range uids {
		res.SrcUids = append(res.SrcUids, uint32(uid))
		res.Placed = append(res.Placed, to.add(proto.CloneOf(from.entries[uid])))
	}
	if op.Move {
		from.drop(uids)
	}
	return res, nil
}

type fakeBody struct{ bytes.Buffer }

func (*fakeBody) Abort() {}

func (f *fakeStore) NewBody() (Body, error) { return &fakeBody{}, f.Ready() }

// AddMessage implements Store.
func (f *fakeStore) AddMessage(_ context.Context, body Body, msg *storepb.AddMessage) (*storepb.Result, error) {
	if err := f.proposeErr.Load(); err != nil {
		return nil, *err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	raw := body.(*fakeBody).Bytes()
	st := &f.state
	st.next++
	id := store.NewBodyID(sha256.Sum256(raw), [8]byte{byte(st.next), byte(st.next >> 8)})
	f.bodies[id] = raw
	st.emails[store.EmailID(st.next)] = &storepb.Email{BodyId: id[:], RawBytes: int64(len(raw)), Summary: msg.Summary}
	t := msg.Targets[0]
	p := st.boxes[store.MailboxID(t.Mailbox)].add(&storepb.Entry{Email: st.next, Flags: t.Flags, Keywords: t.Keywords, RawBytes: int64(len(raw)),
		InternalDateUnix: t.InternalDateUnix, InternalDateZone: t.InternalDateZone, SaveDateUnixMs: testNow.UnixMilli()})
	for w := range f.watches {
		select {
		case w.c <- struct{}{}:
		default:
		}
	}
	return &storepb.Result{Placed: []*storepb.PlacedMessage{p}}, nil
}

// AppendMessages implements Store.
func (f *fakeStore) AppendMessages(ctx context.Context, bodies []Body, op *storepb.AppendMessages) (*storepb.Result, error) {
	f.mu.Lock()
	gone := op.Replaced != nil && f.state.boxes[store.MailboxID(op.Replaced.Mailbox)].entries[store.UID(op.Replaced.Uid)] == nil
	f.mu.Unlock()
	if gone {
		return nil, store.ErrNotFound
	}
	res := &storepb.Result{}
	for i, msg := range op.Messages {
		one, err := f.AddMessage(ctx, bodies[i], msg)
		if err != nil {
			return nil, err
		}
		res.Placed = append(res.Placed, one.Placed...)
	}
	if op.Replaced != nil {
		f.mu.Lock()
		defer f.mu.Unlock()
		f.state.boxes[store.MailboxID(op.Replaced.Mailbox)].drop([]store.UID{store.UID(op.Replaced.Uid)})
	}
	return res, nil
}

type fakeReader struct {
	*bytes.Reader
	f *fakeStore
}

func (r *fakeReader) ReadAt(p []byte, off int64) (int, error) {
	n, err := r.Reader.ReadAt(p, off)
	r.f.readBytes.Add(int64(n))
	return n, err
}

func (r *fakeReader) Close() error { return nil }

// OpenBody implements Store.
func (f *fakeStore) OpenBody(_ context.Context, id store.BodyID) (BodyReader, error) {
	if err := f.openErr.Load(); err != nil {
		return nil, *err
	}
	f.opened.Add(1)
	f.mu.Lock()
	defer f.mu.Unlock()
	raw, ok := f.bodies[id]
	if !ok {
		return nil, store.ErrNotFound
	}
	return &fakeReader{bytes.NewReader(raw), f}, nil
}

type fakeWatch struct {
	f *fakeStore
	c chan struct{}
}

func (w *fakeWatch) C() <-chan struct{} { return w.c }

func (w *fakeWatch) Follow([]state.MailboxRef) {}

func (w *fakeWatch) Close() {
	w.f.mu.Lock()
	defer w.f.mu.Unlock()
	delete(w.f.watches, w)
}

// Watch implements Store; it wakes at every change.
func (f *fakeStore) Watch(store.AccountID, store.MailboxID) Watch {
	f.mu.Lock()
	defer f.mu.Unlock()
	w := &fakeWatch{f, make(chan struct{}, 1)}
	f.watches[w] = true
	return w
}

// View implements Store: a copy of everything.
func (f *fakeStore) View() View {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.beforeView != nil {
		f.beforeView()
	}
	f.open.Add(1)
	v := &fakeView{open: &f.open, fakeState: fakeState{quota: f.state.quota, emails: maps.Clone(f.state.emails), subscriptions: maps.Clone(f.state.subscriptions), boxes: map[store.MailboxID]*fakeBox{}}}
	for id, b := range f.state.boxes {
		v.boxes[id] = &fakeBox{mb: proto.CloneOf(b.mb), entries: maps.Clone(b.entries), changes: maps.Clone(b.changes)}
	}
	return v
}

type fakeView struct {
	fakeState
	alone
	open *atomic.Int64
}

func (v *fakeView) Close() { v.open.Add(-1) }

func (v *fakeView) Mailboxes(store.AccountID) (list []*storepb.Mailbox, err error) {
	for _, b := range v.boxes {
		list = append(list, b.mb)
	}
	return list, nil
}

func (v *fakeView) MailboxByName(_ store.AccountID, name string) (*storepb.Mailbox, error) {
	if b := v.byName(name); b != nil {
		return b.mb, nil
	}
	return nil, store.ErrNotFound
}

func (v *fakeView) Mailbox(_ store.AccountID, id store.MailboxID) (*storepb.Mailbox, error) {
	if b := v.boxes[id]; b != nil {
		return b.mb, nil
	}
	return nil, store.ErrNotFound
}

func (v *fakeView) SharedUIDs(_ store.AccountID, id store.MailboxID) (uids []uint32) {
	if b := v.boxes[id]; b != nil {
		for _, uid := range slices.Sorted(maps.Keys(b.entries)) {
			uids = append(uids, uint32(uid))
		}
	}
	return uids
}

func (v *fakeView) Entry(_ store.AccountID, id store.MailboxID, uid store.UID) (*storepb.Entry, error) {
	if e := v.boxes[id].entries[uid]; e != nil {
		return e, nil
	}
	return nil, store.ErrNotFound
}

func (v *fakeView) Entries(_ store.AccountID, id store.MailboxID, from store.UID, f func(store.UID, *storepb.Entry) bool) error {
	b := v.boxes[id]
	if b == nil {
		return nil
	}
	for _, uid := range slices.Sorted(maps.Keys(b.entries)) {
		if uid >= from && !f(uid, b.entries[uid]) {
			break
		}
	}
	return nil
}

func (v *fakeView) ChangesSince(_ store.AccountID, id store.MailboxID, since store.ModSeq, f func(Change) bool) error {
	b := v.boxes[id]
	if b == nil {
		return nil
	}
	changes := slices.SortedFunc(maps.Values(b.changes), func(a, b Change) int { return int(a.ModSeq) - int(b.ModSeq) })
	for _, c := range changes {
		if c.ModSeq > since && !f(c) {
			break
		}
	}
	return nil
}

func (v *fakeView) Emails(ids []store.EmailID, f func(int, *storepb.Email) bool) error {
	for i, id := range ids {
		if e := v.emails[id]; e != nil && !f(i, e) {
			break
		}
	}
	return nil
}

func (v *fakeView) Quota(store.AccountID) (q Quota, err error) {
	q = v.quota
	for _, b := range v.boxes {
		q.Bytes, q.Messages = q.Bytes+b.mb.SizeBytes, q.Messages+int64(b.mb.Messages)
	}
	return q, nil
}

func (v *fakeView) Subscriptions(store.AccountID) ([]string, error) {
	return slices.Sorted(maps.Keys(v.subscriptions)), nil
}

func (*fakeView) Outline(store.AccountID, store.MailboxID, func([]string)) (_, _ uint32, ok bool) {
	return 0, 0, false
}

// Threads makes each email a thread of its own.
func (v *fakeView) Threads(ids []store.EmailID) (threads []store.ThreadID, _ error) {
	for _, id := range ids {
		threads = append(threads, store.ThreadID(id))
	}
	return threads, nil
}
