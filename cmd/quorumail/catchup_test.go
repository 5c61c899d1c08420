package main

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"net/smtp"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// BenchmarkCatchUp kills a follower while 64 clients send as fast as they can, starts it again when it has missed 60,000 entries (or QUORUMAIL_MESSAGES),
// and tells how long it takes to be whole while they go on, and how much of their rate is left to them meanwhile.
func BenchmarkCatchUp(b *testing.B) {
	behind := uint64(60_000)
	if n, err := strconv.ParseUint(os.Getenv("QUORUMAIL_MESSAGES"), 10, 64); err == nil {
		behind = n
	}
	c := startCluster(b, 3, 16)
	away := (c.leader() + 1) % 3
	live := (away + 1) % 3
	var acked atomic.Int64
	ctx, stop := context.WithCancel(b.Context())
	var clients sync.WaitGroup
	defer func() { stop(); clients.Wait() }()
	for i := range 64 {
		node := c.Nodes[(away+1+i%2)%3]
		clients.Go(func() { sendUntil(ctx, node.SMTP, c.Accounts[i%len(c.Accounts)].Address, &acked) })
	}
	c.kill(away)
	from, sent, begun := c.standing(b, live).Commit, acked.Load(), time.Now()
	for c.standing(b, live).Commit < from+behind {
		time.Sleep(100 * time.Millisecond) // polls a condition
	}
	before := float64(acked.Load()-sent) / time.Since(begun).Seconds()
	sent, begun = acked.Load(), time.Now()
	c.restart(away) // returns when the node serves
	for {
		there := c.standing(b, live).Commit
		if s := c.standing(b, away); s.Ready && s.Missing == 0 && s.Applied >= there {
			break
		}
		time.Sleep(50 * time.Millisecond) // polls a condition
	}
	took := time.Since(begun).Seconds()
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(took, "whole-after-s")
	b.ReportMetric(before, "before-msg/s")
	b.ReportMetric(float64(acked.Load()-sent)/took, "meanwhile-msg/s")
}

// standing is what a node says of itself; the zero value when it does not answer yet.
func (c *devCluster) standing(b *testing.B, i int) (s struct {
	Ready           bool
	Commit, Applied uint64
	Missing         int `json:"missing_bodies"`
}) {
	b.Helper()
	out, _ := exec.Command(c.Bin, "status", "--json", "--config", filepath.Join(c.dir, c.Nodes[i].Name, "node.toml")).Output() // it prints the status also where it ends with a failure
	if len(out) > 0 {
		if err := json.Unmarshal(out, &s); err != nil {
			b.Fatalf("%v: %s", err, out)
		}
	}
	return s
}

// sendUntil sends one message after the other in one session, and begins another when that breaks.
func sendUntil(ctx context.Context, address, to string, acked *atomic.Int64) {
	for ctx.Err() == nil {
		c, err := smtp.Dial(address)
		for k := 0; err == nil && ctx.Err() == nil; k++ {
			if err = sendOne(c, to, catchUpMessage(k)); err == nil {
				acked.Add(1)
			}
		}
		if c != nil {
			_ = c.Close()
		}
	}
}

// catchUpMessage has 1 KiB. Every 50th is too large to travel in the log, so that who comes back has bodies to fetch as well.
func catchUpMessage(k int) string {
	var b strings.Builder
	fmt.Fprintf(&b, "Message-ID: <%d.%d@client.test>\r\nSubject: %d\r\n\r\n%01000d\r\n", time.Now().UnixNano(), k, k, k)
	for k%50 == 49 && b.Len() < 40<<10 {
		b.WriteString(rand.Text() + rand.Text() + "\r\n")
	}
	return b.String()
}

func sendOne(c *smtp.Client, to, msg string) error {
	if err := c.Mail("client@client.test"); err != nil {
		return err
	}
	if err := c.Rcpt(to); err != nil {
		return err
	}
	w, err := c.Data()
	if err != nil {
		return err
	}
	if _, err := w.Write([]byte(msg)); err != nil {
		return err
	}
	return w.Close()
}
