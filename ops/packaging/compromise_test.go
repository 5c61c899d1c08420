//go:build linux

package packaging

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"net/http"
	"net/url"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/emersion/go-imap/v2/imapclient"
	"github.com/miekg/dns"
	"github.com/pquerna/otp/totp"

	"github.com/quorumail/quorumail/ops/certificate/pebbletest"
	"github.com/quorumail/quorumail/protocol/jmap/jmaptest"
)

// testCompromisedAccount gives a locked-out user and a hacked account their access back.
func testCompromisedAccount(t *testing.T, s *site) {
	m := s.cluster(1)[0]
	canLogIn := func() bool { return m.withIMAP(user, func(*imapclient.Client) error { return nil }) == nil }

	m.enable2FA()
	if canLogIn() {
		t.Fatal("the password alone works although 2FA is on")
	}
	m.follow("authentication.md#reset-2fa", "account 2fa show", "account 2fa reset")
	m.checkInbox()

	m.run("sudo quorumail set outbound.recipients_per_hour 1")
	m.waitFor("the account to be blocked for sending spam", func() error {
		m.submit()
		if out := m.run("sudo quorumail queue list --held"); !strings.Contains(out, remoteDomain) {
			return errors.New(out)
		}
		return nil
	})
	m.follow("authentication.md#compromised-accounts", "account secure")
	if canLogIn() {
		t.Error("the password still works after account secure")
	}
	if out := m.follow("rollback.md#roll-back-a-compromised-account", "account secure", "account rollback ... --dry-run",
		"account rollback an@example.org --since 2d"); !strings.Contains(out, remoteDomain) {
		t.Errorf("the rollback does not list the mail that was sent:\n%s", out)
	}
	m.follow("authentication.md#compromised-accounts", "account passwd", "account set", "account resume")
	wantText(t, m.follow("authentication.md#compromised-administrators", "audit"), "account.secure")
	if out := m.run("sudo quorumail queue list"); strings.Contains(out, remoteDomain) {
		t.Errorf("the held mail was not deleted:\n%s", out)
	}
	checkRecovered(m)
}

// enable2FA adds an authenticator app to the user's account, as webmail does.
func (m *machine) enable2FA() {
	t := m.t
	t.Helper()
	transport := &http.Transport{DialContext: m.site.dial, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}
	defer transport.CloseIdleConnections()
	client, base := &http.Client{Transport: transport, Timeout: patience}, "https://"+m.address
	c := jmaptest.Connect(t, client, base, user, password)

	login := jmaptest.JSON(`{"address": $1, "password": $2}`, user, password)
	res, err := client.Post(base+"/auth/login", "application/json", strings.NewReader(string(login)))
	must(t, err)
	defer res.Body.Close()
	cookie, _, _ := strings.Cut(res.Header.Get("Set-Cookie"), ";")
	c.Header = http.Header{"Cookie": {cookie}}

	c.Call("Password/confirm", `{"password": $1}`, password)
	setup := c.Call("Totp/begin", `{}`)
	code, err := totp.GenerateCode(setup.Text("secret"), time.Now())
	must(t, err)
	c.Call("Totp/add", `{"ticket": $1, "code": $2}`, setup.Text("ticket"), code)
}

// testFrontEnd rejoins a front end after a recovery. Then the front end is compromised, so it is
// removed and the certificate that it had is replaced.
func testFrontEnd(t *testing.T, s *site) {
	nodes := s.cluster(2)
	node := nodes[0]
	front := s.machine("mx1", "192.0.2.25")
	s.define("TOKEN", node.begin("frontends.md#add-a-front-end", "invite --frontend").await(joinToken))
	front.follow("frontends.md#add-a-front-end", "join")
	front.deliver()

	node.submit()
	nodes[1].powerOff()
	node.run("sudo systemctl stop quorumail && sudo quorumail recover --hold-queue && sudo systemctl start quorumail")
	awaitCluster(node)
	wantText(t, node.follow("recovery.md#release-held-mail", "queue list"), remoteDomain)
	s.define("TOKEN", node.begin("frontends.md#add-a-front-end", "invite --frontend").await(joinToken))
	front.follow("recovery.md#reuse-a-former-node", "systemctl stop", "mv", "join")
	front.reboot()
	front.checkUnit()
	front.deliver()
	front.checkInbox()

	acme := s.startACME(node)
	node.writeFile("/etc/quorumail/acme-ca.pem", []byte(acme.Roots), 0o644)
	node.run("sudo quorumail certificate on --server https://" + acmeHost + "/dir --ca /etc/quorumail/acme-ca.pem --agree-tos")
	fromPebble := func(c *x509.Certificate) bool { return strings.Contains(c.Issuer.CommonName, "Pebble") }
	exposed := front.awaitCertificate(fromPebble)

	s.define("NAME", front.name)
	node.follow("frontends.md#remove-a-front-end", "node remove")
	front.waitFor("the front end to be locked out", func() error {
		if front.withIMAP(user, func(*imapclient.Client) error { return nil }) == nil {
			return errors.New("a login succeeded")
		}
		return nil
	})
	node.follow("certificates.md#compromised-key", "certificate new-key")
	node.awaitCertificate(func(c *x509.Certificate) bool {
		return fromPebble(c) && !bytes.Equal(c.RawSubjectPublicKeyInfo, exposed.RawSubjectPublicKeyInfo)
	})
	if acme.Count(pebbletest.Revoke) == 0 { // the removal of the front end may have renewed it first
		t.Error("no certificate was revoked")
	}
	checkRecovered(node)
}

// awaitCertificate waits until the machine presents a certificate that satisfies ok.
func (m *machine) awaitCertificate(ok func(*x509.Certificate) bool) (certificate *x509.Certificate) {
	m.t.Helper()
	m.waitFor("the certificate", func() error {
		conn, err := m.connectTLS("993")
		if err != nil {
			return err
		}
		defer conn.Close()
		if err := conn.Handshake(); err != nil {
			return err
		}
		if certificate = conn.ConnectionState().PeerCertificates[0]; !ok(certificate) {
			return errors.New("it presents one from " + certificate.Issuer.String())
		}
		return nil
	})
	return certificate
}

// acmeHost is a name in the certificate of every httptest server.
const acmeHost = "example.com"

// startACME serves Pebble at https://example.com. Pebble runs outside the site, on the test's own
// loopback interface, so its connections are proxied. It validates every name at the given machine.
func (s *site) startACME(validated *machine) *pebbletest.Server {
	t := s.t
	t.Helper()
	must(t, exec.Command("ip", "link", "set", "lo", "up").Run())
	listen := func() net.Listener {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		must(t, err)
		t.Cleanup(func() { l.Close() })
		return l
	}
	names, challenges := listen(), listen()
	go dns.ActivateAndServe(names, nil, dns.HandlerFunc(func(w dns.ResponseWriter, query *dns.Msg) {
		reply := new(dns.Msg).SetReply(query)
		if q := query.Question[0]; q.Qtype == dns.TypeA {
			reply.Answer = []dns.RR{&dns.A{Hdr: dns.RR_Header{Name: q.Name, Rrtype: q.Qtype, Class: q.Qclass}, A: net.IPv4(127, 0, 0, 1)}}
		}
		w.WriteMsg(reply)
	}))
	go proxy(challenges, func() (net.Conn, error) { return validated.connect("443") })

	server := pebbletest.Start(t, pebbletest.Config{DNS: names.Addr().String(), TLSPort: challenges.Addr().(*net.TCPAddr).Port})
	directory, err := url.Parse(server.Directory)
	must(t, err)
	go proxy(s.listen("443"), func() (net.Conn, error) { return net.Dial("tcp", directory.Host) })
	return server
}

// proxy connects each client of l to a new connection from dial, until l is closed.
func proxy(l net.Listener, dial func() (net.Conn, error)) {
	for {
		client, err := l.Accept()
		if err != nil {
			return
		}
		go func() {
			defer client.Close()
			server, err := dial()
			if err != nil {
				return
			}
			go func() {
				io.Copy(server, client)
				server.Close()
			}()
			io.Copy(client, server)
		}()
	}
}
