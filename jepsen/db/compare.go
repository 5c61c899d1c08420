package db

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/quorumail/quorumail/jepsen/history"
)

// compareEvery keeps the comparisons, which take seconds under load, from crowding out the faults.
const compareEvery = 20 * time.Second

// CompareStates has all nodes hash their states at one log index while the clients go on, and notes
// the outcome. A snapshot would erase a difference before the comparison at the end of a run. It does
// nothing soon after the last time. One goroutine calls it.
func (c *Cluster) CompareStates(ctx context.Context) error {
	if len(c.Nodes()) < 2 || c.cfg.Founder != "" { // an earlier version takes no part
		return nil
	}
	if time.Since(c.compared) < compareEvery || !hasCommand(ctx, c.cfg.Bin, "admin", "compare-replicas") {
		return nil
	}
	defer func() { c.compared = time.Now() }()
	differs := ""
	if err := c.Stores()[0].Insist(ctx, nil, "admin", "compare-replicas"); err != nil && strings.Contains(err.Error(), " differs") {
		differs = err.Error()
	} else if err != nil {
		return fmt.Errorf("compare the states: %w", err)
	}
	c.cfg.History.Note(history.Note{At: c.cfg.History.Now(), Kind: history.Compared, Text: differs})
	return nil
}
