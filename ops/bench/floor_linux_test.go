package bench

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	cryptorand "crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"hash/crc32"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/klauspost/compress/zstd"
	"golang.org/x/sys/unix"

	"github.com/quorumail/quorumail/store/durable"
)

// BenchmarkFloor measures the costs per message that three durable copies cannot avoid on this
// machine: the client's connection, two TLS streams to the other nodes, hashing, and fsyncs. It leaves
// out SMTP, Raft, parsing, compression, the state, indexing and IMAP.
//
// All figures but disk-wait are CPU time. "floor" is their sum without the client's share. "ceiling"
// is the rate at which the floor and the client would use all CPUs, or the disk all of the time.
func BenchmarkFloor(b *testing.B) {
	const to = "an@example.test"
	text := func(size int) func(int) Mail {
		return func(n int) Mail { return Mail{Data: message(rand.New(rand.NewPCG(1, uint64(n))), to, to, n, size)} }
	}
	for _, w := range []struct {
		name              string
		clients, messages int
		internet          bool // TLS for each message, and DKIM
		generate          func(n int) Mail
	}{
		{"mix/clients=16", 16, 987, true, func(n int) Mail { return Mix(1, n, to) }},
		{"KiB=20/clients=64", 64, 4096, false, text(20 << 10)},
		{"KiB=20/clients=1", 1, 1000, false, text(20 << 10)},
		{"KiB=200/clients=16", 16, 640, false, text(200 << 10)},
		{"KiB=2048/clients=4", 4, 64, false, func(n int) Mail { return Attachment(1, n, to, 2<<20) }},
	} {
		b.Run(w.name, func(b *testing.B) {
			f := newFloor(b, Prepare(w.messages, w.generate))
			for b.Loop() {
				f.receive(w.internet)
				f.replicate()
				f.hash(w.internet)
				f.store(w.clients)
			}
			f.report(b.N * w.messages)
		})
	}
}

const floorCopies = 3

type floor struct {
	b              *testing.B
	raw, stored    [][]byte
	server, client *tls.Config
	dkimKey        *rsa.PrivateKey
	listener       net.Listener

	mu       sync.Mutex
	cpu      map[string]time.Duration // by step; guarded by mu
	diskWait time.Duration
}

func newFloor(b *testing.B, mail []Mail) *floor {
	f := &floor{b: b, cpu: map[string]time.Duration{}}
	enc, err := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest))
	f.must(err)
	defer enc.Close()
	for _, m := range mail {
		f.raw, f.stored = append(f.raw, m.Data), append(f.stored, enc.EncodeAll(m.Data, nil))
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), cryptorand.Reader)
	f.must(err)
	cert, err := x509.CreateCertificate(cryptorand.Reader, &x509.Certificate{}, &x509.Certificate{}, key.Public(), key)
	f.must(err)
	f.server = &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{cert}, PrivateKey: key}}, DynamicRecordSizingDisabled: true}
	f.client = &tls.Config{InsecureSkipVerify: true, CurvePreferences: []tls.CurveID{tls.X25519}, DynamicRecordSizingDisabled: true}
	f.dkimKey, err = rsa.GenerateKey(cryptorand.Reader, 2048)
	f.must(err)
	f.listener, err = net.Listen("tcp", "127.0.0.1:0")
	f.must(err)
	b.Cleanup(func() { f.listener.Close() })
	return f
}

// must panics because it is also called from other goroutines than the benchmark's.
func (f *floor) must(err error) {
	if err != nil {
		panic(err)
	}
}

// charge adds the CPU time of work to a step. The calling goroutine must be locked to its thread.
func (f *floor) charge(step string, work func()) {
	var before, after unix.Timespec
	f.must(unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &before))
	work()
	f.must(unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &after))
	f.mu.Lock()
	defer f.mu.Unlock()
	f.cpu[step] += time.Duration(after.Nano() - before.Nano())
}

// onThreads runs each function on a thread of its own, and waits for all.
func onThreads(all ...func()) {
	var wg sync.WaitGroup
	for _, work := range all {
		wg.Go(func() {
			runtime.LockOSThread()
			defer runtime.UnlockOSThread()
			work()
		})
	}
	wg.Wait()
}

// blockingConn waits in the kernel instead of the Go scheduler, so that the thread's CPU time is the
// connection's.
type blockingConn struct {
	net.Conn
	file *os.File
}

func (c blockingConn) Read(b []byte) (int, error)  { return c.file.Read(b) }
func (c blockingConn) Write(b []byte) (int, error) { return c.file.Write(b) }
func (c blockingConn) Close() error                { c.file.Close(); return c.Conn.Close() }

func (f *floor) blocking(c net.Conn, err error) net.Conn {
	f.must(err)
	file, err := c.(*net.TCPConn).File()
	f.must(err)
	f.must(unix.SetNonblock(int(file.Fd()), false))
	return blockingConn{c, file}
}

// transfer sends each group of messages over a new connection, and charges the steps that the
// arguments name. It is a plain stream, without replies.
func (f *floor) transfer(groups [][][]byte, secure bool, sending, handshake, receiving string) {
	onThreads(func() {
		for _, group := range groups {
			f.charge(sending, func() {
				c := f.blocking(net.Dial("tcp", f.listener.Addr().String()))
				if secure {
					c = tls.Client(c, f.client)
				}
				for _, m := range group {
					_, err := c.Write(m)
					f.must(err)
				}
				c.Close()
			})
		}
	}, func() {
		buf := make([]byte, 64<<10)
		for range groups {
			var c net.Conn
			f.charge(handshake, func() {
				if c = f.blocking(f.listener.Accept()); secure {
					c = tls.Server(c, f.server)
					f.must(c.(*tls.Conn).Handshake())
				}
			})
			f.charge(receiving, func() {
				_, err := io.CopyBuffer(struct{ io.Writer }{io.Discard}, c, buf)
				f.must(err)
				c.Close()
			})
		}
	})
}

func (f *floor) receive(internet bool) {
	if internet {
		f.transfer(slices.Collect(slices.Chunk(f.raw, 1)), true, "client", "handshake", "receive")
	} else {
		f.transfer([][][]byte{f.raw}, false, "client", "receive", "receive")
	}
}

func (f *floor) replicate() {
	f.transfer(slices.Repeat([][][]byte{f.stored}, floorCopies-1), true, "replicate", "replicate", "replicate")
}

// hash computes each message's SHA-256 once, and the CRC of each stored copy. DKIM needs another
// SHA-256, of the canonical body, and an RSA verification.
func (f *floor) hash(dkim bool) {
	castagnoli := crc32.MakeTable(crc32.Castagnoli)
	signed := sha256.Sum256(nil)
	signature, err := rsa.SignPKCS1v15(nil, f.dkimKey, crypto.SHA256, signed[:])
	f.must(err)
	onThreads(func() {
		f.charge("hash", func() {
			for i, raw := range f.raw {
				sha256.Sum256(raw)
				for range floorCopies {
					crc32.Checksum(f.stored[i], castagnoli)
				}
				if dkim {
					sha256.Sum256(raw)
					f.must(rsa.VerifyPKCS1v15(&f.dkimKey.PublicKey, crypto.SHA256, signed[:], signature))
				}
			}
		})
	})
}

// store writes all copies at once. It assumes perfect group commit: the messages of all clients
// share one fsync of the log, and those too large for the log share one more.
func (f *floor) store(clients int) {
	var nodes []func()
	for range floorCopies {
		dir := f.b.TempDir()
		log, bodies := f.create(filepath.Join(dir, "log")), f.create(filepath.Join(dir, "bodies"))
		defer log.Close()
		defer bodies.Close()
		nodes = append(nodes, func() {
			f.charge("write-and-fsync", func() {
				for group := range slices.Chunk(f.stored, clients) {
					f.commit(log, bodies, group)
				}
			})
		})
	}
	start := time.Now()
	onThreads(nodes...)
	f.diskWait += time.Since(start)
}

func (f *floor) create(path string) vfs.File {
	file, err := vfs.Default.Create(path, vfs.WriteCategoryUnspecified)
	f.must(err)
	f.must(durable.Allocate(file, 64<<20))
	f.must(durable.SyncFile(file))
	return file
}

func (f *floor) commit(log, bodies vfs.File, group [][]byte) {
	const inlineBytes, commandBytes = 16 << 10, 512
	var entries []byte
	outside := false
	for _, m := range group {
		entries = append(entries, make([]byte, commandBytes)...)
		if len(m) <= inlineBytes {
			entries = append(entries, m...)
			continue
		}
		_, err := bodies.Write(m)
		f.must(err)
		outside = true
	}
	if outside {
		f.must(durable.SyncData(bodies))
	}
	_, err := log.Write(entries)
	f.must(err)
	f.must(durable.SyncData(log))
}

func (f *floor) report(messages int) {
	perMessage := func(d time.Duration) float64 { return d.Seconds() * 1000 / float64(messages) }
	var total time.Duration
	for step, d := range f.cpu {
		f.b.ReportMetric(perMessage(d), step+"-ms/msg")
		total += d
	}
	f.b.ReportMetric(0, "ns/op")
	f.b.ReportMetric(perMessage(total-f.cpu["client"]), "floor-ms/msg")
	f.b.ReportMetric(perMessage(f.diskWait), "disk-wait-ms/msg")
	f.b.ReportMetric(1000/perMessage(max(total/time.Duration(runtime.NumCPU()), f.diskWait)), "ceiling-msgs/s")
}
