package life

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sync/errgroup"

	"github.com/quorumail/quorumail/jepsen/client"
	"github.com/quorumail/quorumail/jepsen/db"
)

func TestWholeLife(t *testing.T) {
	if testing.Short() {
		t.Skip("starts real processes; run without -short")
	}
	first := buildToday(t)
	l := &life{rig: newRig(t, db.Config{Founder: first, Bin: successorOf(t, first), Install: true})}
	l.step("init, join twice", l.install)
	l.step("2,000 messages", l.fill)
	l.step("people begin to work", l.startWork)
	l.step("drain, undrain", l.drainLeader)
	l.step("rolling upgrade", l.upgrade)
	l.step("wipe one and replace it", l.replaceWiped)
	l.step("add a fourth", l.addFourth)
	l.step("remove the first", l.removeFirst)
	l.step("every mailbox at every node", func(ctx context.Context) { l.last = l.settle(ctx) })
	l.step("backup", l.backUp)
	l.step("destroy all, restore", func(ctx context.Context) { l.restore(ctx, l.backupDir()) })
	if !long() {
		return
	}
	l.step("two join the restored node", l.rejoin)
	l.step("people work again", l.startWork)
	l.step("every mailbox at every node", func(ctx context.Context) { l.last = l.settle(ctx) })
	l.step("encrypted backup at a target, destroy all, restore", l.throughTarget)
}

type life struct {
	*rig
	last mailboxes // as they were before the backup
}

func (l *life) install(ctx context.Context) {
	const safe = "The cluster can now tolerate 1 node failure without losing mail."
	nodes := l.Nodes()
	site, err := nodes[0].Install(ctx, "init", "postmaster@"+domain)
	must(l.t, err)
	if len(site.Invites) != 2 || site.Voters != 1 || site.Sentence == safe {
		l.t.Fatalf("init says %+v", site)
	}
	l.resting = append(l.resting, site.Account)
	// The postmaster's mailbox is compared like any other, so no letter may come to it.
	must(l.t, nodes[0].Insist(ctx, nil, "set", "health.alert_after", "1d"))
	must(l.t, nodes[0].Insist(ctx, nil, "set", "health.weekly_report", "false"))
	for i, token := range site.Invites {
		joined, err := nodes[i+1].Install(ctx, "join", token)
		must(l.t, err)
		if joined.Voters != i+2 || (joined.Sentence == safe) != (joined.Voters == 3) {
			l.t.Errorf("the join of node %d says %+v", i+2, joined)
		}
	}
	must(l.t, l.WaitWhole(ctx))
}

func (l *life) drainLeader(ctx context.Context) {
	leader, follower := l.leaderAndFollower(ctx)
	d, err := leader.Drain(ctx)
	must(l.t, err)
	if d.Cut != 0 || d.SessionsEnded == 0 {
		l.t.Errorf("the drain says %+v", d)
	}
	if code := l.readyz(ctx, leader); code != http.StatusServiceUnavailable {
		l.t.Errorf("/readyz of a drained node answers %d", code)
	}
	if s, err := client.DialSMTP(ctx, l.options, leader.Client()); err == nil {
		s.Close()
		l.t.Error("a drained node takes clients")
	}
	l.refused(ctx, follower, "quorum", "drain")
	l.letWork(ctx)
	must(l.t, leader.Undrain(ctx))
	s, err := client.DialSMTP(ctx, l.options, leader.Client())
	must(l.t, err)
	s.Close()
}

// leaderAndFollower never takes the first node for the follower.
func (l *life) leaderAndFollower(ctx context.Context) (leader, follower *db.Node) {
	leader, err := l.WaitLeader(ctx)
	must(l.t, err)
	if leader == l.Nodes()[1] {
		return leader, l.Nodes()[2]
	}
	return leader, l.Nodes()[1]
}

func (l *life) readyz(ctx context.Context, n *db.Node) int {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+n.Metrics()+"/readyz", nil)
	must(l.t, err)
	res, err := (&http.Transport{DialContext: l.lab.DialContext, DisableKeepAlives: true}).RoundTrip(req)
	must(l.t, err)
	defer res.Body.Close()
	return res.StatusCode
}

func (l *life) upgrade(ctx context.Context) {
	for _, n := range l.Nodes() {
		l.roll(ctx, n, l.Bin(), nextVersion)
	}
	must(l.t, l.FinishUpgrade(ctx))
}

func (l *life) replaceWiped(ctx context.Context) {
	leader, n := l.leaderAndFollower(ctx)
	must(l.t, n.Destroy())
	l.refused(ctx, n, "node replace", "serve")
	l.awaitStatus(ctx, leader, db.ExitRefused)
	must(l.t, l.ReplaceBy(ctx, n, n))
	l.awaitStatus(ctx, leader, 0)
}

func (l *life) awaitStatus(ctx context.Context, n *db.Node, exitCode int) {
	l.await(ctx, func() error {
		if err := n.Run(ctx, nil, "status"); db.ExitCode(err) != exitCode {
			return fmt.Errorf("status does not end with %d: %v", exitCode, err)
		}
		return nil
	})
}

func (l *life) addFourth(ctx context.Context) {
	_, err := l.Join(ctx)
	must(l.t, err)
	must(l.t, l.WaitWhole(ctx))
}

func (l *life) removeFirst(ctx context.Context) {
	must(l.t, l.Remove(ctx, l.Nodes()[0], l.Nodes()[3]))
}

func (l *life) backupDir() string { return filepath.Join(l.dir, "backup") }

// backUp goes through the youngest node, which got all from the others.
func (l *life) backUp(ctx context.Context) {
	n := l.Nodes()[2]
	must(l.t, n.Insist(ctx, nil, "backup", l.backupDir()))
}

func (l *life) throughTarget(ctx context.Context) {
	n, target, key := l.Nodes()[2], filepath.Join(l.dir, "target"), filepath.Join(l.dir, "age.key")
	must(l.t, os.Mkdir(target, 0o700))
	must(l.t, n.Insist(ctx, nil, "backup", "target", target, "--encrypt", "--age-key", key))
	must(l.t, n.Insist(ctx, nil, "backup", "now"))
	l.restore(ctx, target, "--age-key", key)
}

// restore keeps nothing of the cluster but the one file that the manual says to keep.
func (l *life) restore(ctx context.Context, from ...string) {
	key := filepath.Join(l.t.TempDir(), "secrets.key")
	must(l.t, os.Link(filepath.Join(l.Nodes()[2].Volume().Path(), "secrets.key"), key))
	for _, n := range l.Nodes() {
		must(l.t, n.Destroy())
	}
	n := l.Nodes()[0]
	must(l.t, n.Run(ctx, nil, append([]string{"restore", "--secrets-key", key}, from...)...))
	must(l.t, n.Start(ctx))
	must(l.t, n.WaitReady(ctx))
	restored := l.readAll(ctx, n)
	// A restore skips UIDs, for clients may know some that were given out after the backup.
	for _, before := range []mailboxes{l.last, l.filled} {
		for name, f := range before {
			f.UIDNext = max(f.UIDNext+1, restored[name].UIDNext)
			before[name] = f
		}
	}
	l.same(n, l.last, restored)
}

// rejoin lets both join at once.
func (l *life) rejoin(ctx context.Context) {
	var joins errgroup.Group
	for _, n := range l.Nodes()[1:] {
		joins.Go(func() error {
			var invite struct{ Token string }
			err := l.Nodes()[0].Insist(ctx, &invite, "invite")
			if err == nil {
				_, err = n.Install(ctx, "join", invite.Token)
			}
			return err
		})
	}
	must(l.t, joins.Wait())
	must(l.t, l.WaitWhole(ctx))
}
