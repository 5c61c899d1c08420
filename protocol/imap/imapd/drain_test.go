package imapd

import (
	"testing"
	"time"

	"github.com/quorumail/quorumail/internal/drain"
)

func TestDrainClosesOnlyIdleSessions(t *testing.T) {
	ts := startServer(t, nil)
	authenticating, pipelining := ts.dial(), ts.login()
	authenticating.expect("* OK ...")
	authenticating.send("a AUTHENTICATE PLAIN")
	authenticating.expect("+...")
	pipelining.send("a NOOP\r\nb SELECT {5}")
	pipelining.expect("a OK ...")
	pipelining.expect("+ ...")
	idling := ts.login()
	idling.send("a IDLE")
	idling.expect("+ idling")
	done := make(chan struct{})
	go func() {
		defer close(done)
		ts.srv.Drain(t.Context(), drain.Limits{Idle: 10 * time.Millisecond, Grace: time.Hour, Stall: time.Hour, Total: time.Hour})
	}()
	idling.expect("* BYE [UNAVAILABLE] ...") // the other clients have been silent for longer
	authenticating.send("*")
	authenticating.expect("a BAD ...")
	pipelining.send("nosuc")
	pipelining.expect("b NO ...")
	pipelining.expect("* BYE [UNAVAILABLE] ...")
	<-done
}
