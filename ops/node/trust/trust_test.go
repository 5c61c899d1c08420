package trust

import (
	"bytes"
	"context"
	"crypto/x509"
	"errors"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/cluster/transport"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/node/identity"
	"github.com/quorumail/quorumail/ops/seal"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state/statetest"
	"github.com/quorumail/quorumail/store/storepb"
)

// site is two nodes with real ports and folders, on one state. Both believe that they lead.
type site struct {
	*statetest.Alone
	t      *testing.T
	first  *transport.CA
	sealer seal.Sealer
	nodes  [2]*Keeper
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](v T, err error) T {
	check(err)
	return v
}

func newSite(t *testing.T) *site {
	s := &site{Alone: statetest.New(t), t: t}
	s.Now = time.Now()
	s.sealer.Use(must(seal.ParseKey(seal.RandomKey())))
	s.found()
	s.nodes = [2]*Keeper{s.newNode(statetest.ServerA, s.first.PEM()), s.newNode(statetest.ServerB, s.first.PEM())}
	return s
}

func (s *site) found() {
	s.first = must(transport.NewCA("test"))
	for name, value := range map[string][]byte{identity.CACertSecret: s.first.PEM(), identity.CAKeySecret: must(s.first.KeyPEM())} {
		s.Do(&storepb.Command{Op: &storepb.Command_PutSecret{PutSecret: &storepb.PutSecret{Name: name, Value: value}}})
	}
}

// newNode has a certificate of the first CA.
func (s *site) newNode(id string, roots []byte) *Keeper {
	key, request, err := transport.NewKey()
	check(err)
	dir := s.t.TempDir()
	check(identity.Credentials{Cert: must(s.first.SignNode(request, id)), Key: key, CA: roots}.Save(dir))
	return s.start(cluster.ServerID(id), dir)
}

func (s *site) start(id cluster.ServerID, dir string) *Keeper {
	c, log := must(identity.LoadCredentials(dir)), slog.New(slog.DiscardHandler)
	port := must(transport.Open(transport.Config{Listen: "127.0.0.1:0", CertPEM: c.Cert, KeyPEM: c.Key, CAPEM: c.CA, Logger: log}))
	s.t.Cleanup(port.Close)
	k := New(Config{ID: id, DataDir: dir, Credentials: c, Port: port, Store: s, Sealer: &s.sealer, Logger: log,
		IsLeader: func() bool { return true }, OnSigner: func(*transport.CA) {}, Now: func() time.Time { return s.Now },
		Call: func(ctx context.Context, to cluster.ServerID, method string, _ []byte) ([]byte, error) {
			line := s.line(port, to)
			defer line.Close()
			res, _, err := line.Call(ctx, method, nil)
			return res, err
		}})
	port.Handle(transport.ProtoRPC, func(c transport.Conn) {
		transport.ServeCalls(s.t.Context(), c, func(ctx context.Context, _, _ string, _ []byte) ([]byte, error) { return k.Answer(ctx, "", nil) })
	})
	go port.Serve()
	return k
}

func (s *site) line(from *transport.Port, to cluster.ServerID) *transport.Caller {
	k := s.nodes[0]
	if k.cfg.ID != to {
		k = s.nodes[1]
	}
	return transport.NewCaller(s.t.Context(), func(ctx context.Context) (net.Conn, error) {
		return from.Dial(ctx, transport.ProtoRPC, string(to), k.cfg.Port.Addr().String())
	})
}

func (s *site) restart(i int) {
	cfg := s.nodes[i].cfg
	cfg.Port.Close()
	s.nodes[i] = s.start(cfg.ID, cfg.DataDir)
}

func (s *site) connected() {
	s.t.Helper()
	for i, k := range s.nodes {
		if _, err := k.cfg.Call(s.t.Context(), s.nodes[1-i].cfg.ID, Method, nil); err != nil {
			s.t.Fatalf("node %d is cut off at step %q: %v", i, s.state().Step, err)
		}
	}
}

func (s *site) state() snapshot { return must(s.nodes[0].read()) }
func (s *site) begin()          { must(s.nodes[0].rotate(s.t.Context(), admin.Empty{})) }

func (s *site) finish() {
	for i := 0; s.state().Step != ""; i++ {
		if i == 100 {
			s.t.Fatalf("the rotation does not end: %+v", s.nodes[0].askAll(s.t.Context(), s.state()))
		}
		s.nodes[i%2].round(s.t.Context())
	}
}

func TestEachStepWaitsForANodeThatIsDownAndLetsItBackIn(t *testing.T) {
	s := newSite(t)
	for i, step := range []admin.RotationStep{admin.StepTrust, admin.StepSwitch, admin.StepRetire} {
		s.begin() // after the first time it changes nothing
		up, down := i%2, 1-i%2
		s.nodes[down].cfg.Port.Close()
		s.nodes[up].round(t.Context())
		if found := s.nodes[up].Findings(""); len(found) != 1 || found[0].Subject != []string{"n1", "n2"}[down] {
			t.Errorf("at %s the findings are %v", step, found)
		}
		s.restart(down)
		s.restart(up)
		s.connected()
		s.nodes[up].round(t.Context())
		if got := s.state().Step; got != step {
			t.Fatalf("the step is %q before all have taken %q", got, step)
		}
		s.nodes[down].round(t.Context())
		s.connected()
	}
	if got := s.state(); got.Step != "" || got.Rotations != 1 || got.signer.Pin() == s.first.Pin() {
		t.Errorf("it ends at %q after %d rotations", got.Step, got.Rotations)
	}
}

func TestOldKeyCountsNoMore(t *testing.T) {
	s := newSite(t)
	left := s.newNode("cccccccccccccccc", s.first.PEM())
	open := s.line(left.cfg.Port, statetest.ServerA)
	defer open.Close()
	_, _, err := open.Call(t.Context(), Method, nil)
	check(err)
	s.begin()
	s.finish()
	if _, _, err := open.Call(t.Context(), Method, nil); err == nil {
		t.Error("a connection from before goes on")
	}
	if _, err := left.cfg.Call(t.Context(), statetest.ServerA, Method, nil); !errors.Is(err, transport.ErrSuperseded) {
		t.Errorf("a node that was left out hears %v", err)
	}
	knowing := s.newNode(statetest.ServerB, append(s.first.PEM(), s.state().roots...))
	if _, err := knowing.cfg.Call(t.Context(), statetest.ServerA, Method, nil); err == nil {
		t.Error("a certificate of the old key is accepted")
	}
}

func TestInvitesAndMailClientsOutlastRotations(t *testing.T) {
	s := newSite(t)
	for range transport.MaxFormerCAs {
		s.begin()
		s.finish()
	}
	must(transport.DialJoin(t.Context(), s.nodes[0].cfg.Port.Addr().String(), s.first.Pin())).Close()
	if pins := must(s.nodes[0].held.Pins()); len(pins) != transport.MaxFormerCAs+1 {
		t.Errorf("the node knows the pins %v", pins)
	}
	signer := s.state().signer
	chain := must(signer.SignServer(must(transport.Request(s.nodes[0].held.Key)), s.Now, s.Now.Add(time.Hour), "mail.example.test"))
	for _, ca := range []*transport.CA{s.first, signer} {
		o := x509.VerifyOptions{Roots: x509.NewCertPool(), Intermediates: x509.NewCertPool()}
		o.Roots.AddCert(ca.Cert)
		o.Intermediates.AppendCertsFromPEM(chain)
		if _, err := must(transport.ParseCertificate(chain)).Verify(o); err != nil {
			t.Errorf("who trusts %s: %v", ca.Cert.Subject, err)
		}
	}
}

func TestKeysRenewByThemselvesWhateverTheClockSays(t *testing.T) {
	s := newSite(t)
	for _, c := range []struct {
		days, rotations int
		renews          bool
	}{{days: 89}, {days: 2, renews: true}, {days: 1}, {days: -50 * 365, renews: true}, {days: 1}, {days: 69 * 365, renews: true, rotations: 1}, {days: 1, rotations: 1}} {
		before := s.nodes[0].held.Key
		s.Now = s.Now.AddDate(0, 0, c.days)
		s.nodes[0].round(t.Context())
		s.finish()
		s.restart(0)
		s.connected()
		if renewed := !bytes.Equal(before, s.nodes[0].held.Key); renewed != c.renews || s.state().Rotations != c.rotations {
			t.Errorf("%+v: renewed %v, %d rotations", c, renewed, s.state().Rotations)
		}
	}
}

func TestReplacementThatWasCutOffIsFinished(t *testing.T) {
	s := newSite(t)
	dir := s.nodes[0].cfg.DataDir
	key := filepath.Join(dir, "node.key")
	check(errors.Join(os.Remove(key), os.Mkdir(key, 0o700))) // so that this one of the files cannot be written
	s.Now = s.Now.Add(renewAfter)
	if s.nodes[0].follow(t.Context()) == nil {
		t.Fatal("the key was written")
	}
	check(os.Remove(key))
	s.restart(0)
	s.connected()
	check(s.nodes[0].follow(t.Context()))
	if identity.Replacing(dir) || !bytes.Equal(must(os.ReadFile(key)), s.nodes[0].held.Key) {
		t.Error("the files are not what the node uses")
	}
}

func TestNothingChangesOnAStaleStateOrAnOldVersion(t *testing.T) {
	s := newSite(t)
	k, stale, old := s.nodes[0], s.state(), s.state()
	old.version = store.FormatMaintenance - 1
	if k.begin(t.Context(), old) == nil {
		t.Error("a rotation began beside older programs")
	}
	s.begin()
	begun := s.state().revision
	if err := k.begin(t.Context(), stale); err != nil || s.state().revision != begun {
		t.Errorf("a second beginning: %v", err)
	}
	s.BarrierError = store.ErrUnavailable
	if k.follow(t.Context()) == nil || !bytes.Equal(k.held.CA, s.first.PEM()) {
		t.Error("the node followed a state that may be old")
	}
}

func TestRestoredClusterIgnoresTheRecord(t *testing.T) {
	s := newSite(t)
	s.begin()
	s.finish()
	s.begin()
	s.found()
	if got := s.state(); got.Step != "" || !bytes.Equal(got.roots, s.first.PEM()) {
		t.Error("it trusts a CA of the former cluster")
	}
	if s.begin(); s.state().Step != admin.StepTrust {
		t.Error("it cannot begin a rotation of its own")
	}
}

func TestRenewalThatKeepsFailingIsAFinding(t *testing.T) {
	s := newSite(t)
	k := s.nodes[0]
	s.Now, s.BarrierError = s.Now.Add(renewAfter), store.ErrUnavailable
	for range failuresToTell {
		if found := k.Findings("n1"); len(found) != 0 {
			t.Fatalf("too early: %v", found)
		}
		k.round(t.Context())
	}
	if found := k.Findings("n1"); len(found) != 1 || found[0].Code != "ca.renewal" {
		t.Errorf("while it fails: %v", found)
	}
	s.BarrierError = nil
	k.round(t.Context())
	if found := k.Findings("n1"); len(found) != 0 {
		t.Errorf("renewed: %v", found)
	}
}
