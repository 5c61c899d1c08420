package s3proxy

import (
	"math/rand/v2"
	"time"
)

// Moment is a point in a step.
type Moment string

// For an upload or a deletion, the store gets nothing, a part, or all of the request, and the node
// never gets a response. For a commit, the node gets none of the pack that it reads back, or is killed
// up to commitTime, or afterCommit, after the last byte.
const (
	Before Moment = "before"
	During Moment = "during"
	After  Moment = "after"
)

const (
	commitTime  = 8 * time.Millisecond
	afterCommit = 100 * time.Millisecond
)

// Trap kills a node in a step.
type Trap struct {
	Step   Step
	Moment Moment
	From   string // the node's IP address; "" matches any
	Kill   func()
}

// Arm sets a trap for the next request that matches. disarm reports whether a request has taken the
// trap; Kill is then called, if it has not been yet.
func (p *Proxy) Arm(t Trap) (disarm func() (sprung bool)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.trap = &t
	return func() bool {
		p.mu.Lock()
		defer p.mu.Unlock()
		sprung := p.trap == nil
		p.trap = nil
		return sprung
	}
}

func (x exchange) spring(t *Trap) {
	defer t.Kill() // before the connection closes
	switch commit := t.Step == Commit || t.Step == RepackCommit; {
	case t.Moment == Before:
	case commit && t.Moment == During:
		x.respond(x.forward(), whole)
		time.Sleep(rand.N(commitTime))
	case commit:
		x.respond(x.forward(), whole)
		time.Sleep(afterCommit)
	case t.Moment == During:
		x.forwardPart()
	default:
		x.forward()
	}
	hangUp()
}
