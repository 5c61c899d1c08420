package bench

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"
)

func (b *run) watchAll(ctx context.Context, wg *sync.WaitGroup) error {
	for i := range b.accounts {
		address := b.o.IMAP[b.o.watchAt(i)]
		c, n, err := b.dialer.imap(ctx, address, b.o.Accounts[i])
		if err != nil {
			return fmt.Errorf("watch %s at %s: %w", b.o.Accounts[i].Address, address, err)
		}
		b.accounts[i].base, b.accounts[i].conn = n, c
		wg.Add(1)
		go func() {
			defer wg.Done()
			defer context.AfterFunc(ctx, func() { c.Close() })()
			defer c.Close()
			if err := b.watch(ctx, i); err != nil && ctx.Err() == nil {
				b.fail(fmt.Errorf("watch at %s: %w", address, err))
			}
		}()
	}
	return nil
}

func (b *run) fail(err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.failed = err
}

// watch idles until everything is sent, and then polls until everything is there. A server may
// delay its notifications (Dovecot by half a second), which must not count as delivery time.
func (b *run) watch(ctx context.Context, i int) error {
	w := &watcher{run: b, account: i, conn: b.accounts[i].conn, exists: b.accounts[i].base, fetched: b.accounts[i].base}
	for more := true; more; {
		var err error
		if more, err = w.idle(); err != nil {
			return err
		}
		if err := w.fetchNew(); err != nil {
			return err
		}
	}
	for b.lacks(i) > 0 {
		if err := w.conn.command("d", "NOOP", w.note); err != nil {
			return err
		}
		if err := w.fetchNew(); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(b.pause()):
		}
	}
	return nil
}

// pause is how long a watcher waits between two questions: a hundredth of the time so far, so that the rate is not off by more, nor the
// server kept busy by questions.
func (b *run) pause() time.Duration { return max(5*time.Millisecond, time.Since(b.start)/100) }

func (b *run) lacks(i int) int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.accounts[i].sent) - len(b.accounts[i].visible)
}

// watcher is the IMAP client of one account.
type watcher struct {
	run             *run
	account         int
	conn            *conn
	exists, fetched int // message sequence numbers
}

// note handles an untagged response.
func (w *watcher) note(s string) {
	if n := existsIn(s); n > 0 {
		w.exists = n
		if !w.run.o.Read {
			w.run.exists(w.account, n)
		}
	}
}

func (w *watcher) hasUnread() bool { return w.run.o.Read && w.fetched < w.exists }

func (w *watcher) fetchNew() error {
	for w.hasUnread() {
		last, bodies := w.exists, 0
		err := w.conn.command("f", fmt.Sprintf("FETCH %d:%d (UID FLAGS BODY.PEEK[])", w.fetched+1, last), func(s string) {
			if w.note(s); literalIn(s) > 0 {
				bodies++
			}
		})
		if err != nil {
			return err
		}
		if bodies != last-w.fetched {
			return fmt.Errorf("FETCH returned %d of %d messages", bodies, last-w.fetched)
		}
		w.fetched = last
		w.run.exists(w.account, last)
	}
	return nil
}

// idle stays in IDLE until there is a message to read or everything is sent. It reports whether more
// messages may be sent.
func (w *watcher) idle() (more bool, err error) {
	if err := w.conn.send("c IDLE\r\n"); err != nil {
		return false, err
	}
	done := sync.OnceValue(func() error { return w.conn.send("DONE\r\n") })
	idling, more := false, true
	for {
		// A quiet mailbox is not an error. The context closes the connection.
		if err := w.conn.SetReadDeadline(time.Time{}); err != nil {
			return false, err
		}
		s, err := w.conn.r.ReadString('\n')
		if err != nil {
			return false, err
		}
		if rest, ok := strings.CutPrefix(s, "c "); ok {
			if !strings.HasPrefix(rest, "OK") {
				return false, fmt.Errorf("the server answered %q to IDLE", strings.TrimSpace(rest))
			}
			return w.run.setWake(w.account, nil), nil
		}
		if strings.HasPrefix(s, "+") {
			idling, more = true, w.run.setWake(w.account, done)
		}
		if w.note(s); idling && (!more || w.hasUnread()) {
			if err := done(); err != nil {
				return false, err
			}
		}
	}
}

// setWake notes how to end a watcher's IDLE. It reports whether more messages may be sent.
func (b *run) setWake(i int, wake func() error) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.accounts[i].wake = wake
	return !b.accounts[i].allSent
}

// endIdle tells a watcher that everything is sent.
func (b *run) endIdle(i int) error {
	b.mu.Lock()
	b.accounts[i].allSent = true
	wake := b.accounts[i].wake
	b.mu.Unlock()
	if wake == nil {
		return nil
	}
	return wake()
}

// allVisible waits until the watchers have seen everything. It gives up when for long nothing more appears.
func (b *run) allVisible(ctx context.Context, sent int) error {
	for i := range b.accounts {
		if err := b.endIdle(i); err != nil {
			return fmt.Errorf("end IDLE of %s: %w", b.o.Accounts[i].Address, err)
		}
	}
	tick := time.NewTicker(time.Millisecond)
	defer tick.Stop()
	last, progress := sent+1, time.Now()
	for {
		missing, err := b.missing()
		if err != nil || missing == 0 {
			return err
		}
		if missing < last {
			last, progress = missing, time.Now()
		}
		if time.Since(progress) > replyTimeout {
			return fmt.Errorf("%d of %d messages are not visible over IMAP, with no progress for %v", missing, sent, replyTimeout)
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-tick.C:
		}
	}
}

func (b *run) missing() (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	n := 0
	for i := range b.accounts {
		n += len(b.accounts[i].sent) - len(b.accounts[i].visible)
	}
	return n, b.failed
}
