package cluster

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"syscall"
	"time"

	"golang.org/x/time/rate"

	"github.com/quorumail/quorumail/internal/task"
)

const (
	// sourcePause is how long a source on the local network may send nothing before another is tried.
	sourcePause = 10 * time.Second
	// The pause after a failed attempt grows with the time for which nothing has arrived.
	minTransferRetry = 250 * time.Millisecond
	maxTransferRetry = 15 * time.Second
	// stallWarnAfter is how long a transfer may make no progress before that is logged.
	stallWarnAfter = time.Minute
)

// transfer receives a snapshot from whichever source answers. It does not touch the node's state or
// log. It is for one goroutine.
type transfer struct {
	machine RangeMachine
	monitor *transferMonitor
	// open opens the stream methodRanges to a source.
	open  func(ctx context.Context, source string) (net.Conn, error)
	pause time.Duration // how long a source may send nothing

	receiver *rangeReceiver // nil while the incoming state is closed
	moved    time.Time      // when something last arrived
	warn     rate.Sometimes
}

func newTransfer(m RangeMachine, monitor *transferMonitor, pause time.Duration, open func(context.Context, string) (net.Conn, error)) *transfer {
	return &transfer{machine: m, monitor: monitor, open: open, pause: pause, moved: time.Now(), warn: rate.Sometimes{Interval: 10 * time.Minute}}
}

// attempt returns nil if the incoming state is complete at the log index oldest or later. If it
// needs a new view for that, it asks for one at the index wanted or later.
func (t *transfer) attempt(ctx context.Context, sources []string, oldest, wanted uint64) error {
	err := t.openIncoming()
	if err == nil && !t.reaches(oldest) {
		err = t.receiveFromAny(ctx, sources, max(oldest, wanted))
	}
	if errors.As(err, new(localError)) {
		t.close() // the cursor in memory may be ahead of the keys
	}
	return err
}

func (t *transfer) reaches(index uint64) bool {
	return t.receiver.Complete && t.receiver.Position.Index >= index
}

func (t *transfer) openIncoming() error {
	if t.receiver != nil {
		return nil
	}
	if err := t.monitor.begin(); err != nil {
		return local(err)
	}
	state, err := t.machine.OpenIncoming()
	if err != nil {
		return local(err)
	}
	r, err := newRangeReceiver(state, func() error { return t.monitor.update(t.receiver.cursor) })
	if err != nil {
		return local(errors.Join(err, state.Close()))
	}
	t.receiver = r
	return local(t.monitor.update(r.cursor))
}

// close keeps what has arrived for a later transfer.
func (t *transfer) close() {
	if t.receiver == nil {
		return
	}
	if err := t.receiver.state.Close(); err != nil {
		t.monitor.log.Warn("failed to close a partly received snapshot", "pkg", "cluster", "err", err)
	}
	t.receiver = nil
}

// receiveFromAny continues a pass with its source, with whose view nothing has to be compared. It
// returns as soon as a source has brought the transfer further.
func (t *transfer) receiveFromAny(ctx context.Context, sources []string, minIndex uint64) error {
	r := t.receiver
	if i := slices.Index(sources, r.Source); i >= 0 && r.Complete && r.logStart > r.Position.Index+1 {
		// Its log has outrun a whole pass, and may do so again: that of a witness is short.
		sources = slices.Concat(sources[i+1:], sources[:i+1])
	} else if i > 0 && !r.Complete {
		sources = slices.Concat(sources[i:i+1], sources[:i], sources[i+1:])
	}
	failures := []error{errors.New("no node has supplied a snapshot")}
	for _, source := range sources {
		steps := r.steps
		err := t.receiveFrom(ctx, source, minIndex)
		if r.steps != steps {
			t.moved = time.Now()
		}
		if err == nil || r.steps != steps || errors.As(err, new(localError)) || ctx.Err() != nil {
			return err
		}
		failures = append(failures, fmt.Errorf("%s: %w", source, err))
	}
	return errors.Join(failures...)
}

func (t *transfer) receiveFrom(ctx context.Context, source string, minIndex uint64) error {
	c, err := t.open(ctx, source)
	if err != nil {
		return err
	}
	defer c.Close()
	defer context.AfterFunc(ctx, func() { c.Close() })()
	conn := &line{Conn: c, pause: t.pause}
	in := bufio.NewReaderSize(conn, maxLineBytes)
	view, err := t.requestView(conn, in, minIndex)
	if err != nil {
		return err
	}
	records, err := unpack(readAhead{conn, in})
	if err != nil {
		return err
	}
	if r := t.receiver; view.View != r.View && r.HeldBytes > 0 {
		t.monitor.log.Info("resuming a snapshot transfer by comparing what has arrived with a newer state", "pkg", "cluster",
			"node", source, "index", view.Position.Index, "done_bytes", r.HeldBytes)
	}
	t.monitor.setIndex(view.Position.Index)
	return t.receiver.receive(source, view, bufio.NewReaderSize(records, frameBytes), conn)
}

func (t *transfer) requestView(out io.Writer, in *bufio.Reader, minIndex uint64) (view viewAnswer, err error) {
	req := viewRequest{MinIndex: minIndex, Measure: t.receiver.TotalBytes == 0}
	if !t.receiver.Complete { // or its view has become too old
		req.View = t.receiver.View
	}
	if err = json.NewEncoder(out).Encode(req); err == nil {
		err = readJSONLine(in, &view)
	}
	switch {
	// 0.2.0 hangs up. That is a reset if the request had arrived but was not read.
	case errors.Is(err, io.EOF), errors.Is(err, syscall.ECONNRESET), errors.Is(err, syscall.EPIPE):
		return view, errNotSent
	case err != nil:
		return view, err
	case view.Error != "" || view.View == "":
		return view, fmt.Errorf("the node refused: %s", view.Error)
	}
	return view, nil
}

// stalled returns for how long nothing has arrived.
func (t *transfer) stalled() time.Duration { return time.Since(t.moved) }

// awaitRetry pauses after a failed attempt, and reports whether ctx is still live.
func (t *transfer) awaitRetry(ctx context.Context, err error) bool {
	if ctx.Err() == nil && (t.stalled() >= stallWarnAfter || errors.As(err, new(localError))) {
		t.warn.Do(func() { t.monitor.log.Warn("failed to load a snapshot; will retry", "pkg", "cluster", "err", err) })
	}
	return task.Sleep(ctx, min(max(t.stalled()/4, minTransferRetry), maxTransferRetry))
}
