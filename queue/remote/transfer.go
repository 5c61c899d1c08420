package remote

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
)

// nobody ends a transaction without recipients. If DATA was sent along and taken all the same, the body is empty (RFC 2920 §3.1).
func (t *transaction) nobody() error {
	if t.data.code != 354 {
		return nil
	}
	if _, err := io.WriteString(t.s.bw, ".\r\n"); err != nil {
		return broken("DATA", err)
	}
	if err := t.s.bw.Flush(); err != nil {
		return broken("DATA", err)
	}
	if _, err := t.s.read(t.s.c.cfg.Timeouts.DataEnd); err != nil {
		return broken("DATA", err)
	}
	return nil
}

// send gives the message to those accepted.
func (t *transaction) send(ctx context.Context, accepted []int) error {
	if err := t.s.quiet(); err != nil {
		return broken("envelope", err)
	}
	if t.chunks() {
		return t.sendChunks(ctx, accepted)
	}
	if !t.s.ext.pipelining {
		r, err := t.s.command(t.s.c.cfg.Timeouts.DataStart, "DATA")
		if err != nil {
			return broken("DATA", err)
		}
		t.data = r
	}
	switch {
	case t.data.code == 421:
		return answered("DATA", t.data)
	case t.data.code != 354:
		t.d.giveVerdict(accepted, answered("DATA", t.data), t.s)
		return nil
	}
	if err := t.s.quiet(); err != nil {
		return broken("DATA", err)
	}
	return t.finish(ctx, accepted, t.dots(ctx, accepted))
}

// chunks tells whether the message goes by BDAT: where it is binary, for DATA cannot carry that (RFC 3030 §3). Anything else goes by DATA.
func (t *transaction) chunks() bool { return t.body.facts.binary(t.s.ext) }

// slowest is the pace that a whole message must keep, in bytes per second: a server that takes a few bytes now and then could hold it for days.
const slowest = 1 << 10

// writeBody sends the message without its end.
func (t *transaction) writeBody(ctx context.Context, w io.Writer) error {
	t.s.bound(t.s.c.cfg.Timeouts.Data + time.Duration(t.body.facts.size/slowest)*time.Second)
	defer t.s.bound(0)
	return t.body.write(ctx, w)
}

// dots sends the body after 354. An error means that its end was not sent.
func (t *transaction) dots(ctx context.Context, accepted []int) error {
	w := &dotWriter{w: t.s.bw}
	if err := t.writeBody(ctx, w); err != nil {
		return err
	}
	if err := t.lastWord(ctx, accepted); err != nil {
		return err
	}
	if err := w.close(); err != nil {
		return err
	}
	return t.s.bw.Flush()
}

// sendChunks sends the body as one chunk, and its end as an empty one (RFC 3030 §2): where a chunk breaks off, the message has no end.
func (t *transaction) sendChunks(ctx context.Context, accepted []int) error {
	if err := t.chunk(ctx); err != nil {
		return t.unsent(accepted, err)
	}
	r, err := t.s.read(t.s.c.cfg.Timeouts.DataEnd)
	switch {
	case err != nil:
		return broken("BDAT", err)
	case r.code == 421, r.code/100 == 3:
		return answered("BDAT", r)
	case r.code/100 != 2:
		t.end = r
		t.d.giveVerdict(accepted, answered("the message", r), t.s)
		return nil
	}
	if err := t.s.quiet(); err != nil {
		return broken("BDAT", err)
	}
	return t.finish(ctx, accepted, t.lastChunk(ctx, accepted))
}

// lastChunk ends a message. An error means that its end was not sent.
func (t *transaction) lastChunk(ctx context.Context, accepted []int) error {
	if err := t.lastWord(ctx, accepted); err != nil {
		return err
	}
	if err := t.s.queue("BDAT 0 LAST", false); err != nil {
		return err
	}
	return t.s.bw.Flush()
}

// chunk sends the body as one BDAT: its size is known. An error means that it was not sent whole.
func (t *transaction) chunk(ctx context.Context) error {
	if err := t.s.queue("BDAT "+decimal(t.body.facts.size), false); err != nil {
		return err
	}
	w := &chunkWriter{w: t.s.bw, left: t.body.facts.size}
	if err := t.writeBody(ctx, w); err != nil {
		return err
	}
	if err := w.close(t.body.facts.open); err != nil {
		return err
	}
	return t.s.bw.Flush()
}

// withheldError is why the end of a message was not sent: whoever hands it over does not want it any more.
type withheldError struct{ error }

func (e withheldError) Unwrap() error { return e.error }

// lastWord finds out whether the end of the message may be sent. From then on the connection lives as long as somebody waits for the answer.
func (t *transaction) lastWord(ctx context.Context, accepted []int) error {
	if t.d.msg.LastWord == nil {
		return nil
	}
	answer, err := t.d.msg.LastWord(ctx, accepted)
	if err != nil {
		return withheldError{err}
	}
	t.s.follow(answer)
	return nil
}

// finish reads what the server says to the message. sending is what went wrong while it was sent: then its last bytes did not all leave, the
// server cannot have the whole, and the connection ends.
func (t *transaction) finish(ctx context.Context, accepted []int, sending error) error {
	if sending != nil {
		return t.unsent(accepted, sending)
	}
	r, err := t.s.read(t.s.c.cfg.Timeouts.DataEnd)
	t.s.follow(ctx)
	if err == nil {
		t.end = r
	}
	switch {
	case err != nil, r.code/100 == 3:
		return t.unknown(accepted, err)
	case r.code == 421:
		return answered("the message", r)
	case r.code/100 != 2:
		t.d.giveVerdict(accepted, answered("the message", r), t.s)
	default:
		t.delivered(accepted, r)
	}
	t.s.needRset = false
	return nil
}

func (t *transaction) delivered(accepted []int, r reply) {
	t.d.giveVerdict(accepted, &failure{status: Delivered, code: r.code, enhanced: r.enhanced, text: r.text}, t.s)
	for _, i := range accepted {
		t.d.results[i].DSNRelayed = t.s.ext.dsn
	}
}

// unknown: the message may have been taken. Nobody else may get it now, or it would be there twice; and it cannot be called delivered.
func (t *transaction) unknown(accepted []int, err error) error {
	why := broken(i18n.Stored("delivery.unconfirmed", "the whole message was sent, but the server did not confirm that it accepted it"), errors.Join(err, unanswered(t.end)))
	t.d.giveVerdict(accepted, why, t.s)
	for _, i := range accepted {
		t.d.results[i].Unknown = true
	}
	return why
}

func unanswered(r reply) error {
	if r.code == 0 {
		return nil
	}
	return errReply
}

// unsent: a server that has had enough may have said so before it closed the connection.
func (t *transaction) unsent(accepted []int, sending error) error {
	var local *localError
	var withheld withheldError
	switch {
	case errors.As(sending, &withheld): // no other host gets it either
		t.d.giveVerdict(accepted, deferred(0, "4.3.2", i18n.Stored("delivery.aborted", "delivery was aborted before the end of DATA: %s", withheld.Error())), t.s)
		return broken("message", sending)
	case errors.Is(sending, errBareLine):
		t.d.giveVerdict(accepted, refused(554, "5.6.0", sending.Error()), t.s)
		return broken("message", sending)
	case errors.As(sending, &local), errors.Is(sending, errSize):
		t.d.giveVerdict(accepted, deferred(0, "4.3.0", "read message: "+sending.Error()), t.s)
		return broken("message", sending)
	}
	if r, err := t.s.read(t.s.c.cfg.Timeouts.Quit); err == nil && r.code >= 400 {
		t.end = r
		if r.code != 421 {
			t.d.giveVerdict(accepted, answered("the message", r), t.s)
		}
		return deferred(0, "4.4.2", i18n.Stored("delivery.ended-early", "the server replied before the end of DATA: %s", r.text))
	}
	return broken("message", sending)
}
