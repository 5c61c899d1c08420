package main

import (
	"bytes"
	"compress/gzip"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/smtp"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/quorumail/quorumail/cluster/clustertest"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/protocol/dkim"
	"github.com/quorumail/quorumail/queue/route/routetest"
)

// proxyHost is where tests connect from to name any client. Those addresses are only named: nothing is sent to them.
const (
	proxyHost    = "127.0.0.9"
	bankClient   = "203.0.113.7"
	forgerClient = "203.0.113.66"
)

// trustProxy starts the nodes anew with a proxy before them.
func (c *devCluster) trustProxy() {
	c.t.Helper()
	for i := range c.Nodes {
		raw, err := os.ReadFile(c.configOf(i))
		if err == nil {
			err = os.WriteFile(c.configOf(i), bytes.Replace(raw, []byte("[listeners]\n"), fmt.Appendf(nil, "[listeners]\nproxy_from = %q\n", proxyHost), 1), 0o600)
		}
		if err != nil {
			c.t.Fatal(err)
		}
	}
	c.configure("")
}

// deliverAs sends messages over one connection, as a client of the Internet behind the proxy.
func deliverAs(client, address, from, to string, messages ...string) error {
	conn, err := (&net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(proxyHost)}}).Dial("tcp", address)
	if err != nil {
		return err
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(10 * time.Minute))
	fmt.Fprintf(conn, "PROXY TCP4 %s 192.0.2.25 40000 25\r\n", client)
	c, err := smtp.NewClient(conn, "localhost")
	if err == nil {
		err = c.Hello("out.bank.test")
	}
	for ; err == nil && len(messages) > 0; messages = messages[1:] {
		err = transmit(c, from, to, []byte(messages[0]))
	}
	return err
}

// openBank puts a domain with SPF, DKIM (RSA, 2048 bits) and DMARC into a zone, and returns what signs for it.
func openBank(t testing.TB, zone *routetest.Zone) func(message string) string {
	key, err := dkim.GenerateRSA("bank.test", "s1")
	if err != nil {
		t.Fatal(err)
	}
	record, _ := key.Record() // of a key that was just made
	signer, _ := dkim.NewSigner(key)
	zone.Add(record.Zone(), `bank.test. TXT "v=spf1 include:spf.bank.test -all"`, `spf.bank.test. TXT "v=spf1 ip4:192.0.2.0/24 ip4:`+bankClient+` -all"`,
		`_dmarc.bank.test. TXT "v=DMARC1; p=reject; rua=mailto:dmarc@bank.test, mailto:victim@plain.test"`,
		"7.113.0.203.in-addr.arpa. PTR out.bank.test.", "out.bank.test. A "+bankClient)
	return func(message string) string {
		field, err := signer.Sign(t.Context(), func() (io.ReadCloser, error) { return io.NopCloser(strings.NewReader(message)), nil })
		if err != nil {
			t.Fatal(err)
		}
		return string(field) + message
	}
}

func letterFrom(author, to string, id any) string {
	return fmt.Sprintf("From: <%s>\r\nTo: <%s>\r\nSubject: Minutes\r\nDate: %s\r\nMessage-ID: <%v@bank.test>\r\n\r\nHere are the minutes of Monday.\r\n",
		author, to, time.Now().Format(time.RFC1123Z), id)
}

// reportAt waits for the one report that a site gets, and unpacks it.
func reportAt(t *testing.T, s *sink) string {
	t.Helper()
	var got []arrived
	await(t, "a report", func() bool {
		got = slices.DeleteFunc(slices.Clone(s.all()), func(a arrived) bool { return a.from != "" })
		return len(got) > 0
	})
	if len(got) != 1 || !strings.Contains(got[0].header.Get("DKIM-Signature"), "d=example.test") {
		t.Fatalf("not one signed report: %v", got)
	}
	_, file, _ := strings.Cut(got[0].raw, ".gz\"\r\n")
	file, _, _ = strings.Cut(file, "--")
	z, err := gzip.NewReader(base64.NewDecoder(base64.StdEncoding, strings.NewReader(file)))
	if err != nil {
		t.Fatal(err)
	}
	text, err := io.ReadAll(z)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func hasAll(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%q is missing in:\n%s", part, text)
		}
	}
}

// A message of the bank as a mailing list passes it on, and the list's key.
const (
	listKey      = `k._domainkey.list.test. TXT "k=ed25519; p=O2onvM62pC1io6jQKm8Nc2UyFXcd4kOmOsBIoYtZ2ik="`
	sealedByList = `ARC-Authentication-Results: i=1; list.test; dmarc=pass header.from=bank.test
ARC-Message-Signature: i=1; h=from; a=ed25519-sha256; s=k; d=list.test; bh=zS7KNTV0HyeorkDDGwxB1AV6enuRKzO5rthkhdHIRnY=;
 b=h4ULPT7zZInnuL6k6L2fJKZj0bzeXKR3ry6TEHrBUKXoCofQttAmDVoxhd59BZCO0p9ntEa3GNn49HRaEV6/Cg==
ARC-Seal: i=1; cv=none; a=ed25519-sha256; s=k; d=list.test; bh=zS7KNTV0HyeorkDDGwxB1AV6enuRKzO5rthkhdHIRnY=;
 b=13gyNMUXlkjQobv8SosZ1wNpRCTpwCPcZ4jP+GVKN3nqWP/tJcxiAhQ90HPGyFeIFGXgILmE7PEXDlfJfGG2AA==
From: an@bank.test
Subject: [list] Hello

hello
`
)

func TestForgedSendersAreFoundAndReported(t *testing.T) {
	i := &internet{t: t, zone: routetest.New(`_dmarc.example.test. TXT "v=DMARC1; p=none; rua=mailto:postmaster@example.test"`)}
	sign, bank := openBank(t, i.zone), i.site("bank.test", nil)
	c := startClusterWith(t, 3, 1, i.configuration())
	c.trustProxy()
	c.command(0, "dkim", "create", "example.test")
	hasAll(t, c.fails(0, "reports", "send"), "reports.send")
	hasAll(t, c.fails(0, "reports", "--domain", "bank.test"), "domain bank.test does not exist")
	hasAll(t, c.fails(0, "set", "checks.forwarders", "list@example.org"), "ARC-Seal")
	c.command(0, "set", "reports.send", "dmarc")
	hasAll(t, c.command(1, "reports"), "No reports") // and this node knows the setting now
	to := c.Accounts[2]
	send := func(node int, client, message string) {
		t.Helper()
		if err := deliverAs(client, c.Nodes[node].SMTP, "an@bank.test", to.Address, "Authentication-Results: ((a)) n1.example.test.; lie=pass\r\n"+message); err != nil {
			t.Fatal(err)
		}
	}
	send(0, bankClient, sign(letterFrom("an@bank.test", to.Address, 1)))
	send(0, forgerClient, letterFrom("an@bank.test", to.Address, 2))
	send(1, forgerClient, letterFrom("an@bank.test", to.Address, 3))
	send(1, forgerClient, letterFrom("boss@example.test", to.Address, 4))
	c.command(0, "set", "checks.forwarders", "list.test")
	i.zone.Add(listKey)
	send(0, "203.0.113.8", sealedByList)
	c.command(0, "set", "checks.forged", "off")
	send(0, "10.0.0.1", "X-Spam-Level: gateway\r\n"+letterFrom("an@bank.test", to.Address, 5))
	reader := login(t, c.Nodes[2].IMAP, to)
	inbox, junk := fetchAll(t, reader), fetchFolder(t, reader, "Junk")
	if all := bytes.Join(slices.Concat(inbox, junk), nil); len(inbox) != 3 || len(junk) != 3 || bytes.Contains(all, []byte("lie=")) {
		t.Fatalf("%d in INBOX, %d in Junk:\n%s", len(inbox), len(junk), all)
	}
	hasAll(t, string(inbox[0]), "spf=pass", "dkim=pass header.d=bank.test header.s=s1", "dmarc=pass", "iprev=pass")
	hasAll(t, string(inbox[2]), "X-Spam-Level: gateway")
	hasAll(t, string(inbox[1]), "arc=pass", "sealed by trusted forwarder list.test")
	hasAll(t, c.command(0, "trace", "<4@bank.test>"), "dmarc fail (unauthenticated use of a local domain)")

	c.takeDown(1, syscall.SIGTERM) // it hands over its counts
	hasAll(t, c.command(0, "reports", "send", "--json"), `"queued":2`)
	hasAll(t, c.command(2, "reports", "send", "--json"), `"queued":0`)
	hasAll(t, reportAt(t, bank), forgerClient+"</source_ip>\n   <count>2<", "<selector>s1<", "<disposition>quarantine<", "local_policy", "trusted_forwarder")
	if to := bank.all()[0].header.Get("To"); to != "<dmarc@bank.test>" {
		t.Errorf("the report goes to %s, though nobody else has agreed", to)
	}
	hasAll(t, c.command(2, "reports"), "example.test, DMARC", "0 passed, 1 failed", forgerClient)
	var sums admin.Reports
	if err := json.Unmarshal([]byte(c.command(0, "reports", "--json")), &sums); err != nil || len(sums.Domains) != 1 || sums.Domains[0].Stopped != 1 {
		t.Errorf("%+v, %v", sums, err)
	}
}

func TestTLSIsReportedInSpiteOfItsFailure(t *testing.T) {
	i := newInternet(t)
	cases := map[string]struct {
		cert      *tls.Certificate
		sts, want string
	}{
		"good.test":     {new(i.ca.forNames("mx.good.test")), "testing", `"total-successful-session-count":1,"total-failure-session-count":0`},
		"trying.test":   {new(i.self.forNames("mx.trying.test")), "testing", "certificate-not-trusted"},
		"misnamed.test": {new(i.ca.forNames("mx.elsewhere.test")), "enforce", "certificate-host-mismatch"},
		"old.test":      {new(i.ca.issue(func(c *x509.Certificate) { c.DNSNames, c.NotAfter = []string{"mx.old.test"}, c.NotBefore })), "enforce", "certificate-expired"},
		"pinned.test":   {new(i.self.forNames("mx.pinned.test")), "none", `"policy-type":"tlsa","policy-string":["3 1 1 `},
		"clear.test":    {nil, "none", "starttls-not-supported"},
	}
	if clustertest.Sized(true, false, false) { // a host that took no mail is left alone for 30 s, by reports too
		delete(cases, "misnamed.test")
		delete(cases, "old.test")
		delete(cases, "pinned.test")
	}
	i.tlsa("pinned.test", 3, 1, []byte("another key"))
	c, sinks := startClusterWith(t, 1, 0, i.configuration(), i.ca.variable), map[string]*sink{}
	c.command(0, "dkim", "create", "example.test")
	c.command(0, "set", "reports.send", "tls")
	for domain, tt := range cases {
		sinks[domain] = i.site(domain, tt.cert)
		i.policy(domain, tt.sts, "mx."+domain)
		i.zone.Add(fmt.Sprintf(`_smtp._tls.%s. TXT "v=TLSRPTv1; rua=mailto:tls@%[1]s"`, domain))
		c.fate(domain, domain)
	}
	c.command(0, "reports", "send")
	for domain, tt := range cases {
		hasAll(t, reportAt(t, sinks[domain]), tt.want)
	}
}

// BenchmarkSenderChecks compares the processor time that three nodes spend on a stranger's signed message with SPF, DKIM and DMARC on and off. The two take
// many short turns, since the speed of a virtual machine changes within seconds, and all count.
// The spam filter is off on both sides, where it would only make the share smaller.
func BenchmarkSenderChecks(b *testing.B) {
	const clients, rounds = 16, 20
	zone := routetest.New()
	sign := openBank(b, zone)
	c := startClusterWith(b, 3, clients, fmt.Sprintf("[dns]\nservers = %q\n", routetest.Serve(b, zone)))
	c.trustProxy()
	c.command(0, "set", "spam.filter", "no")
	for _, kib := range []int{1, 20, 200} {
		b.Run(fmt.Sprintf("KiB=%d", kib), func(b *testing.B) {
			var signed []string
			for n := range max(1, messages(kib, clients)/clients/12) {
				signed = append(signed, sign(letterFrom("an@bank.test", "all@example.test", fmt.Sprint(kib, ".", n))+string(crlf(randomLines(n, kib<<10)))))
			}
			cost := map[string]float64{}
			for turn := range 2 * rounds {
				setting := []string{"off", "reject", "reject", "off"}[turn%4]
				c.command(0, "set", "checks.forged", setting)
				cost[setting] += c.costOfSigned(b, clients, turn, signed) / rounds
			}
			if trace := c.command(0, "trace", fmt.Sprintf("<%d.0@bank.test>", kib)); !strings.Contains(trace, "spf pass, dkim pass, dmarc pass") {
				b.Fatalf("the mail was not checked:\n%s", trace)
			}
			on, off := cost["reject"], cost["off"]
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(off, "off-cpu-ms/msg")
			b.ReportMetric(on, "on-cpu-ms/msg")
			b.ReportMetric(on/off, "on/off")
		})
	}
}

// costOfSigned has each client send all messages, and tells the processor time for one in ms. Each time has its own sender, so none counts as sent again.
func (c *devCluster) costOfSigned(b *testing.B, clients, turn int, signed []string) float64 {
	before, err := c.spent(b.Context())
	if err != nil {
		b.Fatal(err)
	}
	var all errgroup.Group
	for i := range clients {
		all.Go(func() error {
			return deliverAs(bankClient, c.Nodes[i%len(c.Nodes)].SMTP, fmt.Sprintf("an%d.%d@bank.test", turn, i), c.Accounts[i].Address, signed...)
		})
	}
	if err := all.Wait(); err != nil {
		b.Fatal(err)
	}
	after, err := c.spent(b.Context())
	if err != nil {
		b.Fatal(err)
	}
	return 1000 * (after.CPUSeconds - before.CPUSeconds) / float64(clients*len(signed))
}
