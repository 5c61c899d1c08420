package db

import (
	"bytes"
	"context"
	"io"
	"math"
	"os"
	"time"

	"github.com/quorumail/quorumail/jepsen/history"
)

// WatchReadiness notes each time that a node logs that it is not ready, until ctx ends. Polling /readyz
// would miss short periods, and the times in the log are those of clocks that faults change.
func (c *Cluster) WatchReadiness(ctx context.Context) {
	read := map[*Node]int64{}
	for _, n := range c.Nodes() {
		read[n] = int64(len(n.logLinesFrom(0)))
	}
	for tick := time.Tick(100 * time.Millisecond); ctx.Err() == nil; <-tick {
		for _, n := range c.Nodes() {
			lines := n.logLinesFrom(read[n])
			read[n] += int64(len(lines))
			for line := range bytes.Lines(lines) {
				if _, why, found := bytes.Cut(line, []byte(`"node is not ready"`)); found {
					c.cfg.History.Note(history.Note{At: c.cfg.History.Now(), Node: n.name, Kind: history.Unready, Text: string(bytes.TrimSpace(why))})
				}
			}
		}
	}
}

// logLinesFrom returns the complete lines from an offset on.
func (n *Node) logLinesFrom(offset int64) []byte {
	f, err := os.Open(n.logPath())
	if err != nil {
		return nil // the node has not started yet
	}
	defer f.Close()
	raw, _ := io.ReadAll(io.NewSectionReader(f, offset, math.MaxInt64-offset)) // the next call reads the rest
	return raw[:bytes.LastIndexByte(raw, '\n')+1]
}
