package main

import (
	"crypto/sha256"
	"crypto/tls"
	"encoding/hex"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/smtp"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/emersion/go-imap/v2/imapclient"
	miekg "github.com/miekg/dns"

	"github.com/quorumail/quorumail/cluster/clustertest"
	"github.com/quorumail/quorumail/ops/admin"
)

// namedSite is a rig on plain disks whose nodes have the same ports at addresses of their own, and answer for example.test.
type namedSite struct{ *rig }

func (s namedSite) newNode(i int) *rigNode {
	n := s.node(s.t.TempDir(), i, loopback(s.t))
	n.admin = admin.NewClient(n.ip+":7402", n.data())
	if err := os.MkdirAll(n.dir, 0o700); err != nil {
		s.t.Fatal(err)
	}
	n.writeConfig()
	raw, err := os.ReadFile(n.config())
	text := strings.NewReplacer("[listeners]\n", fmt.Sprintf("[listeners]\ndns = \"%s:5300\"\ndns_tls = \"%[1]s:8530\"\n", n.ip), "snapshot_entries = 24\n", "").Replace(string(raw))
	if err := errors.Join(err, os.WriteFile(n.config(), []byte(text), 0o600)); err != nil {
		s.t.Fatal(err)
	}
	return n
}

func newNamedSite(t *testing.T, nodes int) namedSite {
	bin, err := binary()
	if err != nil {
		t.Fatal(err)
	}
	s := namedSite{&rig{t: t, bin: bin, logStore: "wal"}}
	for i := range nodes {
		n := s.newNode(i)
		t.Cleanup(n.kill)
		s.join(n)
	}
	t.Cleanup(s.close)
	s.makeAccounts(1)
	s.quorumail(s.nodes[0], 0, "set", "cluster.drain_notice", "1s")
	s.quorumail(s.nodes[nodes-1], 0, "dns", "zone", "add", "example.test")
	return s
}

func (s namedSite) quorumail(n *rigNode, exit int, args ...string) string {
	s.t.Helper()
	r := runCLI(s.t.Context(), s.bin, n.config(), "", args...)
	if r.exit != exit {
		s.t.Fatalf("%v: exit status %d, want %d\n%s", args, r.exit, exit, r.output)
	}
	return r.output
}

// lookUp is the last fields of the answer of a server, in their order, without signatures.
func lookUp(server, name string, kind uint16) (values []string) {
	m, _, err := (&miekg.Client{Timeout: 5 * time.Second}).Exchange(new(miekg.Msg).SetQuestion(name+".", kind), server)
	if err != nil {
		return nil
	}
	for _, rr := range m.Answer {
		values = append(values, miekg.Field(rr, miekg.NumField(rr)))
	}
	return values
}

// awaitAnswers returns when each of the servers leads the name to just these nodes.
func (s namedSite) awaitAnswers(servers, nodes []*rigNode) {
	s.t.Helper()
	var want []string
	for _, n := range nodes {
		want = append(want, n.ip)
	}
	slices.Sort(want)
	for _, n := range servers {
		await(s.t, fmt.Sprint(n.name, " answers ", want), func() bool {
			return slices.Equal(slices.Sorted(slices.Values(lookUp(n.ip+":5300", "mail.example.test", miekg.TypeA))), want)
		})
	}
}

// resolve asks the name servers in any order, as a resolver does, and takes the first address, as a simple client does.
func (s namedSite) resolve() string {
	for _, i := range rand.Perm(len(s.nodes)) {
		if addresses := lookUp(s.nodes[i].ip+":5300", "mail.example.test", miekg.TypeA); len(addresses) > 0 {
			return addresses[0]
		}
	}
	return ""
}

func (s namedSite) countMail(ip string) (uint32, error) {
	c, err := imapclient.DialInsecure(ip+":1143", nil)
	if err != nil {
		return 0, err
	}
	defer c.Close()
	if err := c.Login(s.accounts[0].Address, s.accounts[0].Password).Wait(); err != nil {
		return 0, err
	}
	box, err := c.Select("INBOX", nil).Wait()
	if err != nil {
		return 0, err
	}
	return box.NumMessages, nil
}

func TestClientsKnowOnlyOneName(t *testing.T) {
	clustertest.OnlyLong(t, "starts a cluster")
	t.Parallel()
	s := newNamedSite(t, 3)
	s.awaitAnswers(s.nodes, s.nodes)

	// A client tries once more when the answers have turned. How soon they do is BenchmarkNameTurns' to say.
	var turning sync.RWMutex
	var done, sent, retried atomic.Uint32
	var clients sync.WaitGroup
	stop := make(chan struct{})
	stopClients := sync.OnceFunc(func() { close(stop); clients.Wait() })
	defer stopClients()
	client := func(operation func(ip string, number int) error) {
		for number := 0; ; number++ {
			select {
			case <-stop:
				return
			case <-time.After(20 * time.Millisecond):
			}
			if first := operation(s.resolve(), number); first != nil {
				retried.Add(1)
				turning.RLock()
				if err := operation(s.resolve(), number); err != nil {
					t.Errorf("after %v, the retry: %v", first, err)
				}
				turning.RUnlock()
			}
			done.Add(1)
		}
	}
	clients.Go(func() {
		client(func(ip string, number int) error {
			err := deliver(ip+":2525", "", s.accounts[0].Address, fmt.Appendf(nil, "Message-ID: <%d@client.test>\r\nSubject: x\r\n\r\nx\r\n", number))
			if err == nil {
				sent.Add(1)
			}
			return err
		})
	})
	clients.Go(func() { client(func(ip string, _ int) error { _, err := s.countMail(ip); return err }) })
	goOn := func() { from := done.Load(); await(t, "clients go on", func() bool { return done.Load() >= from+12 }) }

	for i, n := range s.nodes {
		others := slices.Delete(slices.Clone(s.nodes), i, i+1)
		for _, step := range []struct{ away, back func() }{
			{n.kill, func() { n.start() }},
			{func() { s.quorumail(n, 0, "drain"); s.awaitAnswers(s.nodes, others) }, func() { s.quorumail(n, 0, "undrain") }},
			{n.stop, func() { n.start() }}, // as an upgrade does
		} {
			func() {
				turning.Lock()
				defer turning.Unlock()
				step.away()
				s.awaitAnswers(others, others)
				await(t, "the others have a leader", func() bool { _, err := s.countMail(others[0].ip); return err == nil })
			}()
			goOn()
			func() { // on a starved machine, a node that comes back may cause an election
				turning.Lock()
				defer turning.Unlock()
				step.back()
				s.awaitAnswers(s.nodes, s.nodes)
			}()
			goOn()
		}
	}
	stopClients()
	if count, err := s.countMail(s.resolve()); err != nil || count < sent.Load() {
		t.Errorf("%d messages of %d: %v", count, sent.Load(), err)
	}
	t.Logf("%d operations, %d retried", done.Load(), retried.Load())

	s.quorumail(s.nodes[1], 0, "dns", "record", "add", "last.example.test", "A", "192.0.2.1")
	await(t, "one serial at all nodes", func() bool {
		return s.serial(s.nodes[0]) == s.serial(s.nodes[1]) && s.serial(s.nodes[1]) == s.serial(s.nodes[2])
	})
	serial, alone := s.serial(s.nodes[0]), s.nodes[:1]
	s.nodes[1].kill()
	s.nodes[2].kill()
	s.awaitAnswers(alone, s.nodes)
	alone[0].kill()
	alone[0].start()
	s.awaitAnswers(alone, s.nodes)
	if got := s.serial(alone[0]); got < serial || len(lookUp(alone[0].ip+":5300", "example.test", miekg.TypeDNSKEY)) != 2 {
		t.Errorf("after a start without a majority: the serial %d, before %d", got, serial)
	}
}

func (s namedSite) serial(n *rigNode) uint32 {
	m, err := miekg.Exchange(new(miekg.Msg).SetQuestion("example.test.", miekg.TypeSOA), n.ip+":5300")
	if err != nil || len(m.Answer) == 0 {
		return 0
	}
	return m.Answer[0].(*miekg.SOA).Serial
}

func TestZoneFromItsFileToARestore(t *testing.T) {
	clustertest.OnlyLong(t, "starts nodes")
	needTool(t, "kdig")
	t.Parallel()
	s := newNamedSite(t, 1)
	n := s.nodes[0]
	at := n.ip + ":5300"

	// As an editor of Windows saves it: UTF-16, CRLF, and no end of the last line.
	file, text := filepath.Join(t.TempDir(), "zone"), []byte{0xff, 0xfe}
	for _, r := range "$TTL 1h\r\nWWW in a 192.0.2.80\r\nthư IN CNAME www" {
		text = append(text, byte(r), byte(r>>8))
	}
	if err := os.WriteFile(file, text, 0o600); err != nil {
		t.Fatal(err)
	}
	s.quorumail(n, 0, "dns", "zone", "import", "example.test", file)
	s.quorumail(n, exitFailed, "dns", "record", "add", "www.example.test", "CNAME", "example.net")
	if got := runTool(t, nil, "kdig", "@"+n.ip, "-p", "8530", "+tls-ca="+filepath.Join(n.data(), "ca.pem"), "+tls-hostname=n1.example.test", "+timeout=60", "+short",
		"xn--th-e0a.example.test"); got != "www.example.test.\n192.0.2.80\n" {
		t.Errorf("over TLS: %s", got)
	}

	s.quorumail(n, 0, "dkim", "create", "example.test")
	var keys []admin.DKIMKeys
	if err := n.call("dkim.show", admin.DKIMRequest{}, &keys); err != nil {
		t.Fatal(err)
	}
	await(t, "DKIM's records", func() bool { return len(lookUp(at, keys[0].Records[0].Name, miekg.TypeTXT)) == 1 })
	awaitTLSA := func(n *rigNode) {
		await(t, "a TLSA record of the key that is shown", func() bool {
			return slices.Equal(lookUp(n.ip+":5300", "_25._tcp.n1.example.test", miekg.TypeTLSA), shownKey(n.smtp()))
		})
	}
	awaitTLSA(n)

	backup := filepath.Join(t.TempDir(), "backup")
	s.quorumail(n, 0, "backup", backup)
	for i := range 10 {
		s.quorumail(n, 0, "dns", "record", "add", "later.example.test", "TXT", fmt.Sprint(i))
	}
	serial, dnskeys := s.serial(n), slices.Sorted(slices.Values(lookUp(at, "example.test", miekg.TypeDNSKEY)))
	n.kill()
	restored := s.newNode(0)
	t.Cleanup(restored.kill)
	s.quorumail(restored, 0, "restore", backup, "--secrets-key", filepath.Join(n.data(), "secrets.key"))
	restored.start()
	s.awaitAnswers(s.nodes[1:], s.nodes[1:])
	awaitTLSA(restored)
	if got := slices.Sorted(slices.Values(lookUp(restored.ip+":5300", "example.test", miekg.TypeDNSKEY))); s.serial(restored) <= serial || !slices.Equal(got, dnskeys) {
		t.Errorf("restored: the serial %d after %d, the keys %v after %v", s.serial(restored), serial, got, dnskeys)
	}
}

// shownKey is the hash of the key that another mail server sees.
func shownKey(address string) []string {
	c, err := smtp.Dial(address)
	if err != nil {
		return []string{err.Error()}
	}
	defer c.Close()
	if err := c.StartTLS(&tls.Config{ServerName: "n1.example.test", InsecureSkipVerify: true}); err != nil {
		return []string{err.Error()}
	}
	state, _ := c.TLSConnectionState()
	sum := sha256.Sum256(state.PeerCertificates[0].RawSubjectPublicKeyInfo)
	return []string{hex.EncodeToString(sum[:])}
}
