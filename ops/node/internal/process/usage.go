package process

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"strconv"
	"syscall"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/internal/doctext"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/bench"
)

// methodSpent asks a node for its resource usage.
const methodSpent = "node/spent"

// ServeUsage answers other nodes' requests for this process's resource usage.
func ServeUsage(c *cluster.Node) {
	c.Handle(methodSpent, func(context.Context, cluster.ServerID, []byte) ([]byte, error) {
		s, err := ownUsage()
		if err != nil {
			return nil, err
		}
		return json.Marshal(s)
	})
}

// RegisterUsage adds the admin methods that profile this process and sum the usage of the
// members that mainSite returns.
func RegisterUsage(s *admin.Server, c *cluster.Node, mainSite func() []cluster.Server) {
	admin.Handle(s, "profile", admin.TakeProfile)
	admin.Handle(s, "spent", func(ctx context.Context, _ admin.Empty) (bench.Spent, error) {
		return clusterUsage(ctx, c, mainSite())
	})
	s.Describe(
		admin.Method{Name: "profile", Summary: "Profile the node's process", Effect: admin.Reads, Who: admin.Local},
		admin.Method{Name: "spent", Summary: "Show the CPU time and disk writes of all nodes", Effect: admin.Reads, Who: admin.SiteAdmins},
	)
}

// ownUsage returns the CPU time and the disk writes of this process since it started. The time
// includes its workers.
func ownUsage() (bench.Spent, error) {
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		return bench.Spent{}, fmt.Errorf("read the CPU time: %w", err)
	}
	seconds := func(t syscall.Timeval) float64 { return float64(t.Sec) + float64(t.Usec)/1e6 }
	s := bench.Spent{CPUSeconds: seconds(u.Utime) + seconds(u.Stime) + doctext.CPUTime().Seconds()}
	raw, err := os.ReadFile("/proc/self/io")
	if err != nil {
		return s, nil // this system reports only the CPU time
	}
	for line := range bytes.Lines(raw) {
		if v, ok := bytes.CutPrefix(line, []byte("write_bytes: ")); ok {
			s.WrittenBytes, err = strconv.ParseInt(string(bytes.TrimSpace(v)), 10, 64)
		}
	}
	return s, err
}

func clusterUsage(ctx context.Context, c *cluster.Node, members []cluster.Server) (bench.Spent, error) {
	var sum bench.Spent
	for _, peer := range members {
		raw, err := c.Call(ctx, peer.ID, methodSpent, nil)
		if err != nil {
			return sum, fmt.Errorf("ask node %s: %w", peer.ID, err)
		}
		var s bench.Spent
		if err := json.Unmarshal(raw, &s); err != nil {
			return sum, fmt.Errorf("read the answer of node %s: %w", peer.ID, err)
		}
		sum.CPUSeconds, sum.WrittenBytes = sum.CPUSeconds+s.CPUSeconds, sum.WrittenBytes+s.WrittenBytes
	}
	return sum, nil
}
