package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/quorumail/quorumail/jepsen/disk/faultfs"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
)

// loopback takes an address of 127.0.0.0/8 for a test alone, as long as it runs.
func loopback(t testing.TB) string {
	t.Helper()
	ip, release, err := takeLoopback()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(release)
	return ip
}

// takeLoopback takes an address of 127.0.0.0/8 until it is released, or this process ends: fixed ports on an address of one's own cannot be taken by
// others, whatever else runs on this machine.
func takeLoopback() (ip string, release func(), err error) {
	dir, err := sharedFolder("quorumail-loopback")
	if err != nil {
		return "", nil, err
	}
	for {
		ip := fmt.Sprintf("127.%d.%d.%d", 1+rand.IntN(250), rand.IntN(256), 1+rand.IntN(250))
		path := filepath.Join(dir, ip)
		f, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o666)
		if err != nil {
			return "", nil, err
		}
		if syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) != nil {
			f.Close()
			continue
		}
		return ip, func() { _ = os.Remove(path); f.Close() }, nil
	}
}

// rig is a cluster of real processes, each on a disk that can crash.
type rig struct {
	t        *testing.T
	bin      string
	logStore string
	nodes    []*rigNode
	accounts []admin.AccountRequest
}

// rigNode is one node of a rig.
type rigNode struct {
	rig    *rig
	name   string
	ip     string
	dir    string // configuration, log and disk
	rng    *rand.Rand
	disk   *faultfs.Disk
	cmd    *exec.Cmd
	exited chan struct{}
	admin  *admin.Client
}

func (n *rigNode) smtp() string   { return n.ip + ":2525" }
func (n *rigNode) imap() string   { return n.ip + ":1143" }
func (n *rigNode) data() string   { return filepath.Join(n.dir, "data") }
func (n *rigNode) config() string { return filepath.Join(n.dir, "node.toml") }
func (n *rigNode) log() string    { return filepath.Join(n.dir, "log") }

// newRig starts a cluster and makes accounts u0@example.test and so on.
func newRig(t *testing.T, seed uint64, logStore string, nodes, accounts int) *rig {
	t.Helper()
	if testing.Short() {
		t.Skip("starts real processes; run without -short")
	}
	if err := faultfs.Supported(); err != nil {
		t.Skip(err)
	}
	bin, err := binary()
	if err != nil {
		t.Fatal(err)
	}
	f := takeFoundedRig(t, bin, rigKind{logStore, nodes, accounts})
	t.Cleanup(f.giveBack) // after its processes have ended
	dir := t.TempDir()
	r := &rig{t: t, bin: bin, logStore: logStore, accounts: f.accounts}
	t.Cleanup(r.close)
	for i, ip := range f.ips {
		n := r.node(dir, i, ip)
		n.rng = rand.New(rand.NewPCG(seed, uint64(i)))
		// The token is read around the mount: the backing folder holds what the program wrote.
		n.admin = admin.NewClient(n.ip+":7402", faultfs.Content(n.back()))
		if err := copyFolder(filepath.Join(f.dir, n.name, "data"), faultfs.Content(n.back())); err != nil {
			t.Fatal(err)
		}
		n.mount()
		n.writeConfig()
		n.start()
	}
	for _, n := range r.nodes {
		n.waitFor("vote", r.allVote)
	}
	return r
}

// node adds a node that has a folder below dir, and does not run yet.
func (r *rig) node(dir string, i int, ip string) *rigNode {
	name := fmt.Sprint("n", i+1)
	n := &rigNode{rig: r, name: name, ip: ip, dir: filepath.Join(dir, name)}
	r.nodes = append(r.nodes, n)
	return n
}

func (n *rigNode) back() string { return filepath.Join(n.dir, "disk") }

func (n *rigNode) writeConfig() {
	n.rig.t.Helper()
	text := fmt.Sprintf(`name = %q
hostname = "%s.example.test"
data_dir = %q
insecure_loopback_auth = true
[cluster]
listen = "%s:7400"
advertise = "%s:7400"
gossip_listen = "%s:7401"
[listeners]
smtp = "%s:2525"
submission = ""
submissions = ""
imap = "%s:1143"
imaps = ""
pop3 = "%s:1110"
pop3s = ""
managesieve = ""
https = "%s:8443"
admin = "%s:7402"
[raft]
log_store = %q
snapshot_entries = 24
[limits]
min_free_disk = "16MiB"
`, n.name, n.name, n.data(), n.ip, n.ip, n.ip, n.ip, n.ip, n.ip, n.ip, n.ip, n.rig.logStore)
	if err := os.WriteFile(n.config(), []byte(text), 0o600); err != nil {
		n.rig.t.Fatal(err)
	}
}

func (n *rigNode) mount() {
	n.rig.t.Helper()
	var err error
	n.disk, err = faultfs.Mount(faultfs.Config{Back: n.back(), Mount: n.data(), Journaled: n.rng.IntN(3) == 0, Seed: n.rng.Uint64()})
	if err != nil {
		n.rig.t.Fatal(err)
	}
}

func (n *rigNode) start(extra ...string) {
	n.rig.t.Helper()
	log, err := os.OpenFile(n.log(), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		n.rig.t.Fatal(err)
	}
	defer log.Close()
	n.cmd = endWithTests(exec.Command(n.rig.bin, append([]string{"serve", "--config", n.config()}, extra...)...))
	n.cmd.Stdout, n.cmd.Stderr = log, log
	if err := n.cmd.Start(); err != nil {
		n.rig.t.Fatal(err)
	}
	n.exited = make(chan struct{})
	go func(cmd *exec.Cmd, exited chan struct{}) { _ = cmd.Wait(); close(exited) }(n.cmd, n.exited)
}

// kill ends the process at once and waits until it is gone.
func (n *rigNode) kill() {
	if n.cmd == nil {
		return
	}
	_ = n.cmd.Process.Kill() // it may have ended on its own
	<-n.exited
}

// stop ends the process politely.
func (n *rigNode) stop() {
	n.rig.t.Helper()
	_ = n.cmd.Process.Signal(os.Interrupt) // if it has ended, the wait ends
	select {
	case <-n.exited:
	case <-longWait(n.rig.t):
		n.rig.t.Fatalf("%s does not stop; the end of its log:\n%s", n.name, n.tail())
	}
}

// powerLoss crashes the disk of a killed node, and makes it usable again.
func (n *rigNode) powerLoss() (faultfs.Keep, faultfs.Loss) {
	n.rig.t.Helper()
	keep := []faultfs.Keep{faultfs.KeepNone, faultfs.KeepNone, faultfs.KeepPrefix, faultfs.KeepPrefix, faultfs.KeepRandom, faultfs.KeepRandom, faultfs.KeepAll}[n.rng.IntN(7)]
	loss, err := n.disk.Crash(keep)
	if err != nil {
		n.rig.t.Fatal(err)
	}
	n.mount()
	return keep, loss
}

func (n *rigNode) call(method string, req, res any) error {
	ctx, cancel := context.WithDeadline(context.Background(), givesUp(n.rig.t))
	defer cancel()
	return n.admin.Call(ctx, method, req, res)
}

// waitFor polls the node's status until good says yes.
func (n *rigNode) waitFor(what string, good func(admin.Status) bool) {
	n.rig.t.Helper()
	for p := newPoller(n.rig.t); ; {
		var st admin.Status
		err := n.call("status", admin.Empty{}, &st)
		if err == nil && good(st) {
			return
		}
		select {
		case <-n.exited:
			n.rig.t.Fatalf("%s ended while the test waited for it to %s; the end of its log:\n%s", n.name, what, n.tail())
		default:
		}
		if !p.pause() {
			n.rig.t.Fatalf("%s did not %s (%v, %+v); the end of its log:\n%s", n.name, what, err, st, n.tail())
		}
	}
}

func (n *rigNode) ready() {
	n.rig.t.Helper()
	n.waitFor("serve", func(s admin.Status) bool { return s.Ready && s.Listeners["imap"] != "" && s.Listeners["smtp"] != "" })
}

func (n *rigNode) tail() string {
	raw, err := os.ReadFile(n.log())
	if err != nil {
		return err.Error()
	}
	return string(raw[max(0, len(raw)-3000):])
}

// join starts a node for the first time.
func (r *rig) join(n *rigNode) {
	r.t.Helper()
	if len(r.nodes) == 1 {
		n.start("--init")
	} else {
		var inv admin.InviteResponse
		if err := r.nodes[0].call("invite", admin.InviteRequest{ValidMinutes: 10}, &inv); err != nil {
			r.t.Fatal(err)
		}
		n.start("--join", inv.Token)
	}
	n.waitFor("vote", r.allVote)
}

// allVote tells whether a node is ready and sees all nodes of the rig vote.
func (r *rig) allVote(s admin.Status) bool {
	voters := 0
	for _, m := range s.Members {
		if m.Voter {
			voters++
		}
	}
	return s.Ready && voters == len(r.nodes)
}

func (r *rig) makeAccounts(accounts int) {
	r.t.Helper()
	r.create("domain.add", admin.DomainRequest{Name: "example.test"})
	for i := range accounts {
		a := admin.AccountRequest{Address: fmt.Sprintf("u%d@example.test", i), Password: "password of the rig"}
		r.create("account.add", a)
		r.accounts = append(r.accounts, a)
	}
}

// create adds an object that a test needs. It retries, because nodes that get little CPU time can
// be without a leader for longer than a call waits.
func (r *rig) create(method string, request any) {
	r.t.Helper()
	await(r.t, method, func() bool {
		err := r.nodes[0].call(method, request, nil)
		if errors.Is(err, store.ErrUnavailable) || errors.Is(err, store.ErrUnknownOutcome) {
			return false
		}
		if err != nil && !errors.Is(err, store.ErrExists) {
			r.t.Fatal(err)
		}
		return true
	})
}

// check demands that every invariant holds on every node, and that nodes at the same index have the same state.
func (r *rig) check() {
	r.t.Helper()
	for _, n := range r.nodes {
		if err := n.call("check", admin.Empty{}, nil); err != nil {
			r.t.Errorf("check of %s: %v", n.name, err)
		}
	}
	r.sameHash()
}

// sameHash compares the states of the nodes that the rig still has; "admin state-hash --all" would wait for members that are gone.
func (r *rig) sameHash() {
	r.t.Helper()
	for deadline := givesUp(r.t); ; time.Sleep(50 * time.Millisecond) { // polls until all are at one index
		seen := map[uint64]map[string]bool{}
		for _, n := range r.nodes {
			var h admin.StateHash
			if err := n.call("state-hash", admin.Empty{}, &h); err != nil {
				r.t.Errorf("state hash of %s: %v", n.name, err)
				return
			}
			if seen[h.Index] == nil {
				seen[h.Index] = map[string]bool{}
			}
			seen[h.Index][h.Hash] = true
		}
		if len(seen) == 1 {
			for index, hashes := range seen {
				if len(hashes) > 1 {
					r.t.Errorf("the nodes differ at index %d: %v", index, hashes)
				}
			}
			return
		}
		if time.Now().After(deadline) {
			r.t.Errorf("the nodes are never at one index: %v", seen)
			return
		}
	}
}

// close ends all processes and mounts.
func (r *rig) close() {
	for _, n := range r.nodes {
		n.kill()
		if n.disk != nil {
			if err := n.disk.Unmount(); err != nil {
				r.t.Error(err)
			}
		}
		if r.t.Failed() {
			r.t.Logf("the end of the log of %s:\n%s", n.name, n.tail())
		}
	}
}
