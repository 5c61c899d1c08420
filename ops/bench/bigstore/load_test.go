package bigstore

import (
	"crypto/sha256"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/quorumail/quorumail/ops/bench"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/node/identity"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/blob"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// emptyNode writes the state of a node that has founded a cluster.
func emptyNode(t testing.TB) *config.Config {
	cfg := &config.Config{DataDir: t.TempDir()}
	_, err := identity.Found(cfg.DataDir, "a")
	must(t, err)
	m, err := state.Open(state.Config{Dir: filepath.Join(cfg.DataDir, "state"), Blobs: blob.NewMemory()})
	must(t, err)
	n := &node{machine: m, server: &storepb.Server{Id: "a", Name: "a", DataIncarnation: make([]byte, 16), MaxVersion: state.CommandVersion}}
	members := &storepb.LogPosition{ConfigurationIndex: 1, Servers: []*storepb.ConfiguredServer{{Id: "a", Voter: true}}}
	must(t, m.Apply([]state.Entry{{Index: 1, Term: 1, Configuration: members}}))
	_, err = n.apply(&storepb.Command{Op: &storepb.Command_RegisterServer{RegisterServer: &storepb.RegisterServer{Server: n.server}}},
		&storepb.Command{Op: &storepb.Command_RaiseVersion{RaiseVersion: &storepb.RaiseVersion{Version: state.CommandVersion}}})
	must(t, errors.Join(err, m.Persist(), m.Close()))
	return cfg
}

// loaded generates a store and opens it.
func loaded(t *testing.T, o Options) (*node, *state.View) {
	cfg := emptyNode(t)
	must(t, Load(t.Context(), cfg, o))
	n, err := openNode(t.Context(), cfg)
	must(t, err)
	v := n.machine.View()
	t.Cleanup(func() { v.Close(); must(t, n.close()) })
	must(t, n.machine.Check())
	return n, v
}

func emailsOf(t *testing.T, v *state.View) (ids []store.EmailID, emails []*storepb.Email) {
	must(t, v.EachEmailAfter(0, func(id store.EmailID, e *storepb.Email) error {
		ids, emails = append(ids, id), append(emails, proto.CloneOf(e))
		return nil
	}))
	return ids, emails
}

func within(t *testing.T, what string, got, least, most int) {
	t.Helper()
	if got < least || got > most {
		t.Errorf("%s: %d, want %d to %d", what, got, least, most)
	}
}

func TestCompactStoreHasThePromisedShape(t *testing.T) {
	const total = 2000
	n, v := loaded(t, Options{Messages: total, Accounts: 40, ProbeMessages: 20, Seed: 1})
	ids, emails := emailsOf(t, v)
	within(t, "emails", len(emails), total, total)
	within(t, "stored bodies", int(n.blobs.Stats().Bodies), total, total)
	within(t, "stored bytes per body", int(n.blobs.Stats().TotalBytes)/total, 800, 2000)

	var sizes []int
	summaryBytes, attachments := 0, 0
	for _, e := range emails {
		must(t, n.blobs.Verify(store.BodyID(e.BodyId)))
		s, err := mime.UnmarshalSummary(e.Summary)
		must(t, err)
		within(t, "header bytes", int(s.HeaderBytes), 1200, 4000)
		if s.Structure.Root.Subtype == "mixed" {
			attachments++
		}
		sizes, summaryBytes = append(sizes, int(e.RawBytes)), summaryBytes+len(e.Summary)
	}
	slices.Sort(sizes)
	within(t, "median size", sizes[total/2], 12e3, 18e3)
	within(t, "p99 of the size", sizes[total*99/100], 1e6, 9e6)
	within(t, "summary bytes", summaryBytes/total, 600, 1200)
	within(t, "messages with attachments", attachments, total/5, total/2)

	threads, err := v.Threads(ids)
	must(t, err)
	slices.Sort(threads)
	within(t, "threads", len(slices.Compact(threads)), total*6/10, total*9/10)

	messages, unseen, folders := countMail(t, v, Address(0))
	within(t, "folders with mail", folders, len(folderShares), len(folderShares))
	within(t, "unseen messages", unseen, 1, messages/4)
	least, _, _ := countMail(t, v, Address(39))
	within(t, "messages of the smallest account", least, 1, messages/2)
	messages, _, folders = countMail(t, v, LargeAddress)
	within(t, "messages in the large folder", messages/folders, total/20, total/20)
	messages, _, _ = countMail(t, v, ProbeAddress)
	within(t, "messages of the probe account", messages, 20, 20)
}

func countMail(t *testing.T, v *state.View, address string) (messages, unseen, folders int) {
	a, err := v.AccountByAddress(address)
	must(t, err)
	boxes, err := v.Mailboxes(store.AccountID(a.Id))
	must(t, err)
	for _, mb := range boxes {
		messages, unseen, folders = messages+int(mb.Messages), unseen+int(mb.Unseen), folders+min(1, int(mb.Messages))
	}
	return messages, unseen, folders
}

func TestIncompressibleStoreHasDistinctLargeBodies(t *testing.T) {
	_, v := loaded(t, Options{Messages: 100, Accounts: 1, Content: bench.Incompressible})
	_, emails := emailsOf(t, v)
	digests := map[[sha256.Size]byte]bool{}
	var raw, stored int64
	for _, e := range emails {
		digests[store.BodyID(e.BodyId).Digest()] = true
		raw, stored = raw+e.RawBytes, stored+e.EncodedBytes
	}
	within(t, "distinct bodies", len(digests), 100, 100)
	within(t, "stored percent of the raw bytes", int(100*stored/raw), 40, 80)
}

func TestMailDependsOnTheSeedOnly(t *testing.T) {
	bodies := func(seed uint64) (ids []string) {
		g := &generator{seed: seed, total: 60, spoolDir: t.TempDir()}
		for _, r := range planRuns(planFolders(Options{Messages: g.total, Accounts: 2, ProbeMessages: 5, Seed: seed})) {
			messages, err := g.messages(r)
			must(t, err)
			for _, m := range messages {
				ids = append(ids, string(m.add.Body.Id))
			}
		}
		return ids
	}
	if first := bodies(1); !slices.Equal(first, bodies(1)) || slices.Equal(first, bodies(2)) {
		t.Error("the same seed must give the same mail, and another seed other mail")
	}
}

func TestPlanOfTenMillion(t *testing.T) {
	folders := planFolders(Options{Messages: 10_000_000, Accounts: DefaultAccounts, ProbeMessages: 5000})
	runs := planRuns(folders)
	last := runs[len(runs)-1]
	within(t, "messages", last.before+last.count, 10_000_000, 10_000_000)
	largest := slices.MaxFunc(folders, func(a, b *folder) int { return a.messages - b.messages })
	within(t, "messages in the largest folder", largest.messages, 500_000, 500_000)
}

// BenchmarkLoad loads QUORUMAIL_MESSAGES (50,000) compact messages.
func BenchmarkLoad(b *testing.B) {
	o := Options{Messages: 50_000}
	if n, err := strconv.Atoi(os.Getenv("QUORUMAIL_MESSAGES")); err == nil {
		o.Messages = n
	}
	o.Accounts = max(1, o.Messages/5000) // as large as in a store of ten million
	for b.Loop() {
		cfg := emptyNode(b)
		must(b, Load(b.Context(), cfg, o))
		sizes, err := MeasureDisk(cfg.DataDir)
		must(b, err)
		b.ReportMetric(float64(sizes.Total())/float64(o.Messages), "B/message")
		b.Logf("%+v", sizes)
	}
	b.ReportMetric(float64(b.N*o.Messages)/b.Elapsed().Seconds(), "messages/s")
}
