package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
)

// founded is the folder of a cluster that was founded once and stopped. Founding takes many seconds of waiting for nodes that join one by one; a
// copy of the folder serves within one. Nodes know each other by their ports, so only one copy runs at a time.
type founded struct {
	dir   string
	bin   string // the binary that created it
	nodes int
	ports *os.File // the lock of its ports
}

// idle are the founded clusters of which no copy runs.
var idle struct {
	sync.Mutex
	all []*founded // guarded by the mutex
}

// takeFounded returns a founded cluster that nobody else uses until it is given back.
func takeFounded(bin string, nodes int) (*founded, error) {
	idle.Lock()
	for i, f := range idle.all {
		if f.bin == bin && f.nodes == nodes {
			idle.all = append(idle.all[:i], idle.all[i+1:]...)
			idle.Unlock()
			return f, nil
		}
	}
	idle.Unlock()
	return foundCluster(bin, nodes)
}

func (f *founded) giveBack() {
	idle.Lock()
	defer idle.Unlock()
	idle.all = append(idle.all, f)
}

// foundCluster founds a cluster and stops it.
func foundCluster(bin string, nodes int) (*founded, error) {
	dir, err := os.MkdirTemp(filepath.Dir(bin), "founded-")
	if err != nil {
		return nil, err
	}
	for {
		ports, first, err := reservePorts()
		if err != nil {
			return nil, err
		}
		if err := planPorts(dir, first, nodes); err != nil {
			return nil, err
		}
		c := &devCluster{dir: dir}
		if err := c.start(bin, nodes, 0); err == nil {
			err := c.setFoundedSettings()
			if c.stop(); err != nil {
				return nil, err
			}
			return &founded{dir: dir, bin: bin, nodes: nodes, ports: ports}, nil
		} else if !portTaken(err) {
			return nil, err
		}
		// The lock stays: others need not try these ports.
	}
}

// foundedSettings are those in which a founded cluster differs from a site's.
var foundedSettings = map[string]string{
	"health.alert_after":    "1d",   // on a slow machine a finding lasts long enough for a letter to the first account, whose mail tests count
	"auth.argon2_memory":    "8MiB", // at their usual costs, hashes take a fifth of these tests' processor time
	"auth.argon2_passes":    "1",
	"auth.scram_iterations": "4096",
}

// setFoundedSettings sets them, and sets the passwords of "dev" again at the new costs.
func (c *devCluster) setFoundedSettings() error {
	node := c.adminOf(0)
	defer node.Close()
	if err := setFoundedSettings(node); err != nil {
		return err
	}
	for _, a := range c.Accounts {
		if err := node.Call(context.Background(), "account.passwd", admin.AccountRequest{Address: a.Address, Password: a.Password}, nil); err != nil {
			return fmt.Errorf("the password of %s: %w", a.Address, err)
		}
	}
	return nil
}

func setFoundedSettings(node *admin.Client) error {
	for name, value := range foundedSettings {
		if err := node.Call(context.Background(), "set", admin.SettingRequest{Name: name, Value: value}, nil); err != nil {
			return fmt.Errorf("set %s: %w", name, err)
		}
	}
	// The directory reads its settings twice a second. A hash at the old costs would only be slower.
	time.Sleep(600 * time.Millisecond)
	return nil
}

// portTaken tells whether a cluster did not start because another program has one of its ports.
func portTaken(err error) bool {
	return strings.Contains(err.Error(), "in use by another") || strings.Contains(err.Error(), "address already in use")
}

// portsOfACluster is how many ports each founded cluster has for itself.
const portsOfACluster = 100

// reservePorts takes ports that no other test of this machine is given, running or not. They lie below those that dev chooses by itself: a node that
// is down would else find its port taken by another test's. The kernel lets go of the lock however this process ends.
func reservePorts() (lock *os.File, first int, err error) {
	dir, err := sharedFolder("quorumail-ports")
	if err != nil {
		return nil, 0, err
	}
	for first = 10000; first+portsOfACluster <= 20000; first += portsOfACluster {
		lock, err := os.OpenFile(filepath.Join(dir, fmt.Sprint(first)), os.O_CREATE|os.O_RDWR, 0o666)
		if err != nil {
			return nil, 0, err
		}
		if syscall.Flock(int(lock.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) == nil {
			return lock, first, nil
		}
		lock.Close()
	}
	return nil, 0, errors.New("other tests hold all ports from 10000 to 19999")
}

// sharedFolder is a folder for locks that all users of the machine share, whatever the first one's umask.
func sharedFolder(name string) (string, error) {
	dir := filepath.Join(os.TempDir(), name)
	if err := os.MkdirAll(dir, 0o777); err != nil {
		return "", err
	}
	_ = os.Chmod(dir, 0o777) // it is another user's: then it is open already
	return dir, nil
}

// planPorts writes the plan that dev finds in its folder. It gives ports of its own choice to listeners that are not named here.
// The flags are those of dev that add a node.
func planPorts(dir string, first, stores int, flags ...string) error {
	roles := slices.Repeat([]store.Role{store.RoleStore}, stores)
	for _, role := range []store.Role{store.RoleWitness, store.RoleReplica} {
		if slices.Contains(flags, "--"+role.String()) {
			roles = append(roles, role)
		}
	}
	type node struct {
		Name  string         `json:"name"`
		Role  store.Role     `json:"role,omitempty"`
		Ports map[string]int `json:"ports"`
	}
	var plan struct {
		Nodes []node `json:"nodes"`
	}
	for i, role := range roles {
		n := node{fmt.Sprint("n", i+1), role, map[string]int{}}
		for _, listener := range []string{"cluster", "gossip", "smtp", "submission", "submissions", "lmtp", "imap", "imaps", "pop3", "pop3s", "managesieve", "ldap", "ldaps", "https", "http", "dns", "dns_tls", "admin", "metrics"} {
			n.Ports[listener] = first
			first++
		}
		plan.Nodes = append(plan.Nodes, n)
		if err := os.MkdirAll(filepath.Join(dir, n.Name), 0o700); err != nil {
			return err
		}
	}
	raw, err := json.Marshal(plan)
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, "dev.json"), raw, 0o600)
}

// copyFolder copies what nodes have stored, but not what tells of the processes that ran there.
func copyFolder(from, to string) error {
	return filepath.WalkDir(from, func(path string, e fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		rel, err := filepath.Rel(from, path)
		if err != nil {
			return err
		}
		switch to := filepath.Join(to, rel); {
		case e.IsDir():
			return os.MkdirAll(to, 0o700)
		case !e.Type().IsRegular() || e.Name() == "log" || e.Name() == "pid" || e.Name() == "dev.lock":
			return nil
		default:
			return copyFile(path, to)
		}
	})
}

// copyFile copies a file and keeps its holes: segments of the log are mostly that.
func copyFile(from, to string) error {
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer in.Close()
	out, err := os.OpenFile(to, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	buf, zeros, size := make([]byte, 64<<10), make([]byte, 64<<10), int64(0)
	for {
		n, err := io.ReadFull(in, buf)
		if n > 0 && !bytes.Equal(buf[:n], zeros[:n]) {
			if _, err := out.WriteAt(buf[:n], size); err != nil {
				return errors.Join(err, out.Close())
			}
		}
		size += int64(n)
		if err != nil {
			if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
				err = nil
			}
			return errors.Join(err, out.Truncate(size), out.Close())
		}
	}
}

// besideOthers lets a test run at the same time as others, unless it does already, or has changed the environment: tests with a cluster mostly wait.
func besideOthers(t testing.TB) {
	if t, ok := t.(*testing.T); ok {
		defer func() { _ = recover() }() // testing panics in both cases, before it does anything
		t.Parallel()
	}
}
