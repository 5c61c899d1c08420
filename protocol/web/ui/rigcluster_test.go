package ui_test

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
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

// atExit ends what all tests share. The tests run one after the other.
var atExit []func()

func TestMain(m *testing.M) {
	m.Run()
	for _, end := range slices.Backward(atExit) {
		end()
	}
}

// cluster is three nodes of the real program behind one address.
type cluster struct {
	Nodes    []clusterNode
	dir, bin string
	env      []string // of the nodes, also of those that "dev restart" starts
	url      string
	client   *http.Client
	serving  atomic.Int32 // the node to which the address leads
	between  atomic.Pointer[interceptor]
	latency  atomic.Int64 // a time.Duration; see page.setLatency
	accounts int
}

type clusterNode struct {
	Name, HTTPS, SMTP, LMTP, IMAP, Submission string
	PID                                       int
}

// interceptor stands between the browser and the nodes.
type interceptor func(w http.ResponseWriter, r *http.Request, nodes http.Handler)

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
	c.balance()
	return c, c.start(also)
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

// balance opens the one address. It repeats nothing: a request to a dead node breaks off, and only the next goes to another.
func (c *cluster) balance() {
	nodes := &httputil.ReverseProxy{
		Rewrite:   func(r *httputil.ProxyRequest) { r.Out.URL.Scheme, r.Out.URL.Host = "https", c.node().HTTPS },
		Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, ForceAttemptHTTP2: true},
		ErrorLog:  log.New(io.Discard, "", 0),
		ErrorHandler: func(_ http.ResponseWriter, r *http.Request, _ error) {
			if at := c.serving.Load(); r.Context().Err() == nil && r.URL.Host == c.Nodes[at].HTTPS {
				c.serving.CompareAndSwap(at, (at+1)%int32(len(c.Nodes)))
			}
			panic(http.ErrAbortHandler)
		},
	}
	nodes.ModifyResponse = replaceUIFile
	front := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		c.delay(r)
		if between := c.between.Load(); between != nil {
			(*between)(w, r, nodes)
			return
		}
		nodes.ServeHTTP(w, r)
	}))
	front.EnableHTTP2, front.Config.ErrorLog = true, nodes.ErrorLog
	front.StartTLS()
	atExit = append(atExit, front.Close)
	// Passkeys need a name.
	c.url, c.client = strings.Replace(front.URL, "127.0.0.1", "localhost", 1), &http.Client{Transport: nodes.Transport}
}

// node is the node that serves the page now.
func (c *cluster) node() *clusterNode { return &c.Nodes[c.serving.Load()] }

// run runs a command of the program against the cluster, and returns what it prints.
func (c *cluster) run(t testing.TB, args ...string) []byte {
	t.Helper()
	var complaint bytes.Buffer
	cmd := exec.Command(c.bin, append(args, "--config", filepath.Join(c.dir, c.node().Name, "node.toml"))...)
	cmd.Env, cmd.Stdin, cmd.Stderr = c.env, strings.NewReader(password+"\n"), &complaint
	out, err := cmd.Output()
	if err != nil && (args[0] != "status" || len(out) == 0) { // status ends with a failure while a node is down
		t.Fatalf("quorumail %v: %v\n%s%s", args, err, out, &complaint)
	}
	return out
}

// serveFromLeader leads the address to the leader, and returns which node that is.
func (c *cluster) serveFromLeader(t testing.TB) (at int) {
	eventually(t, "a leader", func() bool {
		var status struct{ Leader string }
		must(t, json.Unmarshal(c.run(t, "status", "--json"), &status))
		at = slices.IndexFunc(c.Nodes, func(n clusterNode) bool { return n.Name == status.Leader })
		return at >= 0
	})
	c.serving.Store(int32(at))
	return at
}

// killLeader kills the node that leads and serves the page, until the test ends.
func (c *cluster) killLeader(t testing.TB) {
	at := c.serveFromLeader(t)
	leader := &c.Nodes[at]
	must(t, syscall.Kill(leader.PID, syscall.SIGKILL))
	eventually(t, "the address leads elsewhere", func() bool {
		if response, err := c.client.Get(c.url + "/version"); err == nil {
			response.Body.Close()
		}
		return c.node() != leader
	})
	t.Cleanup(func() { must(t, json.Unmarshal(c.run(t, "dev", "restart", leader.Name, "--dir", c.dir), leader)) })
}
