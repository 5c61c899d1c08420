package dev

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/durable"
)

// Node is one node as scripts see it: addresses are "127.0.0.1:port", "" for what is not there.
type Node struct {
	Name        string `json:"name"`
	Role        string `json:"role"` // store, witness or replica
	PID         int    `json:"pid"`
	Leader      bool   `json:"leader"`
	SMTP        string `json:"smtp"`
	Submission  string `json:"submission"`
	Submissions string `json:"submissions"`
	LMTP        string `json:"lmtp"`
	IMAP        string `json:"imap"`
	IMAPS       string `json:"imaps"`
	POP3        string `json:"pop3"`
	POP3S       string `json:"pop3s"`
	ManageSieve string `json:"managesieve"`
	LDAP        string `json:"ldap"`
	LDAPS       string `json:"ldaps"`
	HTTPS       string `json:"https"`
	HTTP        string `json:"http"`
	DNS         string `json:"dns"` // UDP and TCP
	DNSTLS      string `json:"dns_tls"`
	Admin       string `json:"admin"`
	AdminSocket string `json:"admin_socket"` // "unix:/path"
	Metrics     string `json:"metrics"`
}

// Account is an account that dev made.
type Account struct {
	Address  string `json:"address"`
	Password string `json:"password"`
}

// Description is the cluster as one JSON object.
type Description struct {
	Nodes    []Node    `json:"nodes"`
	Accounts []Account `json:"accounts"`
	Admin    Account   `json:"admin"`  // the one among them that administers all
	CA       string    `json:"ca"`     // path of the CA certificate
	Bin      string    `json:"bin"`    // path of the binary
	Config   string    `json:"config"` // path of node 1's configuration
	Page     string    `json:"page"`   // URL of the mail page, which leads to whichever node lives
}

// layout is what dev.json remembers between runs.
type layout struct {
	dir string

	Nodes    []placed  `json:"nodes"`
	Accounts []Account `json:"accounts"` // made already
	Formed   bool      `json:"formed"`   // the cluster is whole; from now on nodes only start
	Greeted  bool      `json:"greeted"`  // the first messages are delivered
	PagePort int       `json:"page_port"`

	HasCalendars bool `json:"has_calendars"` // the sample rooms and events exist
}

// placed is a node's fixed ports.
type placed struct {
	Name  string         `json:"name"`
	Role  store.Role     `json:"role,omitempty"` // with which it joined
	Ports map[string]int `json:"ports"`
}

// cachePercent of the machine's memory is for the caches of all nodes together: they share one machine, as the nodes of a real cluster do not.
const cachePercent = 20

var portNames = []string{"cluster", "gossip", "smtp", "submission", "submissions", "lmtp", "imap", "imaps", "pop3", "pop3s", "managesieve", "ldap", "ldaps", "https", "http", "dns", "dns_tls", "admin", "metrics"}

func (l *layout) path() string                    { return filepath.Join(l.dir, "dev.json") }
func (l *layout) nodeDir(name string) string      { return filepath.Join(l.dir, name) }
func (l *layout) configPath(name string) string   { return filepath.Join(l.dir, name, "node.toml") }
func (l *layout) dataDir(name string) string      { return filepath.Join(l.dir, name, "data") }
func (l *layout) logPath(name string) string      { return filepath.Join(l.dir, name, "log") }
func (l *layout) pidPath(name string) string      { return filepath.Join(l.dir, name, "pid") }
func (p placed) address(port string) string       { return "127.0.0.1:" + strconv.Itoa(p.Ports[port]) }
func (l *layout) find(name string) (placed, bool) { return findPlaced(l.Nodes, name) }

// adminSocket is "" where the path is too long for a socket, unix(7).
func (l *layout) adminSocket(name string) string {
	if path := filepath.Join(l.dir, name, "admin.sock"); len(path) <= 103 {
		return "unix:" + path
	}
	return ""
}

func findPlaced(nodes []placed, name string) (placed, bool) {
	for _, n := range nodes {
		if n.Name == name {
			return n, true
		}
	}
	return placed{}, false
}

// openLayout reads dev.json in dir, or plans a cluster of that shape on free ports when there is none. dir is absolute.
func openLayout(dir string, s shape) (*layout, error) {
	l := &layout{dir: dir}
	raw, err := os.ReadFile(l.path())
	if errors.Is(err, os.ErrNotExist) {
		return l, l.plan(s)
	}
	if err != nil {
		return nil, fmt.Errorf("read dev.json: %w", err)
	}
	if err := json.Unmarshal(raw, l); err != nil || len(l.Nodes) == 0 {
		return nil, fmt.Errorf("%s is corrupt (%v): delete the directory %s to start over", l.path(), err, dir)
	}
	if err := l.checkShape(s); err != nil {
		return nil, err
	}
	return l, l.givePorts()
}

func (l *layout) plan(s shape) error {
	roles, err := s.roles()
	if err != nil {
		return err
	}
	for i, role := range roles {
		p := placed{Name: "n" + strconv.Itoa(i+1), Role: role, Ports: map[string]int{}}
		l.Nodes = append(l.Nodes, p)
		if err := os.MkdirAll(l.nodeDir(p.Name), 0o700); err != nil {
			return fmt.Errorf("create the directory of node %s: %w", p.Name, err)
		}
	}
	return l.givePorts()
}

// givePorts gives every listener that has no port yet one that is free now, and keeps to it.
func (l *layout) givePorts() error {
	taken, changed := map[int]bool{}, false
	for _, n := range l.Nodes {
		for _, port := range n.Ports {
			taken[port] = true
		}
	}
	for _, n := range l.Nodes {
		for _, name := range portNames {
			if n.Ports[name] != 0 {
				continue
			}
			port, err := freePort(taken)
			if err != nil {
				return err
			}
			n.Ports[name], changed = port, true
		}
	}
	if !changed {
		return nil
	}
	return l.save()
}

// freePort finds a port that is free now, below the range that the kernel gives to outgoing connections, so that none of those can
// sit on it while a node is down. The ports of a cluster lie side by side: scattered, two clusters that are laid out at once would often share one.
func freePort(taken map[int]bool) (int, error) {
	last := 0
	for port := range taken {
		last = max(last, port)
	}
	if last == 0 {
		last = rand.IntN(10000)
	}
	for i := range 10000 {
		port := 20000 + (last+i)%10000
		if taken[port] || checkPort(port) != nil {
			continue
		}
		taken[port] = true
		return port, nil
	}
	return 0, errors.New("found no free port between 20000 and 29999 on 127.0.0.1")
}

// checkPort looks whether a port is free, for TCP and, as gossip needs it, for UDP.
func checkPort(port int) error {
	address := "127.0.0.1:" + strconv.Itoa(port)
	tcp, err := net.Listen("tcp", address)
	if err != nil {
		return err
	}
	udp, err := net.ListenPacket("udp", address)
	if err != nil {
		return errors.Join(err, tcp.Close())
	}
	return errors.Join(udp.Close(), tcp.Close())
}

// checkPorts says clearly which port somebody else holds.
func (l *layout) checkPorts() error {
	for _, n := range l.Nodes {
		for _, name := range portNames {
			if err := checkPort(n.Ports[name]); err != nil {
				return fmt.Errorf("port %d, which node %s uses for %s, is in use by another program: stop that program, or choose another directory with --dir",
					n.Ports[name], n.Name, name)
			}
		}
	}
	return nil
}

func (l *layout) save() error {
	raw, err := json.MarshalIndent(l, "", "  ")
	if err != nil {
		return fmt.Errorf("encode dev.json: %w", err)
	}
	if err := durable.WriteFile(l.path(), append(raw, '\n'), 0o600); err != nil {
		return fmt.Errorf("write dev.json: %w", err)
	}
	return nil
}

// pid is the process that runs a node now, 0 for none.
func (l *layout) pid(name string) int {
	raw, err := os.ReadFile(l.pidPath(name))
	if err != nil {
		return 0
	}
	pid, err := strconv.Atoi(strings.TrimSpace(string(raw)))
	if err != nil || !runsNode(pid, l.configPath(name)) {
		return 0
	}
	return pid
}

// runsNode tells whether pid is a node with that configuration, and not a later process that was given the same number.
func runsNode(pid int, configPath string) bool {
	for range 100 {
		cmdline, err := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid))
		if err != nil {
			return false
		}
		if len(cmdline) > 0 {
			return slices.Contains(strings.Split(string(cmdline), "\x00"), configPath)
		}
		// A process that ended and was not collected has no command line any more; one that the kernel is just starting has none yet.
		if ended(pid) {
			return false
		}
		time.Sleep(10 * time.Millisecond)
	}
	return false
}

// ended tells whether a process only waits to be collected, or is gone.
func ended(pid int) bool {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return true
	}
	// The state follows the name, which stands in brackets and may hold some itself, proc(5).
	_, state, _ := strings.Cut(string(stat[bytes.LastIndexByte(stat, ')')+1:]), " ")
	return strings.HasPrefix(state, "Z") || strings.HasPrefix(state, "X")
}

func (l *layout) writeConfig(p placed, also string) error {
	text := fmt.Sprintf(`# Written by "quorumail dev".
name = %q
hostname = %q
data_dir = %q
insecure_loopback_auth = true

[cluster]
listen = %q
advertise = %q
gossip_listen = %q

[listeners]
smtp = %q
submission = %q
submissions = %q
lmtp = %q
imap = %q
imaps = %q
pop3 = %q
pop3s = %q
managesieve = %q
ldap = %q
ldaps = %q
https = %q
http = %q
dns = %q
dns_tls = %q
admin = %q
admin_socket = %q
metrics = %q

[limits]
min_free_disk = "256MiB"
cache = "%d%%"
`, p.Name, p.Name+".example.test", l.dataDir(p.Name), p.address("cluster"), p.address("cluster"), p.address("gossip"),
		p.address("smtp"), p.address("submission"), p.address("submissions"), p.address("lmtp"), p.address("imap"), p.address("imaps"), p.address("pop3"), p.address("pop3s"),
		p.address("managesieve"), p.address("ldap"), p.address("ldaps"),
		p.address("https"), p.address("http"), p.address("dns"), p.address("dns_tls"), p.address("admin"), l.adminSocket(p.Name), p.address("metrics"),
		max(1, cachePercent/len(l.Nodes)))
	if err := os.WriteFile(l.configPath(p.Name), []byte(text+also), 0o600); err != nil {
		return fmt.Errorf("write the configuration of node %s: %w", p.Name, err)
	}
	return nil
}
