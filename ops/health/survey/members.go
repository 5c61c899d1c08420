package survey

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/cluster/transport"
	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/health"
	"github.com/quorumail/quorumail/store"
)

// The calls between nodes.
const (
	// MethodExamine takes an admin.HealthRequest and gives a health.Examination.
	MethodExamine = "node/examination"
	// MethodFindings gives a list of admin.Finding, and MethodWarnings one of sentences. Older programs know only these, or only the last.
	MethodFindings = "node/examine"
	MethodWarnings = "node/warnings"
)

// How long a member may take to answer.
const (
	answerTime   = 2 * time.Second
	thoroughTime = 15 * time.Second       // a checker that hangs takes 5 s of it
	absentTime   = 500 * time.Millisecond // for one that did not answer lately
	// replicaTime keeps a slow link from delaying a report. Gossip and the recovery point speak for
	// a replica that takes longer.
	replicaTime = 500 * time.Millisecond
)

// nodes asks all members at once. This node is among them even before it has joined.
func (s *Surveyor) nodes(ctx context.Context, r admin.HealthRequest) []health.Node {
	members, leader, commit := s.cfg.Members(ctx)
	if !slices.ContainsFunc(members, func(m admin.Member) bool { return m.ID == s.cfg.ID }) {
		members = append(members, admin.Member{ID: s.cfg.ID, Name: s.cfg.Name})
	}
	nodes := make([]health.Node, len(members))
	var wg sync.WaitGroup
	for i, m := range members {
		wg.Go(func() {
			nodes[i] = s.node(ctx, m, commit, r)
			nodes[i].Leads = m.ID == leader && nodes[i].Reached
		})
	}
	wg.Wait()
	slices.SortStableFunc(nodes, func(a, b health.Node) int { return cmp.Compare(a.Name, b.Name) })
	return nodes
}

func (s *Surveyor) node(ctx context.Context, m admin.Member, commit uint64, r admin.HealthRequest) health.Node {
	ctx, cancel := context.WithTimeout(ctx, timeFor(m, r))
	defer cancel()
	n := health.Node{ID: m.ID, Name: cmp.Or(m.Name, m.ID), Voter: m.Voter, Waiting: m.Waiting, Version: m.Version,
		Role: cmp.Or(m.Role, store.RoleStore.String()), RecoveryPointSeconds: m.RecoveryPointSeconds}
	e, err := s.examine(ctx, m.ID, r)
	switch {
	case err == nil:
		n.Reached, n.Ready, n.NotReady, n.Version = true, e.NotReady == "", e.NotReady, e.Version
		n.Lag, n.Vitals, n.Findings = commit-min(commit, e.Applied), e.Vitals, e.Findings
		return n
	case errors.As(err, new(transport.RemoteError)):
		n.Findings = s.olderFindings(ctx, n, r.Thorough)
	case n.Is(store.RoleReplica) && ctx.Err() != nil && m.Unreachable == "":
		n.Slow = true
	case ctx.Err() == nil || m.Unreachable != "" || !m.Alive || r.Thorough:
		return n
	default:
		n.Slow = true
	}
	// An older program, or one that is merely slow this time: gossip speaks for it.
	n.Reached, n.Ready, n.NotReady, n.Lag = true, m.Ready, m.NotReady, m.Lag
	if !m.Alive {
		n.NotReady = i18n.Stored("health.no-gossip", "it is starting, or its gossip is not being received")
	}
	return n
}

func timeFor(m admin.Member, r admin.HealthRequest) time.Duration {
	switch {
	case m.Unreachable != "":
		return absentTime
	case m.Is(store.RoleReplica) && r.Thorough:
		return answerTime
	case m.Is(store.RoleReplica):
		return replicaTime
	case r.Thorough:
		return thoroughTime
	}
	return answerTime
}

func (s *Surveyor) examine(ctx context.Context, id string, r admin.HealthRequest) (e health.Examination, err error) {
	if id == s.cfg.ID {
		return s.cfg.Examine(ctx, r), nil
	}
	err = s.ask(ctx, id, MethodExamine, r, &e)
	return e, err
}

func (s *Surveyor) ask(ctx context.Context, id, method string, req, res any) error {
	raw, err := json.Marshal(req)
	if err == nil {
		raw, err = s.cfg.Call(ctx, cluster.ServerID(id), method, raw)
	}
	if err != nil {
		return err
	}
	return json.Unmarshal(raw, res)
}

// Warnings are what another member warns of, whatever its program; none if it does not answer.
func (s *Surveyor) Warnings(ctx context.Context, id string) (warnings []string) {
	if s.ask(ctx, id, MethodWarnings, nil, &warnings) != nil {
		return nil
	}
	return warnings
}

// olderFindings asks in the ways that older programs know. MethodFindings has them try every checker, which is too much for each look.
func (s *Surveyor) olderFindings(ctx context.Context, n health.Node, thorough bool) (out []health.Finding) {
	if !thorough {
		return health.OlderProgram.Of(n.Name, s.Warnings(ctx, n.ID)...)
	}
	var found []admin.Finding
	if s.ask(ctx, n.ID, MethodFindings, nil, &found) != nil {
		return health.OlderProgram.Of(n.Name, append(s.Warnings(ctx, n.ID), n.Name+" cannot run health checks: it appears to run an older version, which does not test the scanners")...)
	}
	for _, f := range found {
		if f.Topic != "ready" && !strings.HasSuffix(f.Problem, " cannot be reached") { // the rules find these
			out = append(out, health.Finding{Code: f.Topic + ".older", Subject: n.Name, Severity: health.Warning,
				Problem: health.Text{EN: f.Problem, VI: f.Problem}, Remedy: health.Text{EN: f.Remedy, VI: f.Remedy}})
		}
	}
	return out
}

// ForOlderProgram is a node's answer to MethodFindings.
func ForOlderProgram(name string, e health.Examination) []admin.Finding {
	found := admin.Diagnose(health.Report{Findings: e.Findings}).Findings
	for i := range found {
		found[i].Nodes = nil // who asks fills them in
	}
	if e.NotReady != "" {
		found = append(found, admin.Finding{Topic: "ready", Problem: name + " is not accepting mail: " + e.NotReady, Remedy: "on " + name + ", run: quorumail status"})
	}
	return found
}
