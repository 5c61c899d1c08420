package ui_test

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/miekg/dns"

	"github.com/quorumail/quorumail/queue/route/routetest"
)

// atExit ends what all tests share.
var atExit []func()

func TestMain(m *testing.M) {
	if err := schedule.raiseLimit(); err != nil {
		panic(err)
	}
	m.Run()
	for _, end := range slices.Backward(atExit) {
		end()
	}
}

// cluster is three nodes of the real program, which all tests share.
type cluster struct {
	Nodes    []*clusterNode
	dir, bin string
	env      []string // of the nodes, also of those that "dev restart" starts
	client   *http.Client
	serial   atomic.Int32 // of the last account
}

type clusterNode struct {
	Name, HTTPS, SMTP, IMAP, Submission, Admin string
	PID                                        int

	killed atomic.Bool
}

// clusterSettings keep background work out of the tests' counts, and make passwords cheap.
var clusterSettings = map[string]string{
	"health.alert_after":    "1d", // alerts and reports would arrive in an administrator's inbox
	"health.weekly_report":  "no",
	"spam.auto_learn":       "no", // it would add starred mail to an account's training data at any time
	"auth.argon2_memory":    "8MiB",
	"auth.argon2_passes":    "1",
	"auth.scram_iterations": "4096",
}

var sharedCluster = sync.OnceValues(func() (*cluster, error) {
	dir, err := os.MkdirTemp("", fmt.Sprint("quorumail-test-", os.Getpid(), "-"))
	if err != nil {
		return nil, err
	}
	atExit = append(atExit, func() { os.RemoveAll(dir) })
	c := &cluster{dir: filepath.Join(dir, "dev")}
	if c.bin, err = serverBinary(dir); err != nil {
		return nil, err
	}
	also := filepath.Join(dir, "also.toml")
	if err := serveEmptyDNS(also); err != nil {
		return nil, err
	}
	if err := trustMockServers(dir); err != nil {
		return nil, err
	}
	c.env = append(os.Environ(), "QUORUMAIL_LOCAL_SCANNERS=rspamd="+servePingingRspamd(), "SSL_CERT_FILE="+filepath.Join(dir, trustedFile))
	c.client = &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, ForceAttemptHTTP2: true}}
	if err := c.start(also); err != nil {
		return nil, err
	}
	return c, c.configure()
})

// serveEmptyDNS keeps the nodes on this machine: it starts a name server that knows no name, and writes the configuration for it.
func serveEmptyDNS(configPath string) error {
	conn, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	atExit = append(atExit, func() { conn.Close() })
	go dns.ActivateAndServe(nil, conn, dns.HandlerFunc(func(w dns.ResponseWriter, question *dns.Msg) {
		answer := new(dns.Msg).SetRcode(question, dns.RcodeNameError)
		if zone := published.Load(); zone != nil {
			answer, _ = zone.Exchange(context.Background(), netip.AddrPort{}, question, false) // only a zone that is told to be silent fails
		}
		answer.RecursionAvailable = true
		w.WriteMsg(answer)
	}))
	return os.WriteFile(configPath, fmt.Appendf(nil, "\n[dns]\nservers = %q\n", conn.LocalAddr()), 0o600)
}

var published atomic.Pointer[routetest.Zone]

// publishInDNS has that name server answer from the text of a zone file, until the test ends.
func publishInDNS(t *testing.T, text string) {
	zone, parser := routetest.New(), dns.NewZoneParser(strings.NewReader(text), "", "")
	parser.SetDefaultTTL(1)
	for record, ok := parser.Next(); ok; record, ok = parser.Next() {
		zone.Add(record.String())
	}
	must(t, parser.Err())
	published.Store(zone)
	t.Cleanup(func() { published.Store(nil) })
}

func (c *cluster) start(also string) error {
	var progress bytes.Buffer
	dev := exec.Command(c.bin, "dev", "--json", "--dir", c.dir, "--also", also)
	dev.Env = c.env
	dev.SysProcAttr, dev.Stderr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}, &progress
	out, err := dev.StdoutPipe()
	if err != nil {
		return err
	}
	if err := dev.Start(); err != nil {
		return err
	}
	stop := func() { dev.Process.Signal(os.Interrupt); dev.Wait() }
	if err := json.NewDecoder(out).Decode(c); err != nil {
		stop()
		return fmt.Errorf("quorumail dev: %w\n%s", err, &progress)
	}
	atExit = append(atExit, stop)
	return nil
}

func (c *cluster) configure() error {
	for name, value := range clusterSettings {
		if err := c.call(c.Nodes[0], "set", object{"name": name, "value": value}, nil); err != nil {
			return fmt.Errorf("set %s: %w", name, err)
		}
	}
	return nil
}

// route is the node that an account and its page use. They use the same one, because a setting
// takes a moment to reach the other nodes.
type route struct {
	cluster *cluster
	at      atomic.Int32
}

// node returns that node, and moves on to the next one if it has been killed.
func (r *route) node() *clusterNode {
	was := r.at.Load()
	at := r.cluster.liveFrom(int(was))
	r.at.CompareAndSwap(was, int32(at))
	return r.cluster.Nodes[at]
}

// output runs a command, which must succeed, and returns what it prints.
func output(t testing.TB, cmd *exec.Cmd) []byte {
	t.Helper()
	var complaint bytes.Buffer
	cmd.Stderr = &complaint
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%v: %v\n%s%s", cmd.Args, err, out, &complaint)
	}
	return out
}
