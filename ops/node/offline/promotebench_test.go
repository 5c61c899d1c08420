package offline

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/node/identity"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/blob"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

var (
	benchAccounts = flag.Int("promote.accounts", 100, "accounts in BenchmarkPromote")
	benchMessages = flag.Int("promote.messages", 10_000, "messages in BenchmarkPromote")
)

// BenchmarkPromote measures the planning and the work of a promotion, without the start of the node.
// The bodies of the newest hundred messages have not arrived.
func BenchmarkPromote(b *testing.B) {
	for range b.N {
		b.StopTimer()
		cfg := filledReplica(b, *benchAccounts, *benchMessages, 100)
		b.StartTimer()
		r, plan, err := PlanPromotion(b.Context(), cfg, discard, "", false)
		check(b, err)
		check(b, errors.Join(r.Begin(cfg.DataDir), FinishPromotion(b.Context(), cfg, discard)))
		if plan.MissingCount != 100 {
			b.Fatalf("%d messages are missing", plan.MissingCount)
		}
	}
}

// filledReplica writes only the state: a promotion does not look at the bodies that the replica has.
func filledReplica(b *testing.B, accounts, messages, bodiless int) *config.Config {
	cfg := &config.Config{DataDir: b.TempDir(), Name: "dr", Hostname: "dr.example.test"}
	id := identity.New(false)
	id.Role = store.RoleReplica.String()
	_, err := identity.FoundAs(id, cfg.DataDir, cfg.Name)
	check(b, err)
	m, err := state.Open(state.Config{Dir: filepath.Join(cfg.DataDir, "state"), Blobs: blob.NewMemory()})
	check(b, err)
	incarnation := make([]byte, 16)
	entries := []state.Entry{{Index: 1, Term: 1, Configuration: &storepb.LogPosition{Servers: []*storepb.ConfiguredServer{{Id: "a", Address: "127.0.0.1:1", Voter: true}}}}}
	seq := uint64(1)
	do := func(c *storepb.Command) {
		seq++
		c.Version, c.Incarnation, c.Seq, c.Lowest, c.Server = state.CommandVersion, incarnation, seq, seq, "a"
		raw, err := proto.Marshal(c)
		check(b, err)
		if entries = append(entries, state.Entry{Index: seq, Term: 1, Command: raw}); len(entries) == 1000 {
			check(b, m.Apply(entries))
			entries = nil
		}
	}
	do(&storepb.Command{Op: &storepb.Command_RegisterServer{RegisterServer: &storepb.RegisterServer{Server: &storepb.Server{Id: "a", Name: "a", DataIncarnation: incarnation, MaxVersion: state.CommandVersion}}}})
	do(&storepb.Command{Op: &storepb.Command_RaiseVersion{RaiseVersion: &storepb.RaiseVersion{Version: state.CommandVersion}}})
	do(&storepb.Command{Op: &storepb.Command_PutDomain{PutDomain: &storepb.PutDomain{Create: true, Domain: &storepb.Domain{Name: "example.test"}}}})
	for i := range accounts {
		do(&storepb.Command{Op: &storepb.Command_PutAccount{PutAccount: &storepb.PutAccount{Create: true, Account: &storepb.Account{Address: fmt.Sprintf("u%d@example.test", i)}}}})
	}
	for i := range messages {
		body := &storepb.BodyRef{Id: fmt.Appendf(nil, "%040d", i), RawBytes: 100, EncodedBytes: 100, Epoch: 1, Quorum: []*storepb.Ack{{Server: "a", DataIncarnation: incarnation}}}
		do(&storepb.Command{Op: &storepb.Command_AddMessage{AddMessage: &storepb.AddMessage{Body: body, Targets: []*storepb.Target{{Account: uint64(1 + i%accounts)}}}}})
	}
	check(b, errors.Join(m.Apply(entries), m.Persist(), m.Close()))
	check(b, os.WriteFile(filepath.Join(cfg.DataDir, "recovery-points.json"), fmt.Appendf(nil, `{"self":%q,"through":%d}`, id.ID, messages-bodiless), 0o600))
	return cfg
}
