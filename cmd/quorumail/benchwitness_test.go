package main

import (
	"bytes"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/bench"
	"github.com/quorumail/quorumail/store/durable"
)

// BenchmarkWitnessDistance delivers to two store nodes while their witness is 0 ms and 50 ms away
// (each way), in alternating rounds on one cluster. The target for far/near is at least 0.9.
func BenchmarkWitnessDistance(b *testing.B) {
	c, _, line := startWithDistantWitness(b)
	for _, kib := range []int{4, 200} {
		for _, clients := range []int{1, 64} {
			b.Run(fmt.Sprintf("KiB=%d/clients=%d", kib, clients), func(b *testing.B) {
				at := func(delay time.Duration) func(int) (bench.Result, error) {
					return func(round int) (bench.Result, error) {
						line.delay.Store(0)
						c.untilWitnessCaughtUp()
						line.delay.Store(int64(delay))
						o := bench.Options{Accounts: c.benchAccounts(), Clients: clients, SizeBytes: kib << 10, Messages: messages(kib, clients), Seed: uint64(time.Now().UnixNano())}
						o.SMTP, o.IMAP = c.mailPorts()
						return bench.Run(b.Context(), o)
					}
				}
				before := line.bytes.Load()
				r := inTurn(b, 5, func(r bench.Result) float64 { return r.PerSecond }, at(0), at(50*time.Millisecond))
				sent := (line.bytes.Load() - before) / int64(10*messages(kib, clients))
				if sent < 100 {
					b.Fatalf("only %d bytes per message took the delayed line", sent)
				}
				near, far := r.theirs, r.ours
				b.ReportMetric(0, "ns/op")
				b.ReportMetric(near.PerSecond, "near-delivered/s")
				b.ReportMetric(far.PerSecond, "far-delivered/s")
				b.ReportMetric(far.PerSecond/near.PerSecond, "far/near")
				b.ReportMetric(near.AckP99Ms, "near-ack-p99-ms")
				b.ReportMetric(far.AckP99Ms, "far-ack-p99-ms")
				b.ReportMetric(float64(sent), "witness-B/msg")
			})
		}
	}
}

// BenchmarkWitnessFootprint stores 20,000 messages (QUORUMAIL_MESSAGES), of which a quarter have
// 600 KiB and the others 8 KiB, and compares the witness with a store node. The targets are at most
// 512 MiB for witness-peak-MiB, and 0.05 for witness-disk/mail.
func BenchmarkWitnessFootprint(b *testing.B) {
	c, witness, _ := startWithDistantWitness(b)
	total, mailBytes := numberFromEnv("QUORUMAIL_MESSAGES", 20_000), 0
	for kib, count := range map[int]int{8: total * 3 / 4, 600: total / 4} {
		o := bench.Options{Accounts: c.benchAccounts(), Clients: 16, SizeBytes: kib << 10, Messages: count, Seed: uint64(kib)}
		o.SMTP, o.IMAP = c.mailPorts()
		if _, err := bench.Run(b.Context(), o); err != nil {
			b.Fatal(err)
		}
		mailBytes += count * o.SizeBytes
	}
	c.untilWitnessCaughtUp()
	busy := allocatedMiB(b, witness.dir)
	time.Sleep(time.Minute) // the witness drops bodies and frees their space in the background
	settled, store := allocatedMiB(b, witness.dir), allocatedMiB(b, c.loneNode(0).dir)
	b.Log("\n" + c.command(0, "space"))
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(float64(mailBytes>>20), "mail-MiB")
	b.ReportMetric(store, "store-disk-MiB")
	b.ReportMetric(busy, "witness-busy-disk-MiB")
	b.ReportMetric(settled, "witness-disk-MiB")
	b.ReportMetric(settled/float64(mailBytes>>20), "witness-disk/mail")
	b.ReportMetric(statusMiB(b, c.pid(0), "VmHWM"), "store-peak-MiB")
	b.ReportMetric(statusMiB(b, witness.cmd.Process.Pid, "VmHWM"), "witness-peak-MiB")
}

func allocatedMiB(b *testing.B, dir string) (mib float64) {
	err := filepath.WalkDir(dir, func(_ string, entry fs.DirEntry, err error) error {
		if err != nil {
			return nil // the node removes files all the time
		}
		if info, err := entry.Info(); err == nil {
			mib += float64(durable.AllocatedBytes(info)) / (1 << 20)
		}
		return nil
	})
	if err != nil {
		b.Fatal(err)
	}
	return mib
}

// startWithDistantWitness starts two store nodes, and a witness that they reach through line.
func startWithDistantWitness(b *testing.B) (c *devCluster, witness *lone, line *delayLine) {
	c = startCluster(b, 2, 16)
	witness = c.newLone("witness")
	raw, err := os.ReadFile(witness.config)
	if err != nil {
		b.Fatal(err)
	}
	advertised := regexp.MustCompile(`(?m)^advertise = "(.*)"`).FindSubmatch(raw)
	address, line := newDelayLine(b, string(advertised[1]))
	if err := os.WriteFile(witness.config, bytes.Replace(raw, advertised[0], fmt.Appendf(nil, "advertise = %q", address), 1), 0o600); err != nil {
		b.Fatal(err)
	}
	witness.start("--join", strings.TrimSpace(c.command(0, "invite", "--witness")))
	c.untilWitnessCaughtUp()
	return c, witness, line
}

func (c *devCluster) untilWitnessCaughtUp() {
	c.until("the witness votes and has caught up", func() bool {
		st, ok := c.statusOf(0)
		return ok && slices.ContainsFunc(st.Members, func(m admin.Member) bool { return m.Name == "witness" && m.Voter && m.Ready && m.Lag < 10 })
	})
}

// delayLine is a TCP proxy that delays both directions without limiting the bandwidth.
type delayLine struct {
	delay atomic.Int64 // a time.Duration
	bytes atomic.Int64
}

func newDelayLine(b *testing.B, to string) (address string, line *delayLine) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { _ = l.Close() })
	line = &delayLine{}
	go func() {
		for near, err := l.Accept(); err == nil; near, err = l.Accept() {
			go line.proxy(near, to) // ends with the nodes
		}
	}()
	return l.Addr().String(), line
}

func (d *delayLine) proxy(near net.Conn, to string) {
	defer near.Close()
	far, err := net.Dial("tcp", to)
	if err != nil {
		return
	}
	go d.forward(near, far)
	d.forward(far, near)
}

// forward copies until src ends, and then closes dst.
func (d *delayLine) forward(dst io.WriteCloser, src io.Reader) {
	type packet struct {
		data []byte
		due  time.Time
	}
	packets := make(chan packet, 1024)
	var writer sync.WaitGroup
	defer writer.Wait()
	defer close(packets)
	writer.Go(func() {
		defer dst.Close()
		for p := range packets {
			time.Sleep(time.Until(p.due)) // this is the delay of the line
			_, _ = dst.Write(p.data)      // the other direction notices a broken connection
		}
	})
	for buffer := make([]byte, 64<<10); ; {
		n, err := src.Read(buffer)
		if err != nil {
			return
		}
		d.bytes.Add(int64(n))
		packets <- packet{bytes.Clone(buffer[:n]), time.Now().Add(time.Duration(d.delay.Load()))}
	}
}
