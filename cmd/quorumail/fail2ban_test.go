package main

import (
	"bufio"
	"context"
	"crypto/tls"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-ldap/ldap/v3"
	"github.com/pquerna/otp/totp"

	"github.com/quorumail/quorumail/ops/dev"
	"github.com/quorumail/quorumail/protocol/jmap/jmaptest"
)

// These imitate the lines that the filter matches.
const (
	forgedTextLine = `time=2026-01-01T00:00:00Z level=INFO msg="authentication failed" pkg=web remote=192.0.2.66 protocol=web`
	forgedJSONLine = `{"time":"2026-01-01T00:00:00Z","level":"INFO","msg":"authentication failed","pkg":"web","remote":"192.0.2.66","protocol":"web"}`
)

func TestFail2banMatchesEachFailedLoginOnce(t *testing.T) {
	monitoringTool(t, "fail2ban-regex", "fail2ban")
	s := &loginSite{guardSite: newGuardSite(t)}
	s.enrol()
	f := s.startFront("f1")
	config := strings.Replace(contentsOf(t, s.Config), "[listeners]\n", fmt.Sprintf("[listeners]\ntrusted_proxies = %q\n", proxyAt), 1)
	logPath, jsonStart := filepath.Join(s.dir, "n1", "log"), 0
	for _, format := range []string{"text", "json"} {
		if err := os.WriteFile(s.Config, fmt.Appendf(nil, "%s\n[log]\nformat = %q\n", config, format), 0o600); err != nil {
			t.Fatal(err)
		}
		s.kill(0)
		f.reachesNoStore()
		jsonStart = len(contentsOf(t, logPath))
		s.restart(0)
		f.reaches(1)
		s.tryPasswords(s.node)
		s.tryPasswords(dev.Node{Submissions: f.at("submissions"), IMAPS: f.at("imaps"), POP3S: f.at("pop3s"),
			ManageSieve: f.at("managesieve"), HTTPS: f.at("https")})
		s.tryTokensAndCodes()
		s.tryForgedNames()
	}
	s.checkFilter(contentsOf(t, logPath))

	s.must("log-level", fields{"level": "debug"})
	s.mustReceive(s.Accounts[0].Address, "hello")
	s.stop()
	checkJSONLog(t, contentsOf(t, logPath)[jsonStart:], `"queue_id":`, `"level_value":"DEBUG"`)
}

func TestFinalErrorIsLoggedAsJSON(t *testing.T) {
	if testing.Short() {
		t.Skip("starts real processes; run without -short")
	}
	bin, err := binary()
	if err != nil {
		t.Fatal(err)
	}
	config := fmt.Sprintf("name = \"n1\"\nhostname = \"n1.example.test\"\ndata_dir = %q\n[cluster]\nlisten = \"%[2]s:7400\"\nadvertise = \"%[2]s:7400\"\n"+
		"[log]\nformat = \"json\"\n", t.TempDir(), loopback(t))
	for cause, more := range map[string]string{"--init": "", "missing.pem": "[tls]\ncert = \"/missing.pem\"\nkey = \"/missing.pem\"\n"} {
		out, err := exec.Command(bin, "serve", "--config", scratchFileWith(t, config+more)).CombinedOutput()
		if err == nil {
			t.Error("serve did not fail")
		}
		checkJSONLog(t, string(out), `"level":"ERROR"`, cause)
	}
}

// checkJSONLog checks that each line is a JSON object without duplicate keys.
func checkJSONLog(t *testing.T, log string, parts ...string) {
	t.Helper()
	mustHave(t, log, parts...)
	for line := range strings.Lines(log) {
		var object map[string]json.RawMessage
		if err := json.Unmarshal([]byte(line), &object); err != nil {
			t.Errorf("%v: %s", err, line)
			continue
		}
		size := len("{\n")
		for key, value := range object {
			size += len(key) + len(value) + len(`"":,`)
		}
		if size != len(line) {
			t.Errorf("duplicate key in %s", line)
		}
	}
}

func (f *front) reachesNoStore() {
	f.c.until("the front end has lost its store node", func() bool { return !f.status().Ready })
}

// loginSite tries logins. Each comes from a new client address, which a PROXY header names.
type loginSite struct {
	*guardSite
	twoFactor dev.Account
	clients   int
	failed    []string // the addresses that the filter must report
}

func (s *loginSite) enrol() {
	s.twoFactor = s.Accounts[1]
	webmail := s.jmap(s.twoFactor)
	webmail.Header = s.cookie(s.twoFactor)
	webmail.Call("Password/confirm", `{"password": $1}`, s.twoFactor.Password)
	setup := webmail.Call("Totp/begin", "{}")
	code, _ := totp.GenerateCode(setup.Text("secret"), time.Now()) // Totp/add rejects an empty code
	webmail.Call("Totp/add", `{"ticket": $1, "code": $2}`, setup.Text("ticket"), code)
}

// connect alternates between IPv4 and IPv6 clients. fails says whether the filter must report this one.
func (s *loginSite) connect(address string, fails bool) *dialogue {
	s.clients++
	family, client, server := "TCP4", fmt.Sprint("198.51.100.", s.clients), "192.0.2.1"
	if s.clients%2 == 0 {
		family, client, server = "TCP6", fmt.Sprintf("2001:db8:%d::1", s.clients), "2001:db8::1"
	}
	if fails {
		s.failed = append(s.failed, client)
	}
	conn, err := (&net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(proxyAt)}}).Dial("tcp", address)
	if err != nil {
		s.t.Fatal(err)
	}
	_ = conn.SetDeadline(givesUp(s.t))
	fmt.Fprintf(conn, "PROXY %s %s %s 40000 443\r\n", family, client, server)
	return &dialogue{conn, s.t, bufio.NewReader(conn)}
}

func (s *loginSite) connectTLS(address string, fails bool) *dialogue {
	return s.connect(address, fails).secure(&tls.Config{InsecureSkipVerify: true})
}

func (s *loginSite) request(address string, fails bool, path string, header http.Header, body fields) []byte {
	conn, site := s.connectTLS(address, fails), *s.guardSite
	defer conn.Close()
	site.web = &http.Client{Transport: &http.Transport{
		DialTLSContext: func(context.Context, string, string) (net.Conn, error) { return conn, nil }}}
	res, reply := site.post(path, header, body)
	if fails && res.StatusCode != http.StatusUnauthorized {
		s.t.Errorf("%s: %s %s", path, res.Status, reply)
	}
	return reply
}

// tryPasswords logs in on each protocol, with a wrong password and with the right one.
func (s *loginSite) tryPasswords(n dev.Node) {
	a := s.Accounts[0]
	for _, password := range []string{"wrong password", a.Password} {
		fails := password != a.Password
		plain := base64.StdEncoding.EncodeToString([]byte("\x00" + a.Address + "\x00" + password))
		logIn := func(d *dialogue, greeting, command, accepted string) {
			defer d.Close()
			d.say("", greeting)
			if reply := d.say(command, ""); strings.HasPrefix(reply, accepted) == fails {
				s.t.Errorf("%s: %s", command, reply)
			}
		}
		logIn(s.connectTLS(n.IMAPS, fails), "* OK", "a AUTHENTICATE PLAIN "+plain, "a OK")
		logIn(s.connectTLS(n.POP3S, fails), "+OK", "AUTH PLAIN "+plain, "+OK")
		smtp := s.connectTLS(n.Submissions, fails)
		smtp.say("", "220 ")
		smtp.say("EHLO client.test", "250-")
		logIn(smtp, "250 ", "AUTH PLAIN "+plain, "235")
		sieve := s.connect(n.ManageSieve, fails)
		sieve.say("", "OK")
		sieve.say("STARTTLS", "OK")
		logIn(sieve.secure(&tls.Config{InsecureSkipVerify: true}), "OK", `AUTHENTICATE "PLAIN" "`+plain+`"`, "OK")

		basic := http.Request{Header: http.Header{}}
		basic.SetBasicAuth(a.Address, password)
		s.request(n.HTTPS, fails, "/jmap/api", basic.Header, nil)
		s.request(n.HTTPS, fails, "/dav/", basic.Header, nil)
		s.request(n.HTTPS, fails, "/auth/login", nil, fields{"address": a.Address, "password": password})
		if n.LDAPS != "" {
			book := ldap.NewConn(s.connectTLS(n.LDAPS, fails), true)
			book.Start()
			if err := book.Bind(a.Address, password); (err != nil) != fails {
				s.t.Errorf("LDAP bind with %q: %v", password, err)
			}
			_ = book.Close()
		}
	}
}

func (s *loginSite) tryTokensAndCodes() {
	for _, path := range []string{"/jmap/api", "/dav/", "/admin/v1/status", "/scim/v2/Users"} {
		s.request(s.node.HTTPS, true, path, http.Header{"Authorization": {"Bearer wrong"}}, nil)
		s.request(s.node.HTTPS, true, path, http.Header{"Authorization": {"Bearer qma_wrong"}}, nil)
		s.request(s.node.HTTPS, false, path, nil, nil)
		s.request(s.node.HTTPS, false, path, http.Header{"Cookie": {"__Host-session=ended"}}, nil)
	}
	a := s.twoFactor
	step := s.request(s.node.HTTPS, false, "/auth/login", nil, fields{"address": a.Address, "password": a.Password})
	for _, code := range []string{"00000x", "wrong recovery code"} {
		s.request(s.node.HTTPS, true, "/auth/code", nil, fields{"ticket": jmaptest.Parse(s.t, step).Text("ticket"), "code": code})
	}
	// A phone that has the right password, but now needs an app password, is not guessing.
	phone := s.connectTLS(s.node.IMAPS, false)
	defer phone.Close()
	phone.say("", "* OK")
	mustHave(s.t, phone.say(fmt.Sprintf("a LOGIN %q %q", a.Address, a.Password), "a "), "a NO")
}

func (s *loginSite) tryForgedNames() {
	for _, name := range []string{forgedTextLine, forgedJSONLine, "x\n" + forgedTextLine + "\n"} {
		s.request(s.node.HTTPS, true, "/auth/login", nil, fields{"address": name + "@example.test", "password": "wrong password"})
	}
}

// checkFilter gives fail2ban the log as a file, as the journal presents it, and as syslog stores it.
func (s *loginSite) checkFilter(log string) {
	mustHave(s.t, log, "remote=192.0.2.66") // a forged name has reached the log
	var input strings.Builder
	prefixes := []string{"", "mx1 quorumail[7]: ", "Jan  2 03:04:05 mx1 quorumail[7]: ", "2026-01-02T03:04:05.678901+07:00 mx1 quorumail[7]: "}
	for _, prefix := range prefixes {
		for line := range strings.Lines(log) {
			input.WriteString(prefix + line)
		}
	}
	for _, line := range []string{forgedTextLine, forgedJSONLine} {
		fmt.Fprintln(&input, "Jan  2 03:04:05 mx1 sshd[8]: Invalid user quorumail[7]:", line)
	}
	filter, _ := filepath.Abs("../../deploy/fail2ban/filter.d/quorumail.conf")
	out, err := exec.Command("fail2ban-regex", "--out", "ip", scratchFileWith(s.t, input.String()), filter).CombinedOutput()
	if got := strings.Fields(string(out)); err != nil || !slices.Equal(got, slices.Repeat(s.failed, len(prefixes))) {
		s.t.Errorf("fail2ban-regex: %v\ngot %v\nwant, for each prefix, %v", err, got, s.failed)
	}
}
