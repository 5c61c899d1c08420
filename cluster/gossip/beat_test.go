package gossip

import (
	"testing"
	"time"
)

// A node that has just started may hear a peer's new run first, and its previous run afterwards.
func TestLateBeatOfADeadRunDoesNotSilenceTheLiveRun(t *testing.T) {
	const dead, live = 7, 9
	p, now := &peer{}, time.Now()
	p.newer(beat{Run: live, Seq: 1}, now)
	p.newer(beat{Run: dead, Seq: 500}, now)
	for seq := uint64(2); seq < 20; seq++ {
		now = now.Add(beatEvery)
		p.newer(beat{Run: live, Seq: seq}, now)
		if silence := now.Sub(p.member.Heard); silence > staleAfter {
			t.Fatalf("the node seems silent for %v, although it sends beats", silence)
		}
	}
	if p.newer(beat{Run: dead, Seq: 500}, now.Add(time.Hour)) || p.run != live {
		t.Error("a repeated beat of the dead run displaced the live run")
	}
}
