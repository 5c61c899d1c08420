package container

import (
	"context"
	"crypto/cipher"
	"encoding/json"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/quorumail/quorumail/internal/porttest"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/node/identity"
)

func TestInitVariablePermitsOneVolumeOnce(t *testing.T) {
	c := newContainer(t, "QUORUMAIL_INIT_ADDRESS=a@example.org")
	id, err := c.volumeID()
	must(t, err)
	c.env[varInit] = id
	_, err = c.permittedAccount()
	wantError(t, err, "requires QUORUMAIL_INIT_PASSWORD_FILE")
	c.env[varInitPassword] = " with spaces \r\n"
	if a, err := c.permittedAccount(); a == nil || a.password != " with spaces " {
		t.Errorf("on its volume: %v, %v", a, err)
	}
	must(t, c.removeVolumeID())
	if a, err := c.permittedAccount(); a != nil || err != nil {
		t.Errorf("on a new volume: %v, %v", a, err)
	}
}

func TestCreationNeedsEveryPeerToBeEmpty(t *testing.T) {
	peer := newContainer(t)
	server := httptest.NewServer(peer.controlHandler())
	defer server.Close()
	c := newContainer(t, "QUORUMAIL_CLUSTER_ADVERTISE=127.0.0.1", "QUORUMAIL_PEERS="+porttest.Reserve(t).String()+","+server.Listener.Addr().String())
	must(t, c.awaitEmptyPeers(t.Context()))

	must(t, os.Mkdir(peer.Config.DataDir, 0o700))
	must(t, os.WriteFile(filepath.Join(peer.Config.DataDir, identity.JoiningFile), nil, 0o600))
	wantError(t, c.awaitEmptyPeers(t.Context()), "not creating a second cluster")
	copied := newContainer(t, "QUORUMAIL_CLUSTER_ADVERTISE=127.0.0.1", "QUORUMAIL_PEERS="+server.Listener.Addr().String())
	wantError(t, copied.awaitEmptyPeers(t.Context()), "not creating a second cluster") // it takes the peer's entry for its own

	server.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	wantError(t, c.awaitEmptyPeers(ctx), "no answer")
}

func TestVolumeWithoutIdentity(t *testing.T) {
	c := newContainer(t)
	dir := c.Config.DataDir
	must(t, os.Mkdir(dir, 0o700))
	_, err := identity.Found(dir, "mail1")
	must(t, err)
	must(t, os.Remove(filepath.Join(dir, identity.File)))
	if !c.empty() {
		t.Error("an interrupted creation cannot be repeated")
	}
	must(t, os.Remove(filepath.Join(dir, identity.CAKeyFile))) // as on a node that has run
	wantError(t, c.found(t.Context()), "holds data")
	wantError(t, c.awaitNode(t.Context()), "node.json is missing")
}

func TestForeignConfigurationIsNotOverwritten(t *testing.T) {
	c := newContainer(t)
	must(t, os.WriteFile(c.options.ConfigFile, []byte(`name = "mine"`), 0o600))
	wantError(t, c.writeConfig(), "was not generated")
}

func TestTokenExchange(t *testing.T) {
	tokens := &tokenServer{env: environment{varJoinSecret: testSecret}, recent: map[[32]byte]time.Time{},
		issue: func(_ context.Context, r tokenRequest) (string, error) { return "token for " + r.Name, nil }}
	ask := func(h handler, key cipher.AEAD) (string, error) {
		server := httptest.NewServer(h)
		defer server.Close()
		return newContainer(t, "QUORUMAIL_PEERS=mail1,"+server.Listener.Addr().String()).requestToken(t.Context(), key)
	}
	key, _ := tokens.env.joinKey()
	if token, err := ask(tokens.answer, key); token != "token for mail1" {
		t.Errorf("got %q, %v", token, err)
	}
	otherKey, _ := environment{varJoinSecret: testSecret + "0"}.joinKey()
	_, err := ask(tokens.answer, otherKey)
	wantError(t, err, "different join secret")
	_, err = ask(func(_ context.Context, question []byte) ([]byte, error) { return question, nil }, key)
	wantError(t, err, "authentication failed")

	question := func(age time.Duration) []byte {
		plain, _ := json.Marshal(tokenRequest{Time: time.Now().Add(-age)})
		return key.Seal(nil, nil, plain, nil)
	}
	fresh := question(0)
	for _, tc := range []struct {
		question []byte
		want     string
	}{{fresh, ""}, {fresh, "repetition"}, {question(time.Hour), "clocks differ"}, {nil, "different join secret"}} {
		_, err = tokens.answer(t.Context(), tc.question)
		wantError(t, err, tc.want)
	}
}

func TestOnlyAStoppedNamesakeIsReplaced(t *testing.T) {
	members := []admin.Member{{ID: "1", Name: "up", Address: "up:7400", Alive: true}, {ID: "2", Name: "down", Address: "down:7400"}}
	requester := newContainer(t)
	own, other := httptest.NewServer(requester.controlHandler()), httptest.NewServer(newContainer(t).controlHandler())
	defer own.Close()
	defer other.Close()
	for _, tc := range []struct{ name, address, control, id, err string }{
		{name: "new", address: "new:7400"},
		{name: "down", address: "down:7400", control: own.Listener.Addr().String(), id: "2"},
		{name: "down", address: "down:7400", control: other.Listener.Addr().String(), err: "another container"},
		{name: "down", address: "down:7400", control: porttest.Reserve(t).String(), err: "cannot reach"},
		{name: "up", address: "up:7400", err: "still running"},
		{name: "down", address: "new:7400", err: "node replace down"},
		{name: "new", address: "down:7400", err: "node replace down"},
	} {
		id, err := predecessor(t.Context(), members, tokenRequest{Name: tc.name, Address: tc.address, Control: tc.control, Instance: requester.instance})
		if wantError(t, err, tc.err); id != tc.id {
			t.Errorf("%+v: replaces %q", tc, id)
		}
	}
}

func TestReadinessWaitsForVoteAndMissedMail(t *testing.T) {
	status := func(voter bool, missing int) admin.Status {
		return admin.Status{ID: "1", Ready: true, Missing: missing, Members: []admin.Member{{ID: "1", Voter: voter}}}
	}
	var r, stalled readiness
	start := time.Now()
	later := start.Add(2 * stallTimeout)
	wantError(t, r.evaluate(status(false, 0), start), "not a voter")
	wantError(t, r.evaluate(status(true, 9), start), "fetching")
	wantError(t, r.evaluate(status(true, 8), later), "fetching")
	wantError(t, r.evaluate(status(true, 0), later), "")
	wantError(t, r.evaluate(status(true, 1), later), "") // a message in transit
	wantError(t, r.evaluate(admin.Status{NotReady: "no quorum"}, later), "no quorum")

	wantError(t, stalled.evaluate(status(true, 1), start), "fetching")
	wantError(t, stalled.evaluate(status(true, 1), later), "")
}
