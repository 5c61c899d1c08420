package migration

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/moving"
	"github.com/quorumail/quorumail/ops/moving/intake"
	"github.com/quorumail/quorumail/ops/moving/remote"
	"github.com/quorumail/quorumail/ops/seal"
	"github.com/quorumail/quorumail/protocol/jmap/jmaptest"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/storepb"
)

const address, password = "an@example.test", "old password"

// oldServer is a moving.Source with one folder. No test connects to a real server.
type oldServer struct {
	messages int
	hangAt   int           // the message that never arrives; 0: none
	hanging  chan struct{} // closed when that message is requested
}

func (o *oldServer) Unit() moving.Unit { return moving.Messages }
func (o *oldServer) Close() error      { return nil }

func (o *oldServer) Folders(context.Context) ([]moving.Folder, []moving.Problem, error) {
	return []moving.Folder{{Name: "INBOX", Work: int64(o.messages)}}, []moving.Problem{{Where: "Shared", Reason: "left out", Note: true}}, nil
}

func (o *oldServer) Items(_ context.Context, _ moving.Folder, take func([]*moving.Item) error) error {
	var items []*moving.Item
	for n := 1; n <= o.messages; n++ {
		items = append(items, &moving.Item{Key: moving.NewKey(n), At: n, Work: 1, Date: time.Unix(1e9, 0)})
	}
	return take(items)
}

func (o *oldServer) Contents(ctx context.Context, _ moving.Folder, items []*moving.Item, take func(*moving.Item, io.Reader) error) error {
	for _, it := range items {
		if it.At == o.hangAt {
			close(o.hanging)
			<-ctx.Done()
			return ctx.Err()
		}
		if err := take(it, strings.NewReader(fmt.Sprintf("Subject: %d\r\n\r\nText.\r\n", it.At))); err != nil {
			return err
		}
	}
	return nil
}

type rig struct {
	*Service
	t       *testing.T
	old     *oldServer
	account store.AccountID
	cluster *jmaptest.Rig
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newRig(t *testing.T, format uint32) *rig {
	cluster, sealer := jmaptest.NewAt(t, "", format), &seal.Sealer{}
	key, err := seal.ParseKey(seal.RandomKey())
	must(t, err)
	sealer.Use(key)
	r := &rig{t: t, old: &oldServer{messages: 3, hanging: make(chan struct{})}, account: cluster.Account(address), cluster: cluster,
		Service: New(Config{Store: cluster.Store, Intake: intake.New(cluster.Store), Sealer: sealer, Now: time.Now, Logger: slog.New(slog.DiscardHandler)})}
	r.open = func(_ context.Context, c remote.Config) (moving.Source, error) {
		if c.Password != password {
			return nil, remote.ErrLoginRejected
		}
		return r.old, nil
	}
	return r
}

func request(password string) admin.MigrationRequest {
	return admin.MigrationRequest{Server: "old.invalid", Address: address, Password: password}
}

var selection = admin.MigrationSelection{Accounts: []string{address}}

func (r *rig) ok(_ admin.Empty, err error) { r.t.Helper(); must(r.t, err) }

func (r *rig) want(state string, imported int64) admin.Migration {
	r.t.Helper()
	all, err := r.list(r.t.Context(), admin.Empty{})
	if err != nil || len(all) != 1 || all[0].State != state || all[0].Imported != imported {
		r.t.Fatalf("want %s with %d messages: %+v, %v", state, imported, all, err)
	}
	return all[0]
}

func (r *rig) stored() job {
	v := r.cfg.Store.View()
	defer v.Close()
	row, err := jobs.Get(v, record.Site, keyOf(r.account))
	must(r.t, err)
	return row.Value
}

// leadUntilHang runs the queue until the old server hangs, and returns what waits for that leader.
func (r *rig) leadUntilHang(ctx context.Context) (wait func()) {
	r.old.hangAt = 2
	var leader sync.WaitGroup
	leader.Go(func() {
		if err := r.drain(ctx); err != nil {
			r.t.Error(err)
		}
	})
	<-r.old.hanging
	return func() { leader.Wait(); r.old.hangAt = 0 }
}

func TestNextLeaderContinuesAndFinalSyncDeletesThePassword(t *testing.T) {
	r, ctx := newRig(t, store.FormatMigrations), t.Context()
	r.ok(r.start(ctx, request(password)))
	if sealed := r.stored().Password; len(sealed) == 0 || bytes.Contains(sealed, []byte(password)) {
		t.Errorf("the password is stored as %q", sealed)
	}
	term, depose := context.WithCancel(ctx)
	wait := r.leadUntilHang(term)
	if _, err := r.start(ctx, request(password)); !errors.Is(err, store.ErrExists) {
		t.Errorf("a second start: %v", err)
	}
	depose()
	wait()
	r.want(admin.MigrationRunning, 0)

	must(t, r.drain(ctx))
	m := r.want(admin.MigrationCopied, 2) // the first leader copied one
	if list, err := r.listProblems(ctx, admin.MigrationID{ID: m.ID}); m.Done != 3 || err != nil || len(list) != 1 || list[0].Kind != "note" {
		t.Errorf("%+v with %+v, %v", m, list, err)
	}

	r.old.messages++
	final := admin.MigrationRunRequest{MigrationSelection: selection, Final: true}
	r.ok(r.runAgain(ctx, final))
	must(t, r.drain(ctx))
	r.want(admin.MigrationFinished, 1)
	if _, err := r.runAgain(ctx, final); r.stored().Password != nil || !errors.Is(err, store.ErrInvalid) {
		t.Errorf("after the final sync: %v", err)
	}
	r.ok(r.remove(ctx, selection))
	if r.stored().Account != 0 {
		t.Error("the job is still stored")
	}
}

func TestStopEndsTheRunAndRetryContinues(t *testing.T) {
	r, ctx := newRig(t, store.FormatMigrations), t.Context()
	r.ok(r.start(ctx, request(password)))
	wait := r.leadUntilHang(ctx)
	r.ok(r.stop(ctx, selection))
	wait()
	r.want(admin.MigrationStopped, 0)
	r.ok(r.runAgain(ctx, admin.MigrationRunRequest{MigrationSelection: selection}))
	must(t, r.drain(ctx))
	r.want(admin.MigrationCopied, 2)
}

func TestRemovingTheAccountEndsTheRunAndDeletesThePassword(t *testing.T) {
	r, ctx := newRig(t, store.FormatMigrations), t.Context()
	r.ok(r.start(ctx, request(password)))
	wait := r.leadUntilHang(ctx)
	must(t, r.sweep(ctx))
	r.want(admin.MigrationRunning, 0)
	r.cluster.Do(&storepb.Command{Op: &storepb.Command_RemoveAccount{RemoveAccount: &storepb.RemoveAccount{Account: uint64(r.account)}}})
	must(t, r.sweep(ctx))
	if r.stored().Password != nil {
		t.Fatal("the password is still stored")
	}
	wait()
}

func TestProtectedAccountIsNotMigratedAgain(t *testing.T) {
	r, ctx := newRig(t, store.FormatMigrations), t.Context()
	r.ok(r.start(ctx, request(password)))
	must(t, r.drain(ctx))
	r.protect = func(_ context.Context, account string) error {
		if account == address {
			return store.ErrDenied
		}
		return nil
	}
	for _, name := range []string{address, keyOf(r.account)} {
		again := admin.MigrationRunRequest{MigrationSelection: admin.MigrationSelection{Accounts: []string{name}}}
		if _, err := r.runAgain(ctx, again); !errors.Is(err, store.ErrDenied) {
			t.Errorf("%s: %v", name, err)
		}
	}
	r.want(admin.MigrationCopied, 3)
}

func TestWrongPasswordFailsWithItsCause(t *testing.T) {
	r := newRig(t, store.FormatMigrations)
	r.ok(r.start(t.Context(), request("wrong")))
	must(t, r.drain(t.Context()))
	if m := r.want(admin.MigrationFailed, 0); m.Failure.Cause != "login" {
		t.Errorf("%+v", m.Failure)
	}
}

func TestBadRequestsStartNothing(t *testing.T) {
	r := newRig(t, store.FormatMigrations)
	list := func(text string) admin.MigrationRequest {
		return admin.MigrationRequest{Server: "old.invalid", List: []byte(text)}
	}
	for want, request := range map[string]admin.MigrationRequest{
		"invalid server":                    {Server: "imap://old.invalid", Address: address, Password: password},
		"tenant and a client ID":            {Server: "old.invalid", Address: address, Password: password, ClientID: "id"},
		"longer than":                       request(strings.Repeat("x", maxJobTextBytes)),
		"no header row":                     list(address),
		"line 2 of the list: the password":  list("address\n" + address),
		"line 3 of the list: there is no":   list("address;password\n" + address + ";a\nnobody@example.test;b"),
		"line 3 of the list: an@example.te": list("address,user,password\n" + address + ",a,a\n" + address + ",b,b"),
	} {
		if _, err := r.start(t.Context(), request); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("want %q: %v", want, err)
		}
	}
	r.protect = func(context.Context, string) error { return store.ErrDenied }
	if _, err := r.start(t.Context(), request(password)); !errors.Is(err, store.ErrDenied) || r.stored().Account != 0 {
		t.Errorf("a protected account: %v", err)
	}
	if _, err := newRig(t, store.FormatMigrations-1).start(t.Context(), request(password)); err == nil || !strings.Contains(err.Error(), "upgrade") {
		t.Errorf("during an upgrade: %v", err)
	}
}

// The addresses are only classified: nothing is dialed.
func TestLoginsAreLimited(t *testing.T) {
	c := server{Address: "old.invalid:993", Security: remote.TLS}.login("an", password)
	if c.MaxMessageBytes != maxMessageBytes {
		t.Errorf("the size limit is %d", c.MaxMessageBytes)
	}
	for address, allowed := range map[string]bool{"192.0.2.1:993": true, "10.0.0.1:993": true, "169.254.7.7:993": false, "[fe80::7%eth0]:993": false} {
		if err := c.Dialer.Control("tcp", address, nil); (err == nil) != allowed {
			t.Errorf("%s: %v", address, err)
		}
	}
}
