package pop3d

import (
	"testing"
	"time"

	"github.com/quorumail/quorumail/internal/drain"
)

func TestDrainWaitsForTheQuitThatCommitsDeletions(t *testing.T) {
	n := newTestCluster(t).start("a")
	an := n.account()
	n.deliver(an, "Subject: x\r\n\r\n", "Q")
	s := n.serve(an)
	deleting := s.login()
	deleting.do("DELE 1", "+OK...")
	idle, done := s.dial(), make(chan struct{})
	go func() {
		defer close(done)
		s.Drain(t.Context(), drain.Limits{Idle: 10 * time.Millisecond, Grace: time.Hour, Stall: time.Hour, Total: time.Hour})
	}()
	idle.expect("-ERR [SYS/TEMP]...") // the other client has been silent for longer
	deleting.do("QUIT", "+OK 1 messages deleted")
	<-done
}
