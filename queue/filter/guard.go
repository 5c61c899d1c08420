package filter

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
)

// Absence is what becomes of a message when a check cannot judge it, because its checker is away.
type Absence string

// The absences, as settings name them.
const (
	// PutOff has a stranger's server try again later; what was taken already waits in the queue and is judged then.
	PutOff Absence = "put-off"
	// LetThrough delivers it, with a field that tells which check was not made.
	LetThrough Absence = "let-through"
	// Keep takes it, and holds it until somebody decides.
	Keep Absence = "hold"
)

// Guard is a Checker that relies on another program: it gives it a time limit, fail-over between its addresses, and an answer for when it is away.
type Guard struct {
	// Name stands in traces, metrics and warnings: "clamd".
	Name string
	// Endpoints are where it runs, at least one. Those that answered last time are asked first, in their order.
	Endpoints []Endpoint
	// Limit is how long one message may take at one endpoint. Required.
	Limit time.Duration
	// Absence says what becomes of what is not judged.
	Absence Absence
}

// Program is a client of a program that checks mail. An error of Check means that the program is away.
type Program interface {
	Checker
	// Probe finds out, without a message, whether the program answers and is the one that it is taken for.
	Probe(ctx context.Context) error
}

// Endpoint is a program at one address.
type Endpoint struct {
	Address string
	Program Program
	Health  *Health
}

// UncheckedField is the field that tells which check was not made.
const UncheckedField = "X-Unchecked-By"

// NeedsContent implements Checker.
func (g *Guard) NeedsContent(d Direction) bool { return g.Endpoints[0].Program.NeedsContent(d) }

// Check implements Checker.
func (g *Guard) Check(ctx context.Context, m *Message) (Verdict, error) {
	var last error
	for _, e := range g.healthyFirst() {
		if last = e.Health.resting(); last != nil {
			continue
		}
		v, away, err := g.checkAt(ctx, e, m)
		if !away {
			return v, err
		}
		last = err
	}
	return g.without(m, last)
}

func (g *Guard) healthyFirst() []Endpoint {
	var healthy, troubled []Endpoint
	for _, e := range g.Endpoints {
		if _, err := e.Health.Trouble(); err != nil {
			troubled = append(troubled, e)
		} else {
			healthy = append(healthy, e)
		}
	}
	return append(healthy, troubled...)
}

// checkAt asks one endpoint. away: the error is the program's fault. No other may let a message through unchecked.
func (g *Guard) checkAt(ctx context.Context, e Endpoint, m *Message) (v Verdict, away bool, err error) {
	limited, cancel := context.WithTimeout(ctx, g.Limit)
	defer cancel()
	begun, reads := time.Now(), &readErrors{}
	v, err = e.Program.Check(limited, reads.watch(m))
	switch unread := reads.first.Load(); {
	case unread != nil:
		return Verdict{}, false, fmt.Errorf("read the message for %s: %w", g.Name, *unread)
	case err == nil:
		e.Health.answered(v.Action, time.Since(begun))
		return v, false, nil
	case ctx.Err() != nil || errors.Is(err, ErrNoContent): // it may have been about to answer, or was set while the message came in
		return Verdict{}, false, fmt.Errorf("%s: %w", g.Name, err)
	case limited.Err() != nil:
		err = silentFor(g.Limit)
	}
	e.Health.failed(err)
	return Verdict{}, true, err
}

// Probe tries the endpoint now, for at most limit, and notes what came of it.
func (e Endpoint) Probe(ctx context.Context, limit time.Duration) error {
	limited, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	err := Probe(limited, e.Program)
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if err != nil && limited.Err() != nil {
		err = silentFor(limit)
	}
	e.Health.note(err)
	return err
}

// Probe tries a program, whose client may panic at what answers in its place.
func Probe(ctx context.Context, p Program) (err error) {
	defer survive("", &err)
	return p.Probe(ctx)
}

func silentFor(limit time.Duration) error {
	return i18n.Errorf(nil, "scan.timeout", "no response within %v: %w", limit, os.ErrDeadlineExceeded)
}

// without is the answer when the checker is away.
func (g *Guard) without(m *Message, err error) (Verdict, error) {
	v := Verdict{Headers: []string{UncheckedField + ": " + g.Name + "\r\n"}, Notes: []string{i18n.Stored("scan.no-response", "%s did not respond", g.Name)}}
	switch {
	case g.Absence == LetThrough || g.Absence == Keep && m.Released:
		v.Action = Tag
	case g.Absence == Keep:
		v.Action, v.Unchecked = Hold, true
	case m.Late || m.Direction == Out: // a user's program would show an error for what only takes a while
		return Verdict{}, i18n.Errorf(nil, "scan.unavailable", "%s is unavailable: %w", g.Name, err)
	default:
		v.Action, v.Unchecked, v.Reply = Tempfail, true, "Mail filtering is temporarily unavailable, please try again later"
	}
	return v, nil
}
