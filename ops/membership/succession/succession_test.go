package succession

import (
	"bytes"
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/cluster/transport"
	"github.com/quorumail/quorumail/internal/porttest"
	"github.com/quorumail/quorumail/ops/node/identity"
	"github.com/quorumail/quorumail/store"
)

var quiet = slog.New(slog.DiscardHandler)

// site is a cluster of the members a, b and c, none of which runs at first.
type site struct {
	t     *testing.T
	ca    *transport.CA
	nodes map[cluster.ServerID]*node
}

type node struct {
	dir, address string
	creds        identity.Credentials
	port         *transport.Port
	removed      cluster.ServerID // a node of whose removal it knows
	*Member
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func newSite(t *testing.T) *site {
	s := &site{t: t, ca: must(transport.NewCA("test")), nodes: map[cluster.ServerID]*node{}}
	for _, id := range []cluster.ServerID{"a", "b", "c"} {
		n := s.newNode(s.ca, id)
		n.address = s.listen(n, porttest.Reserve(t).String()) // the port stays open, but takes no connection yet
		s.nodes[id] = n
	}
	return s
}

func (s *site) newNode(ca *transport.CA, id cluster.ServerID) *node {
	key, request, err := transport.NewKey()
	n := &node{dir: s.t.TempDir(), creds: identity.Credentials{Cert: must(ca.SignNode(request, string(id))), Key: key, CA: ca.PEM()}}
	if err := errors.Join(err, n.creds.Save(n.dir)); err != nil {
		s.t.Fatal(err)
	}
	return n
}

func (s *site) listen(n *node, address string) string {
	n.port = must(transport.Open(transport.Config{Listen: address, CertPEM: n.creds.Cert, KeyPEM: n.creds.Key, CAPEM: n.creds.CA, Logger: quiet}))
	s.t.Cleanup(n.port.Close)
	return n.port.Addr().String()
}

// lose makes connections to the members fail at once.
func (s *site) lose(ids ...cluster.ServerID) {
	for _, id := range ids {
		s.nodes[id].port.Close()
	}
}

// start starts a member as a node does: it asks first.
func (s *site) start(id cluster.ServerID) *node {
	n := s.nodes[id]
	n.Member = must(NewMember(MemberConfig{ID: id, Name: string(id), DataDir: n.dir, Logger: quiet, Removed: func(id cluster.ServerID) bool { return id == n.removed }, Peers: func() (peers []Peer) {
		for other, o := range s.nodes {
			if other != id {
				peers = append(peers, Peer{ID: other, Addresses: []string{o.address}})
			}
		}
		return peers
	}}))
	n.Check(s.t.Context())
	n.port.Close()
	s.listen(n, n.address)
	n.port.Handle(transport.ProtoSuccession, n.Serve)
	go n.port.Serve()
	return n
}

// recover starts a successor of the node id, whose files are in dir.
func (s *site) recover(id cluster.ServerID, dir, address string) (*Successor, *node) {
	var others []cluster.Server
	for other, o := range s.nodes {
		if other != id {
			others = append(others, cluster.Server{ID: other, Address: o.address})
		}
	}
	n := s.newNode(must(transport.NewCA("recovered")), "new")
	if err := must(NewFormer(dir, id, others)).Save(n.dir); err != nil {
		s.t.Fatal(err)
	}
	successor := NewSuccessor(SuccessorConfig{Name: "new", Address: s.listen(n, address), DataDir: n.dir, Logger: quiet}, n.port)
	go n.port.Serve()
	return successor, n
}

// heed lets a member consider the claims that it has received, and reports whether it stops.
func (n *node) heed(t *testing.T) bool {
	select {
	case claim := <-n.claims:
		n.consider(t.Context(), claim)
	default:
	}
	return n.Notice() != nil
}

func wantFindings(t *testing.T, s *Successor, want ...string) {
	t.Helper()
	var got []string
	for _, f := range s.Findings() {
		got = append(got, f.Key())
	}
	if slices.Sort(got); !slices.Equal(got, want) {
		t.Errorf("findings: %q, want %q", got, want)
	}
}

func TestFormerMembersStopAndTellEachOther(t *testing.T) {
	s := newSite(t)
	s.lose("a", "b", "c")
	successor, recovered := s.recover("a", s.nodes["a"].dir, s.nodes["a"].address)
	if n := s.start("b").Notice(); n == nil || n.Original != "a" {
		t.Fatalf("notice: %+v", n)
	}
	successor.seek(t.Context())
	wantFindings(t, successor, "member.former-stopped:b")

	recovered.port.Close()
	if s.start("c").Notice() == nil {
		t.Error("c did not learn it from b")
	}
	s.lose("b", "c")
	if s.start("b").Notice() == nil {
		t.Error("b forgot it")
	}
	if n := must(loadNotice(s.nodes["b"].dir, "b-recovered")); n != nil {
		t.Error("the notice still applies after b's own recovery")
	}
}

func TestRunningMemberFindsItsSuccessor(t *testing.T) {
	s := newSite(t)
	s.lose("a", "b", "c")
	b := s.start("b")
	s.recover("a", s.nodes["a"].dir, s.nodes["a"].address)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if !b.AwaitNotice(ctx, func(cluster.ServerID) bool { return false }) {
		t.Error("b is still serving")
	}
}

func TestRehearsalStopsNobody(t *testing.T) {
	s := newSite(t)
	s.lose("a", "b", "c")
	b := s.start("b")
	rehearsal, _ := s.recover("a", s.nodes["a"].dir, "127.0.0.1:0")
	if rehearsal.seek(t.Context()); b.heed(t) {
		t.Fatal("b believed an unconfirmed copy while the original was down")
	}
	wantFindings(t, rehearsal, "member.former-serving:b")

	s.start("a")
	if err := rehearsal.Confirm(); err != nil {
		t.Fatal(err)
	}
	if rehearsal.seek(t.Context()); b.heed(t) {
		t.Fatal("b believed a copy although the original answers")
	}
	if rehearsal.seek(t.Context()); !rehearsal.running()[0].OriginalAlive {
		t.Error("the copy was not told of the original")
	}
}

func TestConfirmedSuccessorIsBelievedUntilTheOriginalReturns(t *testing.T) {
	s := newSite(t)
	s.lose("a", "b", "c")
	b := s.start("b")
	successor, _ := s.recover("a", s.nodes["a"].dir, "127.0.0.1:0")
	if err := successor.Confirm(); err != nil {
		t.Fatal(err)
	}
	if successor.seek(t.Context()); !b.heed(t) {
		t.Fatal("b is still serving")
	}
	if s.start("a").Notice() != nil {
		t.Error("the original believed that it was recovered")
	}
	if resume, err := b.AwaitOriginal(t.Context()); !resume || err != nil || must(loadNotice(b.dir, "b")) != nil {
		t.Errorf("b does not resume: %v", err)
	}
}

func TestOnlyMembersAreBelieved(t *testing.T) {
	s := newSite(t)
	s.lose("a", "b", "c")
	b := s.start("b")
	other := s.newNode(must(transport.NewCA("other")), "a")
	other.creds.CA = s.ca.PEM() // so that it is b who ends the handshake
	if err := other.creds.Save(other.dir); err != nil {
		t.Fatal(err)
	}
	for id, dir := range map[cluster.ServerID]string{"a": other.dir, "removed": s.newNode(s.ca, "removed").dir} {
		claimant, n := s.recover(id, dir, s.nodes["a"].address)
		if err := claimant.Confirm(); err != nil {
			t.Fatal(err)
		}
		claimant.seek(t.Context())
		if b.Check(t.Context()); b.heed(t) {
			t.Errorf("b believed %s", id)
		}
		n.port.Close()
	}
}

func TestRemovedNodeDoesNotStopAMemberThatMissedTheRemoval(t *testing.T) {
	s := newSite(t)
	s.lose("a", "b", "c")
	s.nodes["c"].removed = "a"
	s.start("c")
	s.recover("a", s.nodes["a"].dir, s.nodes["a"].address)
	if s.start("b").Notice() != nil {
		t.Error("b believed a removed node")
	}
}

func TestConfirmNeedsARecovery(t *testing.T) {
	n := newSite(t).nodes["a"]
	if err := NewSuccessor(SuccessorConfig{DataDir: n.dir, Logger: quiet}, n.port).Confirm(); !errors.Is(err, store.ErrConflict) {
		t.Error(err)
	}
}

func FuzzReadMessage(f *testing.F) {
	f.Add([]byte(`{"role":"successor","confirmed":true,"notice":{"original":"c"}}`))
	f.Fuzz(func(t *testing.T, raw []byte) {
		m, _ := readMessage(bytes.NewReader(raw))
		if n, ok := (answer{message: m, from: Peer{ID: "a"}}).claim(); ok && m.Role == roleSuccessor && n.Original != "a" {
			t.Errorf("a speaks for %q", n.Original)
		}
	})
}

func TestR4OnlyTheSuccessorGetsAFormerMembersMail(t *testing.T) {
	s := newSite(t)
	s.lose("a", "c")
	b := s.start("b")
	b.port.Handle(transport.ProtoSuccession, func(c transport.Conn) {
		b.ServeWithData(c, func(c net.Conn) { _, _ = io.Copy(c, io.LimitReader(c, 4)) })
	})
	dialB := func(from *Successor) (net.Conn, error) {
		members := from.Members()
		return members[slices.IndexFunc(members, func(m FormerMember) bool { return m.ID == "b" })].Dial(t.Context())
	}
	successor, _ := s.recover("a", s.nodes["a"].dir, s.nodes["a"].address)
	if _, err := dialB(successor); err == nil || !strings.Contains(err.Error(), "has not stopped serving") {
		t.Errorf("while b serves: %v", err)
	}
	b.Check(t.Context())
	c := must(dialB(successor))
	defer c.Close()
	must(io.WriteString(c, "mail"))
	if got := must(io.ReadAll(io.LimitReader(c, 4))); string(got) != "mail" {
		t.Errorf("the connection carried %q", got)
	}
	other, _ := s.recover("c", s.nodes["c"].dir, "127.0.0.1:0")
	if _, err := dialB(other); err == nil {
		t.Error("a recovered copy of another member gets the mail")
	}
}
