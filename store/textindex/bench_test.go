package textindex

import (
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorumail/quorumail/ops/bench"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
)

// BenchmarkIndex builds the index of a large folder (QUORUMAIL_MESSAGES, 30,000) of messages in Vietnamese and English, with real ones among them where
// QUORUMAIL_CORPUS names some, and looks for texts that are in all of them, in some and in none.
func BenchmarkIndex(b *testing.B) {
	n := 30_000
	if m, err := strconv.Atoi(os.Getenv("QUORUMAIL_MESSAGES")); err == nil {
		n = m
	}
	mail := newFakeMail()
	bytes := 0
	for _, raw := range corpus(b, n) {
		mail.add(1, raw)
		bytes += len(raw)
	}
	dir := b.TempDir()
	x := opened(b, dir, mail, nil)
	b.Run("build", func(b *testing.B) {
		for b.Loop() {
			if err := x.beginAnew(nil); err != nil {
				b.Fatal(err)
			}
			build(b, x)
		}
		b.ReportMetric(float64(n)*float64(b.N)/b.Elapsed().Seconds(), "messages/s")
		if err := x.db.Flush(); err != nil {
			b.Fatal(err)
		}
		b.ReportMetric(float64(x.db.Metrics().DiskBytes)/float64(n), "disk-B/message")
		b.ReportMetric(float64(bytes)/float64(n), "B/message")
	})
	for _, typed := range []string{"ban", "bán", "hóa đơn", "x7a", "vắng mặt", "absent", "an@example.test"} {
		for _, q := range []Query{{Headers: true}, {Field: "subject"}} {
			q.Pattern = mime.NewPattern(typed)
			name := strings.ReplaceAll(typed, " ", "_")
			if q.Field != "" {
				name += "_in_" + q.Field
			}
			b.Run(name, func(b *testing.B) {
				var found Found
				for b.Loop() {
					var err error
					if found, err = x.Find(b.Context(), account, store.MailboxID(1), q); err != nil {
						b.Fatal(err)
					}
				}
				b.ReportMetric(float64(len(found.Has)), "has")
				b.ReportMetric(float64(len(found.May)), "may")
			})
		}
	}
}

// BenchmarkBuild measures the CPU time of indexing, without reading the bodies from the disk, and
// then the time of a search.
func BenchmarkBuild(b *testing.B) {
	r := rand.New(rand.NewPCG(1, 1))
	for _, kind := range []struct {
		name    string
		message func(n int) []byte
	}{
		{"mix", func(n int) []byte { return bench.Mix(1, n, "an@example.test").Data }},
		{"random-words", func(int) []byte { return randomWords(r, 20<<10) }},
	} {
		b.Run(kind.name, func(b *testing.B) {
			const distinct, mailboxes = 512, 16
			mail := newFakeMail()
			for n := range distinct {
				raw := kind.message(n)
				for mailbox := range uint64(mailboxes) {
					mail.add(1+mailbox, raw)
				}
			}
			x := opened(b, b.TempDir(), mail, nil)
			before := processCPU(b)
			for b.Loop() {
				if err := x.beginAnew(nil); err != nil {
					b.Fatal(err)
				}
				build(b, x)
				if err := x.db.Flush(); err != nil {
					b.Fatal(err)
				}
			}
			b.ReportMetric(float64((processCPU(b)-before).Microseconds())/float64(b.N*distinct*mailboxes), "cpu-µs/message")
			b.ReportMetric(float64(x.db.Metrics().DiskBytes)/(distinct*mailboxes), "disk-B/message")
			b.ReportMetric(float64(x.db.Metrics().BytesWritten)/(distinct*mailboxes), "written-B/message")
			before = processCPU(b)
			for mailbox := range store.MailboxID(mailboxes) {
				if _, err := x.Find(b.Context(), account, 1+mailbox, Query{Pattern: mime.NewPattern("absent"), Headers: true}); err != nil {
					b.Fatal(err)
				}
			}
			b.ReportMetric(float64((processCPU(b)-before).Microseconds())/(distinct*mailboxes), "search-µs/message")
		})
	}
}

// randomWords returns a message in which every second word is random.
func randomWords(r *rand.Rand, size int) []byte {
	raw := []byte("Subject: random\r\n\r\n")
	for len(raw) < size {
		for range 5 {
			raw = fmt.Appendf(raw, "%s %s ", syllables[len(syllables)-4-r.IntN(7)], strconv.FormatUint(r.Uint64()>>13, 36))
		}
		raw = append(raw, "\r\n"...)
	}
	return raw
}

func processCPU(b *testing.B) time.Duration {
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		b.Fatal(err)
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}
