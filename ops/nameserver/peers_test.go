package nameserver

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/nameserver/dnsd"
)

// The programs of others judge the zones here: BIND's tools, unbound, NSD, kdig and dnspython.

const patience = 2 * time.Minute

// peer is an address on loopback, with a port that is free for UDP and TCP.
type peer struct{ host, port string }

func (p peer) String() string { return p.host + ":" + p.port }

func newPeer() peer {
	return peer{fmt.Sprintf("127.%d.%d.%d", 1+rand.IntN(250), rand.IntN(256), 1+rand.IntN(250)), fmt.Sprint(5300 + rand.IntN(600))}
}

// serve runs a service as a node does.
func serve(t *testing.T, s *Service) peer {
	at, server := newPeer(), dnsd.New(dnsd.Config{Zones: s.Zones})
	l := must(net.Listen("tcp", at.String()))(t)
	socket := must(net.ListenPacket("udp", at.String()))(t)
	var wg sync.WaitGroup
	t.Cleanup(wg.Wait)
	wg.Go(func() { _ = s.Run(t.Context()) })
	wg.Go(func() { _ = server.Serve(t.Context(), l) })
	wg.Go(func() { _ = server.ServeUDP(t.Context(), socket.(*net.UDPConn)) })
	return at
}

func program(t *testing.T, name string) string {
	path, err := exec.LookPath(name)
	if err != nil {
		if path, err = exec.LookPath("/usr/sbin/" + name); err != nil {
			t.Skipf("needs %s", name)
		}
	}
	return path
}

func run(t *testing.T, name string, args ...string) string {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), program(t, name), args...).CombinedOutput()
	if err != nil {
		t.Fatalf("%s %v: %v\n%s", name, args, err, out)
	}
	return string(out)
}

func file(t *testing.T, text string) string {
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// daemon runs a server with a configuration until the test ends.
func daemon(t *testing.T, name, configuration string) {
	var log bytes.Buffer
	cmd := exec.Command(program(t, name), "-d", "-c", file(t, configuration))
	cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = &log, &log, &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) // with the processes that it has begun
		if _ = cmd.Wait(); t.Failed() {
			t.Logf("%s:\n%s", name, &log)
		}
	})
}

// await asks until the answer is good.
func await(t *testing.T, at peer, question string, good func(*dns.Msg) bool) *dns.Msg {
	t.Helper()
	q := request(question)
	for end := time.Now().Add(patience); ; time.Sleep(20 * time.Millisecond) { // between two looks
		m, err := dns.Exchange(new(dns.Msg).SetQuestion(q.Name+".", dns.StringToType[q.Type]).SetEdns0(1232, true), at.String())
		if err == nil && good(m) {
			return m
		}
		if time.Now().After(end) {
			t.Fatalf("%s at %s: %v\n%v", question, at, err, m)
		}
	}
}

// intricate has all that makes denial of existence hard, and keys in the middle of their change.
func intricate(t *testing.T) *rig {
	t.Parallel()
	r := newRig(t)
	r.add("*.wild A 192.0.2.7", "real.wild TXT x", "*.alias CNAME imap.example.test", "x.y.z TXT y", "www CNAME x.wild.example.test",
		"gone CNAME none.example.test", "ns.sub A 192.0.2.9", "sub NS ns.sub.example.test", "safe NS ns.example.net", "safe DS 1 13 2 "+strings.Repeat("ab", 32), `odd\.\000 TXT odd`)
	must(r.addZone(t.Context(), admin.ZoneRequest{Zone: "child.example.test"}))(t)
	for _, role := range []string{"ksk", "zsk"} {
		must(r.roll(t.Context(), admin.ZoneRollRequest{Zone: "example.test", Role: role}))(t)
	}
	r.then(func() { r.down = []string{"a"} })
	return r
}

func TestBINDTakesTheZoneFiles(t *testing.T) {
	r := intricate(t)
	for _, signed := range []bool{false, true} {
		path := file(t, must(r.export(t.Context(), admin.ZoneFileRequest{Zone: "example.test", Signed: signed}))(t).Text)
		if run(t, "named-checkzone", "-i", "local", "-k", "ignore", "example.test", path); signed { // "local": it asks nobody
			run(t, "dnssec-verify", "-o", "example.test", path)
		}
	}
}

// validate has unbound judge the answers of a server, with nothing but the zone's DS record to trust.
func validate(t *testing.T, r *rig, server peer) {
	at, z := newPeer(), must(r.show(t.Context(), admin.ZoneName{Zone: "example.test"}))(t)
	text := fmt.Sprintf(`server:
 interface: %s@%s
 access-control: 127.0.0.0/8 allow
 username: ""
 chroot: ""
 pidfile: ""
 directory: ""
 use-syslog: no
 val-log-level: 2
 do-ip6: no
 outgoing-interface: 127.0.0.1
 do-not-query-localhost: no
 aggressive-nsec: no
 # Else it gives up on a server that was quick and then stands still for a second or two.
 infra-cache-min-rtt: 30000
 trust-anchor-signaling: no
 local-zone: "test." nodefault
 trust-anchor: %q
`, at.host, at.port, strings.TrimSpace(z.Parent[len(z.Parent)-1].Zone))
	for _, name := range []string{".", "example.test", "child.example.test"} { // with the root, so that nobody else is asked
		text += fmt.Sprintf("stub-zone:\n name: %q\n stub-addr: %s@%s\n", name, server.host, server.port)
	}
	daemon(t, "unbound", text)
	for question, want := range map[string]string{
		"imap A": "NOERROR A", "@ MX": "NOERROR MX", "k._domainkey TXT": "NOERROR TXT", "@ CDS": "NOERROR CDS", "imap TXT": "NOERROR", "none A": "NXDOMAIN", "zzz A": "NXDOMAIN",
		"0 A": "NXDOMAIN", "a.b.none A": "NXDOMAIN", "y.z A": "NOERROR", "z TXT": "NOERROR", "w.y.z A": "NXDOMAIN", "x.wild A": "NOERROR A", "a.b.wild A": "NOERROR A", "x.wild MX": "NOERROR",
		"real.wild A": "NOERROR", "x.real.wild A": "NXDOMAIN", "wild A": "NOERROR", "x.alias A": "NOERROR CNAME", "x.alias MX": "NOERROR CNAME",
		"www A": "NOERROR CNAME", "gone A": "NXDOMAIN CNAME", "sub DS": "NOERROR", "safe DS": "NOERROR DS", "sub0 A": "NXDOMAIN", `odd\.\000 TXT`: "NOERROR TXT", `odd\. A`: "NXDOMAIN",
		"imap.child A": "NOERROR A", "none.child A": "NXDOMAIN",
	} {
		m := await(t, at, question, func(*dns.Msg) bool { return true })
		got := dns.RcodeToString[m.Rcode]
		if len(m.Answer) > 0 {
			got += " " + dns.Type(m.Answer[0].Header().Rrtype).String()
		}
		if got != want || !m.AuthenticatedData {
			t.Errorf("%s: %s, validated: %v; want %s", question, got, m.AuthenticatedData, want)
		}
	}
}

func TestUnboundValidates(t *testing.T) {
	r := intricate(t)
	validate(t, r, serve(t, r.Service))
}

// NSD is the only server that the world is told of, and takes the zone from two nodes.
func TestNSDFollowsHiddenPrimaries(t *testing.T) {
	r, at := intricate(t), newPeer()
	r.set(admin.ZoneRequest{Secondaries: &[]string{at.String()}, NameServers: &[]string{"ns.example.net"}})
	key := must(r.showTransferKey(t.Context(), admin.ZoneName{Zone: "example.test"}))(t)
	one, two, dir := serve(t, r.Service), serve(t, r.start(t.TempDir())), t.TempDir()
	daemon(t, "nsd", fmt.Sprintf(`server:
 ip-address: %[1]s@%[2]s
 username: ""
 pidfile: ""
 database: ""
 zonesdir: %[3]q
 xfrdir: %[3]q
 zonelistfile: "zones"
 xfrdfile: "state"
 xfrd-reload-timeout: 0
 verbosity: 2
remote-control:
 control-enable: no
key:
 name: %[4]q
 algorithm: %[5]s
 secret: %[6]q
zone:
 name: example.test
 allow-notify: 127.0.0.0/8 %[4]s
 request-xfr: %[7]s@%[8]s %[4]s
 request-xfr: %[9]s@%[10]s %[4]s
`, at.host, at.port, dir, key.Name, key.Algorithm, key.Secret, one.host, one.port, two.host, two.port))
	addresses := func(n int) func(*dns.Msg) bool {
		return func(m *dns.Msg) bool { return len(m.Answer) == n+1 } // with the signature
	}
	await(t, at, "imap A", addresses(1))
	if soa := await(t, at, "@ SOA", addresses(1)).Answer[0].(*dns.SOA); soa.Ns != "ns.example.net." {
		t.Errorf("the primary shows: %s", soa)
	}
	r.locked(func() { r.down = nil })
	await(t, at, "imap A", addresses(2))
	before := r.serial()
	if err := r.Publish(t.Context(), "_acme-challenge.example.test", "token"); err != nil {
		t.Fatal(err)
	}
	await(t, at, "_acme-challenge TXT", addresses(1))
	await(t, two, "_acme-challenge TXT", addresses(1))
	await(t, at, "@ SOA", func(*dns.Msg) bool {
		s := must(r.show(t.Context(), admin.ZoneName{Zone: "example.test"}))(t).Secondaries[0]
		return s.Trouble == "" && s.Serial == r.serial()
	})

	tsig := fmt.Sprintf("%s:%s:%s", key.Algorithm, key.Name, key.Secret)
	records := func(tool string, from peer, kind string) string {
		out := run(t, tool, "@"+from.host, "-p", from.port, "-y", tsig, "+noall", "+answer", "+timeout=60", "example.test", kind)
		return regexp.MustCompile(`(?m)^.*\sTSIG\s.*\n`).ReplaceAllString(out, "")
	}
	whole := records("dig", one, "AXFR")
	if other := records("dig", two, "AXFR"); whole != other {
		t.Errorf("one serial, two zones:\n%s\n%s", whole, other)
	}
	run(t, "dnssec-verify", "-o", "example.test", file(t, whole))
	if changes := records("kdig", one, fmt.Sprint("IXFR=", before)); !strings.Contains(changes, `"token"`) || strings.Contains(changes, "DKIM1") {
		t.Errorf("IXFR:\n%s", changes)
	}
	if exec.Command("/usr/bin/python3", "-c", "import dns.xfr").Run() != nil {
		t.Skip("needs dnspython")
	}
	script := `import sys, dns.query, dns.tsigkeyring, dns.zone, dns.xfr
host, port, name, secret = sys.argv[1:]
zone = dns.zone.Zone("example.test")
query, _ = dns.xfr.make_query(zone, serial=None, keyring=dns.tsigkeyring.from_text({name: secret}), keyname=name)
dns.query.inbound_xfr(host, zone, query, port=int(port))
print(zone.get_rdataset("_acme-challenge", "TXT")[0])`
	if got := run(t, "/usr/bin/python3", "-c", script, two.host, two.port, key.Name, key.Secret); got != "\"token\"\n" {
		t.Errorf("dnspython: %s", got)
	}
}
