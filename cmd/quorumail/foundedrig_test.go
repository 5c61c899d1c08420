package main

import (
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/quorumail/quorumail/ops/admin"
)

// foundedRig is what founded is for the clusters of rigs, whose nodes have addresses of their own.
type foundedRig struct {
	rigKind
	dir      string // of each node a folder, with its data
	ips      []string
	accounts []admin.AccountRequest
}

// rigKind is what rigs have in common that can be copies of one.
type rigKind struct {
	logStore        string
	nodes, accounts int
}

// idleRigs are those of which no copy runs.
var idleRigs struct {
	sync.Mutex
	all []*foundedRig // guarded by the mutex
}

// takeFoundedRig returns one that nobody else uses until it is given back.
func takeFoundedRig(t *testing.T, bin string, kind rigKind) *foundedRig {
	t.Helper()
	idleRigs.Lock()
	for i, f := range idleRigs.all {
		if f.rigKind == kind {
			idleRigs.all = append(idleRigs.all[:i], idleRigs.all[i+1:]...)
			idleRigs.Unlock()
			return f
		}
	}
	idleRigs.Unlock()
	return foundRig(t, bin, kind)
}

func (f *foundedRig) giveBack() {
	idleRigs.Lock()
	defer idleRigs.Unlock()
	idleRigs.all = append(idleRigs.all, f)
}

// foundRig founds a cluster on ordinary folders, and stops it.
func foundRig(t *testing.T, bin string, kind rigKind) *foundedRig {
	t.Helper()
	dir, err := os.MkdirTemp(filepath.Dir(bin), "rig-")
	if err != nil {
		t.Fatal(err)
	}
	f := &foundedRig{rigKind: kind, dir: dir}
	r := &rig{t: t, bin: bin, logStore: kind.logStore}
	t.Cleanup(r.close) // for one that was not founded in the end
	for i := range kind.nodes {
		ip, _, err := takeLoopback() // as long as this process lives
		if err != nil {
			t.Fatal(err)
		}
		f.ips = append(f.ips, ip)
		n := r.node(dir, i, ip)
		n.admin = admin.NewClient(ip+":7402", n.data())
		if err := os.MkdirAll(n.data(), 0o700); err != nil {
			t.Fatal(err)
		}
		n.writeConfig()
		r.join(n)
	}
	recovers(t, "changing the settings", func() error { return setFoundedSettings(r.nodes[0].admin) })
	r.makeAccounts(kind.accounts)
	for _, n := range r.nodes {
		n.waitFor("have all accounts", func(admin.Status) bool {
			return kind.accounts == 0 || n.call("account.show", admin.AccountRequest{Address: fmt.Sprintf("u%d@example.test", kind.accounts-1)}, nil) == nil
		})
	}
	for _, n := range r.nodes {
		n.stop()
	}
	f.accounts = r.accounts
	return f
}
