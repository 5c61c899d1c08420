package main

import (
	"math/rand/v2"
	"net/http"
	"slices"
	"sync"
	"testing"

	"github.com/quorumail/quorumail/cluster/clustertest"
)

// TestEveryWriteMethodSurvivesALeaderKill plays testdata/retry.script, which describes its format.
func TestEveryWriteMethodSurvivesALeaderKill(t *testing.T) {
	clustertest.OnlyLong(t, "kills the leader several times")
	t.Parallel()
	script := readRetryScript(t, "testdata/retry.script")
	s := newRetrySite(t)
	s.expectAllMethods(script)
	for _, step := range script {
		if s.play(step); t.Failed() {
			t.Fatalf("stopped at line %d of the script", step.line)
		}
	}
	if s.interrupted == 0 {
		t.Error("no call was in flight at a kill")
	}
	s.check()
}

// expectAllMethods compares the script with the write methods that the node describes.
func (s *retrySite) expectAllMethods(script []retryStep) {
	covered := map[string]bool{}
	for _, step := range script {
		if step.verb == "call" || step.verb == "exempt" {
			covered[step.args[0]] = true
		}
	}
	for name, m := range s.methods {
		if writes := m.Effect == "changes" || m.Effect == "repairs"; writes && !covered[name] {
			s.t.Errorf("the write method %s is missing from the script", name)
		}
		delete(covered, name)
	}
	if len(covered) > 0 {
		s.t.Errorf("the script has methods that the node lacks: %v", covered)
	}
}

// killDuringCalls sends the pending calls at once, half of them to the leader. It kills the leader
// after a random number of answers, so the other calls are at different stages.
func (s *retrySite) killDuringCalls() {
	s.each(func(c *retryCall) { s.awaitEffects(c, "before the call", false) })
	answered := make(chan struct{}, len(s.pending))
	var calls sync.WaitGroup
	for _, c := range s.pending {
		node := []int{s.lead, s.lead, (s.lead + 1) % 3, (s.lead + 2) % 3}[s.rng.IntN(4)]
		calls.Go(func() {
			c.first = s.request(node, c.method, c.request)
			answered <- struct{}{}
		})
	}
	for range 1 + s.rng.IntN(max(1, len(s.pending)/2)) {
		<-answered
	}
	s.kill(s.lead)
	calls.Wait()
	byStatus := map[int]int{}
	for _, c := range s.pending {
		byStatus[c.first.status]++
	}
	s.interrupted += byStatus[http.StatusGatewayTimeout]
	s.t.Logf("calls by their status at the kill: %v", byStatus)
}

// retry repeats a call as a client would that has lost the answer, even if there was one.
func (s *retrySite) retry(c *retryCall) {
	switch c.first.status {
	case http.StatusOK:
		s.awaitEffects(c, "after the acknowledged call", true)
	case http.StatusServiceUnavailable, http.StatusGatewayTimeout, http.StatusAccepted:
	default:
		s.t.Errorf("%s: the first call got %v", c.method, c.first)
		return
	}
	answer := c.first
	node := s.survivors()[rand.IntN(2)]
	for p := newPoller(s.t); !c.checkFirst || answer.status != http.StatusOK && !s.hasEffects(c, node); {
		if answer = s.request(node, c.method, c.request); !answer.isTemporary() || !p.pause() {
			s.expectRetryAnswer(c, answer)
			break
		}
	}
	s.awaitEffects(c, "after the retry", true)
}

func (s *retrySite) expectRetryAnswer(c *retryCall, got apiAnswer) {
	want := []int{c.repeatStatus}
	if c.first.status != http.StatusOK {
		want = append(want, http.StatusOK)
	}
	if !slices.Contains(want, got.status) {
		s.t.Errorf("%s: after %v, the retry got %v; want one of %v", c.method, c.first, got, want)
	}
}

// each runs f for all pending calls in parallel.
func (s *retrySite) each(f func(*retryCall)) {
	var all sync.WaitGroup
	for _, c := range s.pending {
		all.Go(func() { f(c) })
	}
	all.Wait()
}

// survivors returns the two nodes other than the leader of this round.
func (s *retrySite) survivors() []int { return []int{(s.lead + 1) % 3, (s.lead + 2) % 3} }

func (s *retrySite) hasEffects(c *retryCall, node int) bool {
	return !slices.ContainsFunc(c.effects, func(e retryEffect) bool {
		return e.count(s.read(node, e.method, e.request)) != e.after
	})
}

// awaitEffects waits until both survivors show the state before or after a call. Some methods only
// start their work.
func (s *retrySite) awaitEffects(c *retryCall, when string, done bool) {
	for _, e := range c.effects {
		want := e.before
		if done {
			want = e.after
		}
		for _, node := range s.survivors() {
			for p := newPoller(s.t).within(effectTimeout); ; {
				answer := s.read(node, e.method, e.request)
				if e.count(answer) == want {
					break
				}
				if !p.pause() {
					s.t.Errorf("%s (first %v): %s, %s on %s has %d matches of %s, want %d: %v",
						c.method, c.first, when, e.method, s.Nodes[node].Name, e.count(answer), e.pattern, want, answer)
					return
				}
			}
		}
	}
}
