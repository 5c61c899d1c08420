package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorumail/quorumail/jepsen/seaweed"
	"github.com/quorumail/quorumail/ops/backup/objects"
	"github.com/quorumail/quorumail/ops/bench"
)

// tierContest is two nodes with the same mail in one folder. One has moved the oldest 90 % to SeaweedFS.
type tierContest struct {
	local, tiered *devCluster
	store         *seaweed.Store
	storeDir      string
	old, all      int // messages
}

// BenchmarkTier measures the targets of the object-store tier with the realistic mix. Each "ratio"
// compares two things in this run. QUORUMAIL_MESSAGES changes the number of messages from 10,000 (1.5 GB).
func BenchmarkTier(b *testing.B) {
	if os.Getenv("QUORUMAIL_SOAK") == "" {
		b.Skip("takes ten minutes: set QUORUMAIL_SOAK=1")
	}
	needSeaweed(b)
	all, err := strconv.Atoi(cmp.Or(os.Getenv("QUORUMAIL_MESSAGES"), "10000"))
	if err != nil || all < 100 {
		b.Fatal("QUORUMAIL_MESSAGES must be a number of at least 100")
	}
	s := &tierContest{local: startCluster(b, 1, 2), tiered: startCluster(b, 1, 2), storeDir: b.TempDir(), old: all * 9 / 10, all: all}
	s.store = startSeaweed(b, s.storeDir)()
	s.load(b)
	for _, target := range []struct {
		name    string
		measure func(*testing.B) map[string]float64
	}{{"disk", s.disk}, {"first-byte", s.firstByte}, {"folder", s.folder}, {"delivery", s.delivery}} {
		b.Run(target.name, func(b *testing.B) {
			s.local.t, s.tiered.t = b, b
			reportFigures(b, target.measure(b))
			b.ReportMetric(0, "ns/op")
		})
	}
	s.local.t, s.tiered.t = b, b
}

// lastAccount counts from the end, because the first accounts have sample mail.
func (c *devCluster) lastAccount(n int) bench.Account {
	all := c.benchAccounts()
	return all[len(all)-1-n]
}

// sendMix delivers count messages of the mix, from number first on, to an account.
func sendMix(b *testing.B, c *devCluster, account bench.Account, first, count int) bench.Result {
	o := bench.Options{Accounts: []bench.Account{account}, Clients: 8}
	o.SMTP, o.IMAP = c.mailPorts()
	o.Mail = bench.Prepare(count, func(n int) bench.Mail { return bench.Mix(1, first+n, o.Accounts[0].Address) })
	result, err := bench.Run(b.Context(), o)
	if err != nil {
		b.Fatal(err)
	}
	return result
}

func (s *tierContest) load(b *testing.B) {
	fill := func(from, to int) {
		const batch = 1000 // bounds the memory
		for _, c := range []*devCluster{s.local, s.tiered} {
			for first := from; first < to; first += batch {
				sendMix(b, c, c.lastAccount(0), first, min(batch, to-first))
			}
			c.untilIndexed(0, to)
		}
	}
	fill(0, s.old)
	s.tiered.command(0, "set", "tier.high_water", "100")
	if out, exit := s.tiered.setTier(s.store, tierLocation, s.store.SecretKey); exit != 0 {
		b.Fatal(out)
	}
	s.tiered.untilTiered(0, s.old)
	s.tiered.command(0, "set", "tier.age", "90d")
	fill(s.old, s.all)
}

// disk compares the whole data directories. Target: a ratio of at most 0.2.
func (s *tierContest) disk(*testing.B) map[string]float64 {
	// A node reclaims the space of tiered bodies once a minute.
	for before := int64(-1); ; time.Sleep(70 * time.Second) {
		now := allocatedBytes(s.tiered.dataDir(0))
		if before >= 0 && now > before-before/100 {
			break
		}
		before = now
	}
	size := func(c *devCluster, dir string) float64 {
		return float64(allocatedBytes(filepath.Join(c.dataDir(0), dir)))
	}
	local, tiered := size(s.local, ""), size(s.tiered, "")
	return map[string]float64{"local-MB": local / 1e6, "tiered-MB": tiered / 1e6, "ratio": tiered / local, "bodies-ratio": size(s.tiered, "blobs") / size(s.local, "blobs")}
}

// coldInbox restarts a node, which empties its caches, and selects the folder.
func coldInbox(b *testing.B, c *devCluster) *wireClient {
	c.kill(0)
	c.restart(0)
	await(b, "a login", func() bool { return canLogIn(c.Nodes[0].IMAP, c.Accounts[0]) })
	session, err := dialWire(c.Nodes[0].IMAP)
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { _ = session.Close() })
	timeCommand(b, session, fmt.Sprintf("LOGIN %q %q", c.lastAccount(0).Address, c.lastAccount(0).Password))
	timeCommand(b, session, "EXAMINE INBOX")
	return session
}

func timeCommand(b *testing.B, session *wireClient, command string) (took time.Duration, bytes int64) {
	began := time.Now()
	bytes, err := session.do(command)
	if err != nil {
		b.Fatal(err)
	}
	return time.Since(began), bytes
}

// evictBodies drops both nodes' bodies and the object store's files from the page cache.
func (s *tierContest) evictBodies(b *testing.B) {
	for _, dir := range []string{filepath.Join(s.local.dataDir(0), "blobs"), filepath.Join(s.tiered.dataDir(0), "blobs"), s.storeDir} {
		if err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
			if err == nil && entry.Type().IsRegular() {
				err = evictFile(path)
			}
			if errors.Is(err, fs.ErrNotExist) {
				return nil
			}
			return err
		}); err != nil {
			b.Fatal(err)
		}
	}
}

func evictFile(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	return errors.Join(f.Sync(), unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED)) // only clean pages are dropped
}

// firstByte reads messages that lie far apart. Targets: one GET each, and a ratio of at most 3.
func (s *tierContest) firstByte(b *testing.B) map[string]float64 {
	const stride = 45 // several MB, so that no read looks sequential
	sessions := []*wireClient{coldInbox(b, s.local), coldInbox(b, s.tiered)}
	var ms [2][]float64
	var gets, bareMs []float64
	bareGet := s.bareGetter(b)
	for number := 1; number <= s.old; number += stride {
		s.evictBodies(b)
		before := s.tiered.packDownloads(0)
		for side, session := range sessions {
			took, _ := timeCommand(b, session, fmt.Sprintf("FETCH %d BODY.PEEK[]<0.1>", number))
			ms[side] = append(ms[side], took.Seconds()*1000)
		}
		gets = append(gets, s.tiered.packDownloads(0)-before)
		bareMs = append(bareMs, bareGet().Seconds()*1000)
	}
	at := func(values []float64, percent int) float64 {
		return slices.Sorted(slices.Values(values))[len(values)*percent/100]
	}
	return map[string]float64{"local-p50-ms": at(ms[0], 50), "tiered-p50-ms": at(ms[1], 50), "local-p90-ms": at(ms[0], 90), "tiered-p90-ms": at(ms[1], 90),
		"ratio": at(ms[1], 50) / at(ms[0], 50), "GETs-p50": at(gets, 50), "GETs-p90": at(gets, 90), "bare-GET-p50-ms": at(bareMs, 50)}
}

// bareGetter returns a function that times a ranged GET of a typical message's size without Quorumail.
// No read of a tiered message can be faster.
func (s *tierContest) bareGetter(b *testing.B) func() time.Duration {
	const length = 8 << 10
	bucket, err := objects.OpenBucket(s.store.Endpoint+"/"+strings.TrimPrefix(tierLocation, "s3://"), seaweed.AccessKey, s.store.SecretKey)
	if err != nil {
		b.Fatal(err)
	}
	sizes, err := bucket.List(b.Context(), "packs/")
	maps.DeleteFunc(sizes, func(_ string, size int64) bool { return size <= length })
	if err != nil || len(sizes) == 0 {
		b.Fatalf("no packs: %v", err)
	}
	names := slices.Collect(maps.Keys(sizes))
	return func() time.Duration {
		name, began := names[rand.IntN(len(names))], time.Now()
		in, err := bucket.GetRange(b.Context(), name, rand.Int64N(sizes[name]-length), length)
		if err == nil {
			_, err = io.Copy(io.Discard, in)
			err = errors.Join(err, in.Close())
		}
		if err != nil {
			b.Fatal(err)
		}
		return time.Since(began)
	}
}

// folder downloads all old mail with one command. Target: a ratio of at least 0.5.
func (s *tierContest) folder(b *testing.B) map[string]float64 {
	rate := func(c *devCluster) float64 {
		session := coldInbox(b, c)
		s.evictBodies(b)
		took, bytes := timeCommand(b, session, fmt.Sprintf("FETCH 1:%d BODY.PEEK[]", s.old))
		return float64(bytes) / 1e6 / took.Seconds()
	}
	local, tiered := rate(s.local), rate(s.tiered)
	return map[string]float64{"local-MB/s": local, "tiered-MB/s": tiered, "ratio": tiered / local, "GETs": s.tiered.packDownloads(0)}
}

// delivery compares the node without a tier to the one whose mail is due, but cannot move. Target:
// ratios of about 1.
func (s *tierContest) delivery(b *testing.B) map[string]float64 {
	s.tiered.command(0, "set", "tier.age", "1s")
	s.tiered.untilTiered(0, s.all)
	figures, next, count := map[string]float64{}, s.all, s.all/10
	compare := func(state string) {
		const turns = 3
		for range turns {
			results := [2]bench.Result{}
			for side, c := range []*devCluster{s.local, s.tiered} {
				results[side] = sendMix(b, c, c.lastAccount(1), next, count)
				c.untilIndexed(0, 0) // or that work would slow the other side down
			}
			next += count
			figures[state+"-rate-ratio"] += results[1].PerSecond / results[0].PerSecond / turns
			figures[state+"-p50-ratio"] += results[1].AckP50Ms / results[0].AckP50Ms / turns
			figures[state+"-p99-ratio"] += results[1].AckP99Ms / results[0].AckP99Ms / turns
		}
	}
	if err := s.store.Signal(syscall.SIGSTOP); err != nil {
		b.Fatal(err)
	}
	compare("hangs")
	s.store.Stop()
	compare("down")
	return figures
}
