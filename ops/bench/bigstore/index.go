package bigstore

import (
	"bytes"
	"cmp"
	"context"
	"log/slog"
	"path/filepath"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/textindex"
)

// searchIndex is the node's search index, which is built while the mail is loaded.
type searchIndex struct {
	*textindex.Index
	metrics *textindex.Metrics
}

func (n *node) openIndex(g *generator) (*searchIndex, error) {
	metrics := textindex.NewMetrics()
	x, err := textindex.Open(textindex.Config{Dir: filepath.Join(n.cfg.DataDir, "search"), Mark: n.server.DataIncarnation, Mail: indexedMail{n, g},
		Cache: n.cache, MemTableBytes: memTableBytes, Notified: true, Share: 1, Metrics: metrics, Logger: slog.Default()})
	return &searchIndex{x, metrics}, err
}

// awaitIndexed returns when so many messages have been indexed.
func (x *searchIndex) awaitIndexed(ctx context.Context, messages int) error {
	return poll(ctx, func() (bool, error) {
		var indexed dto.Metric
		err := x.metrics.Indexed.Write(&indexed)
		return indexed.Counter.GetValue() >= float64(messages), err
	})
}

// complete returns when all mail is indexed, including what the node had before.
func (x *searchIndex) complete(ctx context.Context) error {
	x.ChangedAll()
	registry := prometheus.NewRegistry()
	registry.MustRegister(x.metrics)
	return poll(ctx, func() (bool, error) {
		if _, err := registry.Gather(); err != nil { // brings Waiting up to date
			return false, err
		}
		var waiting dto.Metric
		err := x.metrics.Waiting.Write(&waiting)
		return waiting.Gauge.GetValue() == 0, err
	})
}

func poll(ctx context.Context, done func() (bool, error)) error {
	for {
		if ok, err := done(); ok || err != nil {
			return cmp.Or(err, ctx.Err())
		}
		if !task.Sleep(ctx, 20*time.Millisecond) {
			return ctx.Err()
		}
	}
}

// indexedMail implements textindex.Mail.
type indexedMail struct {
	*node
	generator *generator
}

func (m indexedMail) View() textindex.View { return m.machine.View() }
func (m indexedMail) Ready() error         { return nil }

// OpenBody takes shared bodies from memory, which saves decompressing and hashing their filler.
func (m indexedMail) OpenBody(_ context.Context, id store.BodyID) (textindex.Body, error) {
	if raw, ok := m.generator.raw.Load(id.Digest()); ok {
		return memoryBody{bytes.NewReader(raw.([]byte))}, nil
	}
	return m.blobs.Open(id)
}

type memoryBody struct{ *bytes.Reader }

func (memoryBody) Close() error { return nil }
