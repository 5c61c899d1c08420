package textindex

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/kv"
	"github.com/quorumail/quorumail/store/storepb"
)

const (
	// fewMessages and fewBytes are what a mailbox may have that is not in the index. To look through these messages takes a search some milliseconds, and
	// blocks are written once, when there is enough for them.
	fewMessages = maxMessages
	fewBytes    = 4 << 20
	// longestRest bounds the time between two passes, however long the one before took.
	longestRest = 5 * time.Minute
	// accountsTogether bounds the accounts that are read of one View.
	accountsTogether = 256
)

// Run builds the index of what is there, and keeps it up with what comes, until ctx ends. Damage and failures of the disk are no errors: it begins anew.
func (x *Index) Run(ctx context.Context) error {
	wait := time.Duration(0)
	for task.Sleep(ctx, wait) {
		wait = x.cfg.Rest
		select {
		case err := <-x.damaged:
			if err := x.beginAnew(err); err != nil {
				x.cfg.Logger.Warn("failed to create a new search index", "pkg", "textindex", "err", err)
				x.failed(err)
			}
			continue
		default:
		}
		if x.cfg.Mail.Ready() != nil {
			continue
		}
		began := time.Now()
		if err := x.pass(ctx); err != nil && ctx.Err() == nil {
			x.cfg.Logger.Warn("failed to add new mail to the search index", "pkg", "textindex", "err", err)
		}
		// On a node of very many mailboxes a look at all of them costs something, too.
		wait = max(wait, min(20*time.Since(began), longestRest))
		x.measure()
	}
	return nil
}

// beginAnew gives up a store that cannot be used.
func (x *Index) beginAnew(reason error) error {
	x.cfg.Logger.Warn("failed to read the search index; rebuilding it", "pkg", "textindex", "err", reason)
	x.cfg.Metrics.Rebuilds.Inc()
	x.mu.Lock()
	old, generation := x.db, x.generation
	x.db = nil
	x.mu.Unlock()
	if old != nil {
		if err := old.Close(); err != nil {
			x.cfg.Logger.Debug("failed to close the damaged search index", "pkg", "textindex", "err", err)
		}
		if err := x.cfg.FS.RemoveAll(x.folder(generation)); err != nil { // before the next one needs its room
			return err
		}
	}
	if err := x.open(generation + 1); err != nil {
		return err
	}
	_, err := x.removeFormer()
	return err
}

// pass looks at every mailbox once.
func (x *Index) pass(ctx context.Context) error {
	x.mu.RLock()
	db := x.db
	x.mu.RUnlock()
	if db == nil {
		return errNone
	}
	w := &worker{Index: x, db: db, pace: pace{share: x.cfg.Share}}
	next := store.AccountID(0)
	for more := true; more; {
		var ids []store.AccountID
		err := x.view(func(v View) error {
			return v.Accounts(next, func(a *storepb.Account) bool {
				ids = append(ids, store.AccountID(a.Id))
				return len(ids) < accountsTogether
			})
		})
		if err != nil {
			return fmt.Errorf("list the accounts: %w", err)
		}
		more = len(ids) == accountsTogether
		for _, id := range ids {
			if err := w.account(ctx, next, id); err != nil {
				return err
			}
			next = id + 1
		}
	}
	x.cfg.Metrics.Waiting.Set(float64(w.waiting))
	return w.removeBetween(boxKey(next, 0), nil)
}

func (x *Index) view(f func(View) error) error {
	v := x.cfg.Mail.View()
	defer v.Close()
	return f(v)
}

// worker is one pass over the mailboxes.
type worker struct {
	*Index
	db      kv.Store
	pace    pace
	waiting int // messages in mailboxes that the index is behind with
}

// account brings the index of an account's mailboxes up to date, and removes that of accounts from former on that are no more.
func (w *worker) account(ctx context.Context, former, id store.AccountID) error {
	var boxes []*storepb.Mailbox
	err := w.view(func(v View) (err error) {
		boxes, err = v.Mailboxes(id)
		return err
	})
	if err != nil {
		return fmt.Errorf("list the mailboxes of account %d: %w", id, err)
	}
	next := boxKey(former, 0)
	for _, mb := range boxes {
		box := boxKey(id, store.MailboxID(mb.Id))
		if err := w.removeBetween(next, box); err != nil {
			return err
		}
		if err := w.mailbox(ctx, id, mb, box); err != nil {
			return fmt.Errorf("mailbox %d of account %d: %w", mb.Id, id, err)
		}
		next = boxKey(id, store.MailboxID(mb.Id)+1)
	}
	return w.removeBetween(next, boxKey(id+1, 0))
}

// mailbox brings the index of a mailbox up to date.
func (w *worker) mailbox(ctx context.Context, account store.AccountID, mb *storepb.Mailbox, box []byte) error {
	m, err := readMeta(w.db, box)
	if err != nil {
		return err
	}
	if m.below > 0 && m.cleaned != mb.HighestModseq && (int(mb.Messages) < m.messages || w.cfg.Now().Unix()-m.at > int64(cleanEvery/time.Second)) {
		if m, err = w.clean(ctx, account, mb, box, m); err != nil {
			return err
		}
	}
	for {
		behind := int(mb.Messages) - m.messages
		if behind < fewMessages && (behind <= 0 || mb.SizeBytes-m.bytes < fewBytes) {
			return nil
		}
		if err := w.cfg.Mail.Ready(); err != nil {
			return err
		}
		w.waiting += behind
		before := m
		if m, err = w.next(ctx, account, store.MailboxID(mb.Id), box, m); err != nil || m == before {
			return err
		}
		w.waiting -= behind
	}
}

// newEntry is a message that the index does not have yet.
type newEntry struct {
	uid   store.UID
	email store.EmailID
	bytes int64
}

// next adds one block, if there is enough for it.
func (w *worker) next(ctx context.Context, account store.AccountID, mailbox store.MailboxID, box []byte, m meta) (meta, error) {
	var list []newEntry
	bytes := int64(0)
	err := w.view(func(v View) error {
		return v.Entries(account, mailbox, m.below, func(uid store.UID, e *storepb.Entry) bool {
			list = append(list, newEntry{uid, store.EmailID(e.Email), e.RawBytes})
			bytes += e.RawBytes
			return len(list) < maxMessages
		})
	})
	if err != nil || len(list) < fewMessages && bytes < fewBytes {
		return m, err
	}
	b := &block{}
	for _, msg := range list {
		if b.full() {
			break
		}
		if err := w.add(ctx, b, msg); err != nil {
			return m, err
		}
		m.messages++
		m.bytes += msg.bytes
		m.below = msg.uid + 1
	}
	if m.at == 0 {
		m.at = w.cfg.Now().Unix()
	}
	batch := w.db.NewBatch()
	defer batch.Close()
	if err := w.put(batch, box, b); err != nil {
		return m, err
	}
	if err := batch.Set(metaKey(box), m.encode()); err != nil {
		return m, err
	}
	w.cfg.Metrics.Indexed.Add(float64(len(b.uids)))
	return m, batch.Commit(false) // what a crash takes is built again
}

// put writes a block.
func (w *worker) put(to kv.Batch, box []byte, b *block) error {
	for sec, raw := range b.sections() {
		if err := to.Set(blockKey(box, sec, b.uids[0]), w.codec.enc.EncodeAll(raw, nil)); err != nil {
			return err
		}
	}
	return nil
}

// add reads a message, and adds its words to a block. One that cannot be read now is read by each search, and fails there.
func (w *worker) add(ctx context.Context, b *block, msg newEntry) error {
	begun := time.Now()
	place := len(b.uids)
	b.uids, b.bytes = append(b.uids, msg.uid), append(b.bytes, msg.bytes)
	b.fields = append(b.fields, make([][]string, len(indexedFields))...)
	r := reading{block: b, place: place, fields: b.fields[place*len(indexedFields):]}
	if err := w.read(ctx, &r, msg.email); err != nil {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		w.cfg.Logger.Debug("failed to read a message for the search index", "pkg", "textindex", "email", msg.email, "err", err)
		r.open = true
	}
	if r.open {
		b.open.add(place)
	}
	return w.pace.rest(ctx, time.Since(begun))
}

// reading is a message on its way into a block.
type reading struct {
	*block
	place  int
	fields [][]string
	bytes  int  // that its new words take
	open   bool // it has more than the index keeps
}

func (w *worker) read(ctx context.Context, r *reading, id store.EmailID) error {
	var email *storepb.Email
	err := w.view(func(v View) error {
		return v.Emails([]store.EmailID{id}, func(_ int, e *storepb.Email) bool { email = e; return true })
	})
	if err != nil || email == nil {
		return errors.Join(err, store.ErrNotFound)
	}
	bodyID, err := store.BodyIDFromBytes(email.BodyId)
	if err != nil {
		return err
	}
	body, err := w.cfg.Mail.OpenBody(ctx, bodyID)
	if err != nil {
		return err
	}
	defer body.Close()
	sum, err := mime.UnmarshalSummary(email.Summary)
	if err != nil || sum.RawBytes != body.Size() || sum.Structure == nil || sum.Structure.Truncated {
		if sum, err = mime.Summarize(io.NewSectionReader(body, 0, body.Size())); err != nil {
			return err
		}
	}
	return r.texts(ctx, sum, body)
}

// texts takes the words of all that a search looks at.
func (r *reading) texts(ctx context.Context, sum *mime.Summary, body Body) error {
	for i, name := range indexedFields {
		if values, known := sum.FieldValues(name); known {
			r.fields[i] = fieldValues(name, values)
		}
	}
	st, content, err := mime.Unwrap(sum.Structure, body, mime.UnwrapOptions{})
	if err != nil {
		return err
	}
	header, text := r.splitter(&r.header), r.splitter(&r.block.body)
	for _, h := range st.SearchedHeaders() {
		raw := make([]byte, h.Len())
		if _, err := content.ReadAt(raw, h.Start); err != nil && !errors.Is(err, io.EOF) {
			return err
		}
		to := header
		if h.InBody {
			to = text
		}
		mime.HeaderTexts(raw, func(s string) bool {
			_, _ = io.WriteString(to, s) // never fails
			to.End()
			return !r.open
		})
	}
	for _, p := range st.TextParts() {
		if err := r.part(ctx, text, mime.DecodePart(p, io.NewSectionReader(content, p.BodyStart, p.End-p.BodyStart))); err != nil {
			return err
		}
	}
	return nil
}

func (r *reading) part(ctx context.Context, to *splitter, text io.Reader) error {
	buf := make([]byte, 16<<10)
	for !r.open {
		n, err := text.Read(buf)
		_, _ = to.Write(buf[:n]) // never fails
		if err == io.EOF {
			break
		}
		if err = errors.Join(err, ctx.Err()); err != nil {
			return err
		}
	}
	to.End()
	return nil
}

func (r *reading) splitter(to *collected) *splitter {
	return newSplitter(func(word []byte) {
		if r.bytes += to.add(word, r.place); r.bytes > maxMessageBytes {
			r.open = true
		}
	}, func() { r.open = true })
}
