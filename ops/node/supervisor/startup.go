package supervisor

import "time"

// Startup says how far a node is from serving clients.
type Startup int

// The steps of a start.
const (
	Starting         Startup = iota // it will serve without help, for example after catching up
	WaitingForOthers                // it cannot serve until other nodes are running
	Started                         // its client ports are open, or it is drained
)

const (
	// othersTimeout outlasts an election. After it, "systemctl start" must return, because the
	// administrator or a script may be waiting for that to start the next node.
	othersTimeout = 10 * time.Second
	// startTimeout keeps a very long catch-up from blocking a boot or a package upgrade.
	startTimeout = 5 * time.Minute
	// startupEvery is how often the start is checked.
	startupEvery = 20 * time.Millisecond
)

// startClock decides when to send READY=1.
type startClock struct {
	began        time.Time
	waitingSince time.Time // zero unless the last step was WaitingForOthers
}

func (c *startClock) done(s Startup, now time.Time) bool {
	if c.began.IsZero() {
		c.began = now
	}
	if s != WaitingForOthers {
		c.waitingSince = time.Time{}
	} else if c.waitingSince.IsZero() {
		c.waitingSince = now
	}
	return s == Started || s == WaitingForOthers && now.Sub(c.waitingSince) >= othersTimeout || now.Sub(c.began) >= startTimeout
}
