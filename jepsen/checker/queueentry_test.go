package checker

import (
	"testing"
	"time"

	"github.com/quorumail/quorumail/jepsen/history"
)

func TestCopyThatASiteThoughtAboutIsTheEarlierOne(t *testing.T) {
	again := &history.Op{Invoke: 80 * time.Second, Return: 81 * time.Second, Outcome: history.OK}
	thoughtAbout := &history.Op{Invoke: 72 * time.Second, Return: 82 * time.Second, Outcome: history.OK}
	e := &queueEntry{copies: []*history.Op{again, thoughtAbout}}
	for killed, want := range map[time.Duration]int{75 * time.Second: 1, 60 * time.Second: 0} {
		if got := e.excused([]history.Fault{{Start: killed, End: killed + 3*time.Second}}); got != want {
			t.Errorf("with a kill at %v, %d copies are excused, want %d", killed, got, want)
		}
	}
}
