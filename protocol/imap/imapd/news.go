package imapd

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/quorumail/quorumail/protocol/imap"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// newsPause is how long news wait at least behind others: a client that hears of many mailboxes is told some dozens of times in a second at most.
const newsPause = 25 * time.Millisecond

// next reads the next command. Meanwhile it tells the client the news that NOTIFY asked for (RFC 5465 §3.1: "even when no command is in progress").
func (s *session) next(ctx context.Context) (*imap.Command, error) {
	if s.notify == nil {
		return s.r.ReadCommand()
	}
	w := s.watchNews()
	defer w.stop()
	if err := s.tellNews(ctx, false); err != nil {
		return nil, err
	}
	// The reader has the connection's read side until it ends; it must not flush what this goroutine writes.
	s.conn.BeforeRead = nil
	defer func() { s.conn.BeforeRead = s.w.Flush }()
	type read struct {
		cmd *imap.Command
		err error
	}
	done := make(chan read, 1)
	go func() {
		cmd, err := s.r.ReadCommand()
		done <- read{cmd, err}
	}()
	tick := time.NewTicker(s.cfg.Limits.IdleNews)
	defer tick.Stop()
	for {
		alive := false
		select {
		case got := <-done:
			return got.cmd, got.err
		case <-w.selected:
		case <-w.others:
			s.notify.stale = true
		case <-w.notes:
			s.notify.staleNotes = true
		case <-w.pause:
			w.pause = nil
		case <-tick.C:
			alive = true
		}
		if !alive && w.early() {
			continue
		}
		if err := s.tellMeanwhile(ctx, alive); err != nil {
			// The reader still waits for the client: without its end the session could not go on, and it does not.
			s.conn.Interrupt()
			<-done
			return nil, err
		}
	}
}

// tellMeanwhile tells news, or that the server is there, while another goroutine reads a command.
func (s *session) tellMeanwhile(ctx context.Context, alive bool) error {
	s.writing.Lock()
	defer s.writing.Unlock()
	if alive {
		return s.stillHere(ctx)
	}
	return s.tellNews(ctx, false)
}

// stillHere is a sign of life. Cut off from the others this node learns of nothing, and the client would wait for news in vain: it turns to another node.
func (s *session) stillHere(ctx context.Context) error {
	if s.ready() != nil {
		return &byeError{imap.CodeUnavailable, "Service temporarily unavailable"}
	}
	s.updateContexts(ctx) // some depend on the time
	s.w.Status("", imap.StatusOK, "", "Still here")
	return readFailed(s.rest())
}

// newsWatch tells when there may be news.
type newsWatch struct {
	selected, others, notes <-chan struct{} // of the selected mailbox, of others, of annotations; nil: nobody asked
	stop                    func()

	last  time.Time        // the client was told of others
	pause <-chan time.Time // its end lets news out that came too early; nil: there are none
}

// early holds back news that come right behind others.
func (w *newsWatch) early() bool {
	if w.pause != nil {
		return true
	}
	if rest := newsPause - time.Since(w.last); rest > 0 {
		w.pause = time.After(rest)
		return true
	}
	w.last = time.Now()
	return false
}

func (s *session) watchNews() *newsWatch {
	w := &newsWatch{stop: func() {}}
	if n := s.notify; n != nil && n.watch != nil {
		w.others = n.watch.C()
		if n.notes != nil {
			w.notes = n.notes.C()
		}
	}
	if s.sel != nil && (s.notify == nil || s.notify.selected != 0) {
		watch := s.cfg.Store.Watch(s.sel.owner, s.sel.id)
		w.selected, w.stop = watch.C(), watch.Close
	}
	return w
}

// tellNews tells what NOTIFY asked for and sends it; expunge: also expunges that have to wait for a command that allows them.
func (s *session) tellNews(ctx context.Context, expunge bool) error {
	err := s.tellSelected(ctx, expunge)
	if err == nil {
		s.updateContexts(ctx)
		err = s.tellOthers()
	}
	if err != nil {
		return s.newsFailed(err)
	}
	return readFailed(s.w.Flush())
}

// newsFailed ends the session: there is no tagged answer to say so.
func (s *session) newsFailed(err error) error {
	if errors.As(err, new(*byeError)) {
		return err
	}
	if errors.Is(err, store.ErrNotFound) { // the account was removed; that its sessions end is under way
		return &byeError{text: "Your account was removed"}
	}
	s.log.Error("failed to check for mailbox changes", "account", s.address(), "err", err)
	return &byeError{imap.CodeUnavailable, "Service temporarily unavailable"}
}

// tellSelected tells the news of the selected mailbox, and shows new messages as the client asked (RFC 5465 §5.2).
func (s *session) tellSelected(ctx context.Context, expunge bool) error {
	n := s.notify
	if s.sel == nil || n.selected == 0 {
		return nil
	}
	if n.shownIn != s.sel {
		n.shownIn, n.shown = s.sel, s.sel.largest()
	}
	if err := s.tell(expunge || !n.delayed, n.withoutFlags(s.sel)); err != nil {
		return err
	}
	for s.sel.largest() > n.shown {
		i, found := slices.BinarySearch(s.sel.uids, n.shown)
		if found {
			i++
		}
		n.shown = s.sel.largest()
		if len(n.fetch) == 0 {
			return nil
		}
		var fresh imap.NumSet // sequence numbers: a FETCH by these tells no expunges
		fresh.AddRange(uint32(i+1), uint32(len(s.sel.uids)))
		if _, err := s.fetch(ctx, &imap.Command{Name: "FETCH", Args: &imap.FetchArgs{Set: fresh, Items: n.fetch}}); err != nil {
			if errors.As(err, new(*byeError)) {
				return err
			}
			s.log.Warn("failed to send new messages to a NOTIFY client", "account", s.address(), "err", err) // the client can ask for them
		}
	}
	return nil
}

// withoutFlags keeps changes of flags from a client that did not ask for FlagChange; nil: it did.
func (n *notifier) withoutFlags(sel *selected) func(uint32, *storepb.Entry) bool {
	if n == nil || n.selected&flagChange != 0 {
		return nil
	}
	return func(uint32, *storepb.Entry) bool {
		if sel.heldFlags == 0 {
			sel.heldFlags = sel.told
		}
		return true
	}
}

// tellWanted is tell after a command that reads, for a client that may have said by NOTIFY what it wants to hear of the selected mailbox.
func (s *session) tellWanted(expunge bool, known func(uint32, *storepb.Entry) bool) error {
	if s.notify != nil && s.notify.selected == 0 {
		return nil
	}
	held := s.notify.withoutFlags(s.sel)
	return s.tell(expunge, func(uid uint32, e *storepb.Entry) bool { return known(uid, e) || held != nil && held(uid, e) })
}

// wantFlags lets the next look tell the flags that were held back.
func (sel *selected) wantFlags() {
	if sel.heldFlags > 0 {
		sel.told, sel.toldExpunges = sel.heldFlags, min(sel.toldExpunges, sel.heldFlags)
		sel.heldFlags = 0
	}
}

// tellOthers tells what happened to the other mailboxes since the client was told last.
func (s *session) tellOthers() error {
	n := s.notify
	if n.watch == nil {
		return nil
	}
	select {
	case <-n.watch.C():
		n.stale = true
	default:
	}
	if n.notes != nil {
		select {
		case <-n.notes.C():
			n.staleNotes = true
		default:
		}
	}
	// Where there are others to watch than before, a second look finds what happened to them since the first. Whatever adds more of them is watched already.
	for looks := 0; looks < 2 && s.notify == n && (n.stale || n.staleNotes); looks++ {
		if err := s.tellView(func(v View) error { return s.compare(v, n) }); err != nil {
			return err
		}
	}
	return nil
}

// compare tells what is not as the client was told last.
func (s *session) compare(v View, n *notifier) error {
	now, err := s.listen(v, &n.wishes)
	if err != nil {
		return err
	}
	if len(now.boxes) > maxNotified || !s.mayKeep(now) { // RFC 5465 §5.8: "behave as if a NOTIFY NONE command had just been received"
		s.w.Status("", imap.StatusOK, imap.CodeNotificationOverflow, "Too many mailboxes")
		s.endNotify()
		s.notify = &notifier{}
		return nil
	}
	again := n.follow(now.refs)
	if err := s.tellNames(v, n.changedNames(now, s.account())); err != nil {
		return err
	}
	for _, m := range now.byName() {
		if s.isSelected(&m) {
			continue
		}
		was := n.known.boxes[m.id()]
		if items := s.statusNews(s.wanted(&n.wishes, &m, now.subscribed[m.called]), &was, &m); items != nil {
			if err := s.writeStatus(v, &m, items); err != nil {
				return err
			}
		}
	}
	if n.staleNotes {
		if err := s.tellAnnotations(v, now); err != nil {
			return err
		}
	}
	n.known, n.stale, n.staleNotes = now, again, again && n.notes != nil
	return nil
}
