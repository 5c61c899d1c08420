package cluster

import (
	"testing"
	"testing/synctest"

	"github.com/hashicorp/raft"
)

func TestHeartbeatResponseWakesEveryWaiter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := &away{back: map[raft.ServerID]*comeback{}}
		answered := make(chan bool)
		for range 2 {
			go func() { answered <- a.awaitAnswer("n3") }()
		}
		synctest.Wait()
		a.answers("n3")
		for range 2 {
			if !<-answered {
				t.Error("a waiter ran into its timeout")
			}
		}
	})
}
