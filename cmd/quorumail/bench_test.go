package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/ops/bench"
)

// The benchmarks of a whole cluster on this machine. Each measures once, whatever -benchtime says: the figures are those of its metrics.

// BenchmarkDelivery sends at all three nodes and waits until each message is visible at another.
func BenchmarkDelivery(b *testing.B) {
	c := startCluster(b, 3, 16)
	for _, kib := range []int{1, 4, 20, 200} {
		for _, clients := range []int{1, 16, 64, 256} {
			b.Run(fmt.Sprintf("KiB=%d/clients=%d", kib, clients), func(b *testing.B) {
				o := bench.Options{Clients: clients, SizeBytes: kib << 10, Seed: uint64(kib*1000 + clients), Messages: messages(kib, clients), Spent: c.spent}
				for _, n := range c.Nodes {
					o.SMTP, o.IMAP = append(o.SMTP, n.SMTP), append(o.IMAP, n.IMAP)
				}
				for _, a := range c.Accounts {
					o.Accounts = append(o.Accounts, bench.Account{Address: a.Address, Password: a.Password})
				}
				r, err := bench.Run(b.Context(), o)
				if err != nil {
					b.Fatal(err)
				}
				b.ReportMetric(0, "ns/op")
				b.ReportMetric(r.PerSecond, "delivered/s")
				b.ReportMetric(r.AckP50Ms, "ack-p50-ms")
				b.ReportMetric(r.AckP99Ms, "ack-p99-ms")
				b.ReportMetric(r.VisibleP99Ms, "visible-p99-ms")
				b.ReportMetric(r.CPUMsPerMessage, "cpu-ms/msg")
				b.ReportMetric(float64(r.WrittenPer), "written-B/msg")
				b.ReportMetric(float64(r.CompressedBytes), "compressed-B/msg")
			})
		}
	}
}

// messages keeps each measurement to some seconds. QUORUMAIL_MESSAGES is another number.
func messages(kib, clients int) int {
	if n, err := strconv.Atoi(os.Getenv("QUORUMAIL_MESSAGES")); err == nil {
		return max(n, clients)
	}
	n := 6000
	switch {
	case clients == 1:
		n = 300
	case kib >= 200:
		n = 600
	}
	return max(n, 2*clients)
}

// spent adds up what the nodes' processes have used.
func (c *devCluster) spent(context.Context) (s bench.Spent, err error) {
	out, err := exec.Command(c.Bin, "admin", "spent", "--json", "--config", c.Config).Output()
	if err != nil {
		return s, fmt.Errorf("ask what the nodes used: %w", err)
	}
	return s, json.Unmarshal(out, &s)
}

func (c *devCluster) untilCaughtUp(b *testing.B, i int) {
	b.Helper()
	for deadline := time.Now().Add(30 * time.Second); ; time.Sleep(20 * time.Millisecond) { // polls a condition
		out, _ := exec.Command(c.Bin, "status", "--json", "--config", filepath.Join(c.dir, c.Nodes[i].Name, "node.toml")).Output() // it prints the status also where it ends with a failure
		var st struct {
			Ready           bool
			Commit, Applied uint64
		}
		if json.Unmarshal(out, &st) == nil && st.Ready && st.Commit == st.Applied {
			return
		}
		if time.Now().After(deadline) {
			b.Fatalf("%s does not catch up: %s", c.Nodes[i].Name, out)
		}
	}
}

func rssMiB(b *testing.B, pid int) float64 { return statusMiB(b, pid, "VmRSS") }

// statusMiB reads a size from /proc/PID/status.
func statusMiB(b *testing.B, pid int, field string) float64 {
	b.Helper()
	raw, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		b.Fatal(err)
	}
	for line := range strings.Lines(string(raw)) {
		if v, ok := strings.CutPrefix(line, field+":"); ok {
			kib, err := strconv.ParseFloat(strings.Fields(v)[0], 64)
			if err != nil {
				b.Fatal(err)
			}
			return kib / 1024
		}
	}
	b.Fatal("no ", field)
	return 0
}
