package sasl

import (
	"fmt"
	"testing"
	"time"
)

// A guesser shares the owner's address, and the owner logs in after every second guess.
func TestOwnersLoginsGiveAGuesserFewNewTries(t *testing.T) {
	for name, ownerAt := range map[string]int{"same node": 0, "other node": 1} {
		t.Run(name, func(t *testing.T) {
			clk := newClock()
			nodes := []*Throttle{newThrottle(t, clk, 0), newThrottle(t, clk, 0)}
			checked := 0
			for i := range 100 {
				if a, _ := nodes[0].Try(home, "an", fmt.Sprint("guess", i)); a != nil {
					a.Failed()
					checked++
				}
				share(t, nodes[0], nodes[1])
				if i%2 == 0 {
					continue
				}
				if a, _ := nodes[ownerAt].Try(home, "an", "right"); a != nil {
					a.Succeeded()
				}
				share(t, nodes[1], nodes[0])
			}
			if checked > 2*3 {
				t.Errorf("%d guesses were checked, with 3 free failures", checked)
			}
		})
	}
}

// The right password passes a delay, which answers a guess. Logins must not renew that either.
func TestOwnersLoginsDoNotRenewGuessesDuringADelay(t *testing.T) {
	th := newThrottle(t, newClock(), 0)
	logIn(t, th, "an", "right")
	for i := range 20 {
		if a, _ := th.Try(home, "an", fmt.Sprint("guess", i)); a != nil {
			a.Failed()
		}
		if a, _ := th.Try(home, "an", "right"); a != nil {
			a.Succeeded()
		}
	}
	if wait(th, home, "an") == 0 {
		t.Error("after 20 guesses, the right one is still answered without a delay")
	}
}

func TestOwnerWhoMistypesIsNeverDelayed(t *testing.T) {
	clk := newClock()
	th := newThrottle(t, clk, 0)
	for range 500 {
		fail(t, th, home, "an", 1)
		logIn(t, th, "an", "") // by SCRAM, so the password is not recognised
		clk.pass(20 * time.Minute)
	}
}

func TestOldDeviceDoesNotUseUpForgiveness(t *testing.T) {
	th := newThrottle(t, newClock(), 0)
	for i := range 500 {
		a, wait := th.Try(home, "an", "old")
		if wait != 0 {
			t.Fatalf("try %d is delayed by %v", i, wait)
		}
		a.Failed()
		logIn(t, th, "an", "")
	}
}

// The other node learns only the weight of the failures, and must still tell repeats from guesses.
func TestOldDeviceDoesNotDelayTheOwnerAtAnotherNode(t *testing.T) {
	clk := newClock()
	first, second := newThrottle(t, clk, 0), newThrottle(t, clk, 0)
	for i := range 200 {
		a, wait := first.Try(home, "an", "old")
		if wait != 0 {
			t.Fatalf("try %d is delayed by %v", i, wait)
		}
		a.Failed()
		share(t, first, second)
		logIn(t, second, "an", "")
		share(t, second, first)
	}
}
