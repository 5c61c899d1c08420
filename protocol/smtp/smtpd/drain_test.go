package smtpd

import (
	"testing"
	"time"

	"github.com/quorumail/quorumail/internal/drain"
)

func TestDrainLetsATransactionFinish(t *testing.T) {
	r := start(t, MX, nil)
	busy, idle := r.dial(), r.dial()
	busy.startData("alice@example.test")
	idle.expect("220*")
	done := make(chan struct{})
	go func() {
		defer close(done)
		r.srv.Drain(t.Context(), drain.Limits{Idle: 10 * time.Millisecond, Grace: time.Hour, Stall: time.Hour, Total: time.Hour})
	}()
	idle.expect("421 4.3.2*") // the other client has been silent for longer
	busy.say("DATA", "354*")
	busy.send("a: b\r\n\r\n.\r\n")
	busy.expect("250*")
	busy.expect("421 4.3.2*")
	if <-done; r.srv.Cut() != 0 {
		t.Errorf("%d operations were interrupted", r.srv.Cut())
	}
}
