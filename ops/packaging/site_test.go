//go:build linux

package packaging

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"sync"
	"testing"

	"github.com/miekg/dns"
	"golang.org/x/sys/unix"
)

const (
	routerAddress = "192.0.2.1"
	// remoteDomain is another organisation. Its mail server is at the router's address.
	remoteDomain = "example.net"
)

// A site is a private network with a name server and a backup disk.
type site struct {
	t          *testing.T
	router     *os.File // the network namespace with the bridge
	backupDisk string   // mounted at /backup on every machine
	image      string   // the disk of a machine that has the package

	placeholders map[string]string // values for the manual's placeholders
	inbox        []string          // subjects of the messages that the user must have

	mu    sync.Mutex
	hosts map[string]string // addresses by machine name
}

func newSite(t *testing.T) *site {
	t.Helper()
	s := &site{t: t, backupDisk: labDir(t), hosts: map[string]string{}}
	s.placeholders = map[string]string{"INBOX": "INBOX", "SIGTERM": "SIGTERM"} // these mean themselves
	must(t, onOwnThread(func() (err error) {
		if err = unix.Unshare(unix.CLONE_NEWNET); err == nil {
			s.router, err = os.Open("/proc/thread-self/ns/net")
		}
		return err
	}))
	t.Cleanup(func() { s.router.Close() })
	s.ip("link set lo up", "link add br0 address 02:00:00:00:00:01 up type bridge", "address add "+routerAddress+"/24 dev br0")

	var udp net.PacketConn
	must(t, s.inside(func() (err error) {
		udp, err = net.ListenPacket("udp", routerAddress+":53")
		return err
	}))
	t.Cleanup(func() { udp.Close() })
	go dns.ActivateAndServe(nil, udp, s)
	go dns.ActivateAndServe(s.listen("53"), nil, s)
	return s
}

// onOwnThread runs f on a thread that ends afterwards, so f may change the thread's namespaces.
func onOwnThread(f func() error) error {
	result := make(chan error)
	go func() {
		runtime.LockOSThread()
		result <- f()
	}()
	return <-result
}

// inside runs f on the router. The sockets and processes that f creates stay in its network.
func (s *site) inside(f func() error) error {
	return onOwnThread(func() error {
		if err := unix.Setns(int(s.router.Fd()), unix.CLONE_NEWNET); err != nil {
			return err
		}
		return f()
	})
}

func (s *site) ip(commands ...string) {
	s.t.Helper()
	must(s.t, s.inside(func() error {
		cmd := exec.Command("ip", "-batch", "-")
		cmd.Stdin = strings.NewReader(strings.Join(commands, "\n") + "\n")
		if out, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("ip %q: %w: %s", commands, err, out)
		}
		return nil
	}))
}

// listen opens a TCP port of the router until the test ends.
func (s *site) listen(port string) (l net.Listener) {
	s.t.Helper()
	must(s.t, s.inside(func() (err error) {
		l, err = net.Listen("tcp", net.JoinHostPort(routerAddress, port))
		return err
	}))
	s.t.Cleanup(func() { l.Close() })
	return l
}

// dial connects from the router to an IP address and port.
func (s *site) dial(ctx context.Context, network, address string) (conn net.Conn, err error) {
	err = s.inside(func() (err error) {
		conn, err = new(net.Dialer).DialContext(ctx, network, address)
		return err
	})
	return conn, err
}

// publish gives a machine its name in the DNS.
func (s *site) publish(name, address string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.hosts[name] = address
}

// records returns all DNS records that exist, in zone file format.
func (s *site) records() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	records := []string{
		`example.org. TXT "v=spf1 mx -all"`,
		remoteDomain + `. TXT "v=spf1 mx -all"`,
		remoteDomain + ". MX 10 mx." + remoteDomain + ".",
		"s3." + remoteDomain + ". A " + routerAddress,
		acmeHost + ". A " + routerAddress,
	}
	addHost := func(name, address string) {
		reverse, _ := dns.ReverseAddr(address)
		records = append(records, name+" A "+address, reverse+" PTR "+name)
	}
	addHost("mx."+remoteDomain+".", routerAddress)
	for name, address := range s.hosts {
		addHost(name+".example.org.", address)
		records = append(records, "example.org. MX 10 "+name+".example.org.")
	}
	return records
}

// ServeDNS answers from records, and forwards nothing.
func (s *site) ServeDNS(w dns.ResponseWriter, query *dns.Msg) {
	reply := new(dns.Msg).SetRcode(query, dns.RcodeNameError)
	reply.RecursionAvailable = true
	question := query.Question[0]
	for _, record := range s.records() {
		rr, err := dns.NewRR("$TTL 1\n" + record)
		if err != nil || !strings.EqualFold(rr.Header().Name, question.Name) {
			continue
		}
		reply.Rcode = dns.RcodeSuccess
		if rr.Header().Rrtype == question.Qtype {
			reply.Answer = append(reply.Answer, rr)
		}
	}
	w.WriteMsg(reply)
}
