package main

import (
	"context"
	"io/fs"
	"path/filepath"
	"sync"
	"syscall"
	"testing"

	"github.com/quorumail/quorumail/jepsen/seaweed"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/dev"
)

func needSeaweed(t testing.TB) {
	t.Helper()
	if _, err := seaweed.Find(); err != nil {
		t.Skip(err)
	}
}

// startSeaweed starts a store in the background, because that takes long. ready waits for it.
func startSeaweed(t testing.TB, dir string) (ready func() *seaweed.Store) {
	ctx, cancel := context.WithDeadline(t.Context(), givesUp(t))
	started := sync.OnceValues(func() (*seaweed.Store, error) {
		defer cancel()
		return seaweed.Start(ctx, dir)
	})
	go func() { _, _ = started() }()
	t.Cleanup(func() {
		if s, err := started(); err == nil {
			s.Close()
		}
	})
	return func() *seaweed.Store {
		s, err := started()
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
}

// setTier runs "quorumail tier set" on the first node.
func (c *devCluster) setTier(s *seaweed.Store, location, secret string) (output string, exit int) {
	r := runCLI(c.t.Context(), c.Bin, c.configOf(0), secret+"\n",
		"tier", "set", location, "--endpoint", s.Endpoint, "--access-key", seaweed.AccessKey, "--age", "1s")
	return r.output, r.exit
}

// untilTier waits until the tier's status at a node is good, and returns it.
func (c *devCluster) untilTier(node int, what string, good func(admin.Tier) bool) (status admin.Tier) {
	c.t.Helper()
	defer func() {
		if c.t.Failed() {
			c.t.Logf("the last status of the tier: %+v", status)
		}
	}()
	c.until(what, func() bool {
		status = admin.Tier{}
		return c.admin(node, "tier.status", admin.Empty{}, &status) == nil && good(status)
	})
	return status
}

func (c *devCluster) untilTiered(node, messages int) admin.Tier {
	c.t.Helper()
	return c.untilTier(node, "the mail is in the object store", func(t admin.Tier) bool { return t.Messages >= int64(messages) })
}

func (c *devCluster) untilIndexed(node, messages int) {
	c.t.Helper()
	c.until("the mail is indexed", func() bool {
		n := c.Nodes[node]
		return figure(c.t, n, "quorumail_search_indexed_total") >= float64(messages) && figure(c.t, n, "quorumail_search_waiting") == 0
	})
}

// packDownloads counts a node's GET requests for packs.
func (c *devCluster) packDownloads(node int) (sum float64) {
	for _, result := range []string{"ok", "failed"} {
		sum += figure(c.t, c.Nodes[node], `quorumail_tier_requests_total{direction="download",result="`+result+`"}`)
	}
	return sum
}

func (c *devCluster) dataDir(node int) string {
	return filepath.Join(c.dir, c.Nodes[node].Name, "data")
}

func canLogIn(address string, a dev.Account) bool {
	c, err := tryLogin(address, a)
	return err == nil && c.Close() == nil
}

// allocatedBytes is the disk space of the files below a directory. Files may vanish meanwhile.
func allocatedBytes(dir string) (sum int64) {
	_ = filepath.Walk(dir, func(_ string, info fs.FileInfo, err error) error {
		if err == nil {
			sum += info.Sys().(*syscall.Stat_t).Blocks * 512
		}
		return nil
	})
	return sum
}
