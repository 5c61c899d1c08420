package main

import (
	"testing"
	"time"
)

// givesUp is when a test stops waiting for something: after half of the time that the test binary still has. So whatever lives and works may take as
// long as this machine makes it, what hangs is named, and the tests after it still have their time. "go test -timeout" sets the whole.
func givesUp(t testing.TB) time.Time {
	left := time.Hour
	if t, ok := t.(interface{ Deadline() (time.Time, bool) }); ok {
		if end, limited := t.Deadline(); limited {
			left = time.Until(end)
		}
	}
	return time.Now().Add(left / 2)
}

// longWait is closed when a test gives up.
func longWait(t testing.TB) <-chan time.Time { return time.After(time.Until(givesUp(t))) }

// poller paces a loop that waits for another process. Its pauses grow with the time waited, so a
// long wait costs little CPU time.
type poller struct{ began, deadline time.Time }

func newPoller(t testing.TB) poller { return poller{time.Now(), givesUp(t)} }

// within gives up after d at the latest.
func (p poller) within(d time.Duration) poller {
	if end := p.began.Add(d); end.Before(p.deadline) {
		p.deadline = end
	}
	return p
}

// pause waits until the next attempt is due. It reports false when the test should give up.
func (p poller) pause() bool {
	time.Sleep(min(max(time.Since(p.began)/8, 20*time.Millisecond), 500*time.Millisecond)) // a long wait polls less often
	return time.Now().Before(p.deadline)
}

// await polls a condition: there is no event to wait for in other processes.
func await(t testing.TB, what string, good func() bool) {
	t.Helper()
	for p := newPoller(t); !good(); {
		if !p.pause() {
			t.Fatalf("timed out waiting for: %s", what)
		}
	}
}

// awaitPromptly is await without growing pauses, for a state that soon passes.
func awaitPromptly(t testing.TB, what string, good func() bool) {
	t.Helper()
	for deadline := givesUp(t); !good(); time.Sleep(20 * time.Millisecond) { // polls another process
		if time.Now().After(deadline) {
			t.Fatalf("timed out waiting for: %s", what)
		}
	}
}
