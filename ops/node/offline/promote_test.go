package offline

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/proto"

	"github.com/quorumail/quorumail/cluster/raftlog"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/merge"
	"github.com/quorumail/quorumail/ops/node/identity"
	"github.com/quorumail/quorumail/ops/node/machine"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

var discard = slog.New(slog.DiscardHandler)

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// stoppedReplica is stoppedMember in a role. Its log ends with a third message, whose body has not
// arrived. No other member runs.
func stoppedReplica(t *testing.T, role store.Role) *config.Config {
	cfg := stoppedMember(t)
	cfg.Hostname, cfg.Cluster.Advertise = "dr.example.test", "127.0.0.1:1"
	id := identity.New(false)
	id.Role = role.String()
	_, err := identity.FoundAs(id, cfg.DataDir, cfg.Name)
	check(t, err)

	const text = "Subject: large\r\n\r\n"
	large, incarnation := small(t, text), bytes.Repeat([]byte{2}, 16)
	summary, err := mime.Summarize(strings.NewReader(text))
	check(t, err)
	add := large.GetAddMessage()
	add.Summary, add.Body.Inline, add.Body.Quorum = summary.Marshal(), nil, []*storepb.Ack{{Server: "a", DataIncarnation: incarnation}}
	members := raft.Configuration{Servers: []raft.Server{{ID: "a", Address: "127.0.0.1:1"}, {ID: raft.ServerID(id.ID), Address: "127.0.0.1:1", Suffrage: raft.Nonvoter}}}
	entries := []*raft.Log{{Index: 6, Term: 1, Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(members)}}
	register := &storepb.RegisterServer{Server: &storepb.Server{Id: "a", Name: "main", Address: "127.0.0.1:1", DataIncarnation: incarnation, MaxVersion: 9}}
	for i, c := range []*storepb.Command{{Op: &storepb.Command_RegisterServer{RegisterServer: register}}, large} {
		c.Version, c.Incarnation, c.Seq, c.Lowest, c.Server = 1, incarnation, uint64(i+1), uint64(i+1), "a"
		raw, err := proto.Marshal(c)
		check(t, err)
		entries = append(entries, &raft.Log{Index: uint64(i + 7), Term: 1, Type: raft.LogCommand, Data: raw})
	}
	log, err := raftlog.Open(t.Context(), raftlog.Config{Dir: filepath.Join(cfg.DataDir, "raft"), OnFatal: func(err error) { t.Error(err) }})
	check(t, err)
	check(t, errors.Join(log.StoreLogs(entries), log.Close()))
	return cfg
}

func TestR3OnlyAReplicaIsPromoted(t *testing.T) {
	for role, want := range map[store.Role]string{store.RoleStore: "is a store node", store.RoleWitness: "is a witness"} {
		if _, _, err := PlanPromotion(t.Context(), stoppedReplica(t, role), discard, "", true); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", role, err)
		}
	}
	if _, _, err := PlanRecovery(t.Context(), stoppedReplica(t, store.RoleReplica), discard, ""); err == nil || !strings.Contains(err.Error(), "quorumail promote") {
		t.Errorf("recover on a replica: %v", err)
	}
}

func TestR3QuorumCountsOnlyVoters(t *testing.T) {
	nodes := []OldSiteNode{{Voter: true, Running: true}, {Voter: true}, {Voter: true}, {Running: true}}
	if _, quorum := runningVoters(nodes); quorum {
		t.Error("one voter and another replica are taken for a quorum")
	}
	nodes[1].Running = true
	if _, quorum := runningVoters(nodes); !quorum {
		t.Error("two of three voters are no quorum")
	}
}

func TestR3PromotionContinuesAfterEachStep(t *testing.T) {
	for name, steps := range map[string]func(*testing.T, *Recovery, *config.Config){
		"decided": func(*testing.T, *Recovery, *config.Config) {},
		"log applied and report saved": func(t *testing.T, r *Recovery, cfg *config.Config) {
			s, err := openStopped(t.Context(), cfg, discard)
			check(t, err)
			check(t, errors.Join(s.applyTo(machine.Of(s.machine)), s.machine.Persist()))
			_, err = r.preparePromotion(s)
			check(t, errors.Join(err, s.Close()))
		},
		"state changed and log removed": func(t *testing.T, r *Recovery, cfg *config.Config) {
			_, err := r.takeState(t.Context(), cfg, discard)
			check(t, errors.Join(err, os.RemoveAll(filepath.Join(cfg.DataDir, "raft"))))
		},
		"all but the end": func(t *testing.T, r *Recovery, cfg *config.Config) {
			check(t, r.Run(t.Context(), cfg, discard))
			check(t, r.Begin(cfg.DataDir))
		},
	} {
		t.Run(name, func(t *testing.T) {
			cfg := stoppedReplica(t, store.RoleReplica)
			r, plan, err := PlanPromotion(t.Context(), cfg, discard, "", false)
			if check(t, err); len(plan.Missing) != 1 || !strings.Contains(plan.Missing[0], `"large"`) || r.Promotion.Record.Committed.Email != 1 {
				t.Errorf("the plan is %+v, with %+v", plan, r.Promotion.Record)
			}
			check(t, r.Begin(cfg.DataDir))
			steps(t, r, cfg)
			check(t, Unfinished(cfg.DataDir))
			check(t, FinishPromotion(t.Context(), cfg, discard))
			checkPromoted(t, cfg)
		})
	}
}

func TestPromotionDeletesAPartlyReceivedSnapshot(t *testing.T) {
	cfg := stoppedReplica(t, store.RoleReplica)
	cursor := func(next []byte) []byte {
		s, err := openStopped(t.Context(), cfg, discard)
		check(t, err)
		in, err := s.machine.OpenIncoming()
		check(t, err)
		last, err := in.Cursor()
		check(t, errors.Join(err, in.Commit(next), in.Close(), s.Close()))
		return last
	}
	cursor([]byte("half"))
	r, _, err := PlanPromotion(t.Context(), cfg, discard, "", false)
	check(t, err)
	check(t, errors.Join(r.Begin(cfg.DataDir), FinishPromotion(t.Context(), cfg, discard)))
	if left := cursor(nil); left != nil {
		t.Errorf("the snapshot is still there, at %q", left)
	}
}

func checkPromoted(t *testing.T, cfg *config.Config) {
	id, err := identity.Load(cfg.DataDir, "")
	check(t, err)
	report, err := ReadPromotion(cfg.DataDir, id.ID)
	if check(t, err); report == nil || id.LastRole() != store.RoleStore {
		t.Fatalf("the node is %+v, and its report %+v", id, report)
	}
	if len(report.Missing) != 1 || !strings.HasPrefix(report.Missing[0], `an@example.test, INBOX, UID 3: "large"`) {
		t.Errorf("missing: %q", report.Missing)
	}
	if len(report.DNS) != 1 || !slices.Equal(report.DNS[0].Records[0].Values, []string{"10 dr.example.test."}) {
		t.Errorf("DNS: %+v", report.DNS)
	}
	if l := holds(t, cfg); l.total != 2 || len(l.names) > 0 {
		t.Errorf("%d messages are left, want the applied and the unapplied one; %q have no body", l.total, l.names)
	}
	if begun, err := BegunRecovery(cfg.DataDir); begun != nil || err != nil {
		t.Errorf("the promotion is not finished: %v", err)
	}
}

// An old node hands over what only its log has, and its own state stays as it is.
func TestR4OldNodeServesItsWholeLog(t *testing.T) {
	cfg := stoppedReplica(t, store.RoleStore)
	old, err := OpenOldNode(t.Context(), &config.Config{}, cfg.DataDir, "", discard)
	check(t, err)
	defer old.Close()
	if d, err := old.Describe(t.Context()); err != nil || d.Last != (merge.LogEnd{Term: 1, Index: 8}) || fmt.Sprint(d.Voters) != "[a]" {
		t.Errorf("it describes itself as %+v, %v", d, err)
	}
	var readable []bool
	check(t, old.List(t.Context(), 1, func(it *merge.Item) error {
		body, err := old.OpenBody(t.Context(), store.BodyID(it.Email.BodyId))
		if readable = append(readable, err == nil); err != nil {
			return nil
		}
		return body.Close()
	}))
	if !slices.Equal(readable, []bool{true, false}) {
		t.Errorf("the bodies of the listed messages are readable: %v", readable)
	}
	if _, err := os.Stat(filepath.Join(cfg.DataDir, mergeDir)); !errors.Is(err, os.ErrNotExist) || old.node.machine.Position().Index != 4 {
		t.Errorf("its state is at entry %d, and the copy: %v", old.node.machine.Position().Index, err)
	}
}
