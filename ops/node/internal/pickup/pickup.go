package pickup

import (
	"cmp"
	"context"
	"errors"
	"io"
	"log/slog"
	"maps"
	"os"
	"sync"
	"time"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/internal/applications/maildrop"
)

const (
	scanInterval   = 500 * time.Millisecond
	sweepInterval  = time.Minute
	attemptTimeout = 15 * time.Minute
	// perUserBatch keeps one user's backlog from delaying the others.
	perUserBatch = 100
	// The longest pauses: after the deferral of a message, and while no store node takes mail.
	maxDeferral = 5 * time.Minute
	maxOutage   = 4 * time.Second
)

// Pickup empties the spools of one machine. The exported fields are required.
type Pickup struct {
	Spools   func() []maildrop.Spool
	Hostname string
	// Send passes a request to a Receiver. An error other than ErrTransfer means that no store node
	// takes mail now.
	Send      func(context.Context, Request, *io.SectionReader) (Reply, error)
	SizeLimit func() int64
	Queue     func(each func(maildrop.Queued)) error // for mailq
	Logger    *slog.Logger

	deferred map[string]backoff // by path
	finished []string           // keys of deleted files whose records have not been released
}

type backoff struct {
	pause time.Duration
	until time.Time
}

func (b backoff) next(longest time.Duration) backoff {
	pause := min(max(2*b.pause, time.Second), longest)
	return backoff{pause, time.Now().Add(pause)}
}

// Run picks up mail until ctx ends. A broken spool does not stop the node.
func (p *Pickup) Run(ctx context.Context) error {
	var sockets sync.WaitGroup
	defer sockets.Wait()
	for _, s := range p.Spools() {
		if s.Shared {
			sockets.Go(func() { p.serveSocket(ctx, s) })
		}
	}
	var outage backoff
	var swept, warned time.Time
	for more := false; more || task.Tick(ctx, max(scanInterval, outage.pause)); {
		if time.Since(swept) > sweepInterval {
			p.sweep()
			swept = time.Now()
		}
		var err error
		if more, err = p.round(ctx); err == nil {
			outage = backoff{}
		} else if outage = outage.next(maxOutage); outage.pause == maxOutage && time.Since(warned) > maxDeferral {
			p.Logger.Warn("failed to pick up local mail; it stays in the spool", "err", err)
			warned = time.Now()
		}
	}
	return nil
}

func (p *Pickup) serveSocket(ctx context.Context, s maildrop.Spool) {
	if err := s.Create(); err != nil {
		p.Logger.Error("failed to create the sendmail spool", "dir", s.Dir, "err", err)
	}
	l, err := s.Listen()
	if err != nil {
		p.Logger.Warn("failed to open the sendmail socket, which sandboxed services and mailq need", "err", err)
		return
	}
	s.Serve(ctx, l, p.Queue)
}

func (p *Pickup) sweep() {
	for _, s := range p.Spools() {
		if removed := s.Sweep(time.Now()); len(removed) > 0 {
			p.Logger.Info("deleted abandoned files from the sendmail spool", "count", len(removed), "uid", removed[0].UID)
		}
	}
	// An entry that is long overdue belongs to a file that its owner has deleted.
	maps.DeleteFunc(p.deferred, func(_ string, b backoff) bool { return time.Since(b.until) > maxDeferral })
}

// round tries the messages that are due, and reports whether it has left some for the next round.
func (p *Pickup) round(ctx context.Context) (more bool, failed error) {
	for _, s := range p.Spools() {
		entries, err := s.List()
		failed = errors.Join(failed, err, s.PublishSizeLimit(p.SizeLimit()))
		tried := map[int]int{}
		for _, e := range entries {
			if time.Now().Before(p.deferred[s.Path(e.Name)].until) {
				continue
			}
			if tried[e.UID]++; tried[e.UID] > perUserBatch {
				more = true
			} else if err := cmp.Or(p.attempt(ctx, s, e), ctx.Err()); err != nil {
				return false, err
			}
		}
	}
	return more, errors.Join(failed, p.release(ctx))
}

// attempt returns an error only if the next message would probably fail too.
func (p *Pickup) attempt(ctx context.Context, s maildrop.Spool, e maildrop.Entry) error {
	path := s.Path(e.Name)
	m, err := s.Open(e.Name)
	if errors.Is(err, maildrop.ErrInvalid) {
		p.Logger.Warn("failed to read a file in the sendmail spool; setting it aside", "file", path, "uid", e.UID, "err", err)
		if err = s.SetAside(e.Name); err == nil {
			return nil
		}
	}
	if err != nil {
		p.postpone(path, err)
		return nil
	}
	defer m.Close()
	request := p.requestFor(m)
	reply, err := p.send(ctx, request, m.Content)
	switch {
	case errors.Is(err, ErrTransfer): // it may be this file's fault, so the others go first
		p.postpone(path, err)
	case err != nil:
		return err
	case reply.Deferred != "":
		p.postpone(path, errors.New(reply.Deferred))
	default:
		if err := s.Remove(e.Name); err != nil {
			p.postpone(path, err)
			break
		}
		delete(p.deferred, path)
		p.finished = append(p.finished, request.key())
	}
	return nil
}

func (p *Pickup) requestFor(m *maildrop.Message) Request {
	r := Request{Envelope: m.Envelope, Hostname: p.Hostname}
	r.SystemName, _ = os.Hostname() // optional
	var fullName string
	if r.Login, fullName = maildrop.LookupUser(m.UID); r.From == "" {
		r.FullName = cmp.Or(r.FullName, fullName)
	}
	return r
}

func (p *Pickup) send(ctx context.Context, r Request, content *io.SectionReader) (Reply, error) {
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	r.Bytes = content.Size()
	return p.Send(ctx, r, content)
}

func (p *Pickup) postpone(path string, why error) {
	if p.deferred == nil {
		p.deferred = map[string]backoff{}
	}
	p.deferred[path] = p.deferred[path].next(maxDeferral)
	p.Logger.Warn("failed to submit a local message; it stays in the spool", "file", path, "err", why)
}

// release lets the progress records of deleted files expire.
func (p *Pickup) release(ctx context.Context) error {
	for len(p.finished) > 0 {
		n := min(len(p.finished), maxReleased)
		if _, err := p.send(ctx, Request{Release: p.finished[:n]}, io.NewSectionReader(nil, 0, 0)); err != nil {
			return err
		}
		p.finished = p.finished[n:]
	}
	return nil
}
