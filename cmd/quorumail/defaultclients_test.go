package main

import (
	"crypto/tls"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"net/textproto"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/cluster/clustertest"
	"github.com/quorumail/quorumail/ops/dev"
	"github.com/quorumail/quorumail/queue/remote/remotetest"
)

// The clients are told the server, the CA and the credentials, and choose everything else.
func TestClientsWithDefaultSettings(t *testing.T) {
	clustertest.OnlyLong(t, "runs Postfix and other programs")
	if found, _ := filepath.Glob("/usr/lib/*/sasl2/libscram.so"); len(found) == 0 {
		t.Skip("needs libsasl2-modules, without which mbsync and Postfix do not try SCRAM")
	}
	s := newGuardSite(t)
	s.command(0, "set", "auth.scram_iterations", "--reset") // some clients refuse a high count
	await(t, "the default iteration count", func() bool {
		s.must("account.passwd", fields{"address": s.Accounts[0].Address, "password": guardPassword})
		return scramIterations(t, s.node.IMAP, s.Accounts[0].Address) != foundedSettings["auth.scram_iterations"]
	})
	t.Run("new account", func(t *testing.T) {
		offersSCRAM(t, s.node, true)
		user := s.account("new@example.test", nil)
		relayByPostfix(t, s, user, s.node.Submission, "") // by default, it refuses PLAIN and LOGIN
		relayByPostfix(t, s, user, s.node.Submissions, "smtp_tls_wrappermode = yes\n")
		useMailClients(t, s, user)
	})
	t.Run("channel binding advertised, and a password with combining diacritics", func(t *testing.T) {
		s.set("imap.scram_plus", "yes")
		s.set("smtp.scram_plus", "yes")
		defer s.set("imap.scram_plus", "no")
		defer s.set("smtp.scram_plus", "no")
		user := dev.Account{Address: "plus@example.test", Password: "ma\u0323\u0302t-kha\u0302\u0309u-da\u0300i"}
		s.account(user.Address, fields{"password": user.Password})
		relayByPostfix(t, s, user, s.node.Submission, "")
		if got := byMbsync(t, s.CA, s.node, user); len(got) != 1 {
			t.Errorf("mbsync fetched %d messages, want 1", len(got))
		}
	})
	t.Run("imported hash", func(t *testing.T) {
		list := "address,password\nsync@example.test,{SHA}W6ph5Mm5Pz8GgiULbPgzG37mj9g=\nrelay@example.test,{SHA}W6ph5Mm5Pz8GgiULbPgzG37mj9g=\n"
		s.at(t, 0).good("", "account", "import", rcFile(t, list), "--yes")
		offersSCRAM(t, s.node, false)
		byMbsync(t, s.CA, s.node, dev.Account{Address: "sync@example.test", Password: "password"})
		offersSCRAM(t, s.node, false)
		relayByPostfix(t, s, dev.Account{Address: "relay@example.test", Password: "password"}, s.node.Submission, "smtp_sasl_tls_security_options = noanonymous\n")
		offersSCRAM(t, s.node, true)
	})
}

// relayByPostfix sends the user a message through a Postfix whose relay host is the node.
func relayByPostfix(t *testing.T, s *guardSite, user dev.Account, relayHost, more string) {
	t.Helper()
	lab := remotetest.New(t)
	listen := remotetest.FreePort(t, "127.0.0.1").String()
	host, port, _ := strings.Cut(relayHost, ":")
	lab.Write("sasl_passwd", fmt.Sprintf("[%s]:%s %s:%s\n", host, port, user.Address, user.Password))
	lab.StartPostfix(fmt.Sprintf(`myhostname = app.example.test
mynetworks = 127.0.0.0/8
virtual_mailbox_domains =
smtpd_peername_lookup = no
smtp_dns_support_level = disabled
relayhost = [%s]:%s
smtp_tls_security_level = encrypt
smtp_sasl_auth_enable = yes
smtp_sasl_password_maps = texthash:%s
%s`, host, port, lab.Path("sasl_passwd"), more), listen)
	message := fmt.Appendf(nil, "From: %[1]s\r\nTo: %[1]s\r\nSubject: by Postfix to %s\r\n\r\nhello\r\n", user.Address, port)
	if err := deliver(listen, user.Address, user.Address, message); err != nil {
		t.Fatalf("%v\n%s", err, lab.Logs())
	}
	await(t, "Postfix to try the delivery", func() bool { return strings.Contains(lab.Logs(), " status=") })
	if !strings.Contains(lab.Logs(), " status=sent") {
		t.Fatal(lab.Logs())
	}
}

// useMailClients sends a message with mutt, and reads the INBOX with mbsync and fetchmail.
func useMailClients(t *testing.T, s *guardSite, user dev.Account) {
	t.Helper()
	needTool(t, "mutt")
	needTool(t, "fetchmail")
	port := func(address string) string { return address[strings.LastIndex(address, ":")+1:] }
	rc := rcFile(t, fmt.Sprintf(`set folder = "imaps://localhost:%[1]s/" spoolfile = "+INBOX" record = "+Sent"
set smtp_url = "smtp://%[5]s@localhost:%[2]s/" imap_user = %[3]q imap_pass = %[4]q smtp_pass = %[4]q
set from = %[3]q hostname = "pc.example.test" ssl_ca_certificates_file = %[6]q
`, port(s.node.IMAPS), port(s.node.Submission), user.Address, user.Password, url.QueryEscape(user.Address), s.CA))
	runTool(t, strings.NewReader("hello\n"), "env", "HOME="+t.TempDir(), "mutt", "-n", "-F", rc, "-s", "by mutt", user.Address)
	shown := foldersAt(t, s.node, user)
	if !slices.Contains(shown["INBOX"], "by mutt") || len(shown["Sent"]) != 1 {
		t.Fatalf("after mutt, the account has %v", shown)
	}
	want := len(shown["INBOX"])
	if got := byMbsync(t, s.CA, s.node, user); len(got) != want {
		t.Errorf("mbsync fetched %d messages, want %d", len(got), want)
	}
	for protocol, address := range map[string]string{"IMAP": s.node.IMAP, "POP3": s.node.POP3} {
		dir := t.TempDir()
		rc := rcFile(t, fmt.Sprintf("poll localhost service %s protocol %s user %q password %q sslcertfile %q fetchall keep mda \"cat > %s/$$\"\n",
			port(address), protocol, user.Address, user.Password, s.CA, dir))
		runTool(t, nil, "env", "HOME="+t.TempDir(), "fetchmail", "-f", rc, "--pidfile", rc+".pid")
		if got, _ := os.ReadDir(dir); len(got) != want {
			t.Errorf("fetchmail fetched %d messages by %s, want %d", len(got), protocol, want)
		}
	}
}

// The released version derived SCRAM verifiers with more iterations than mbsync accepts.
func TestMbsyncLogsInToAnAccountOfFormat8(t *testing.T) {
	clustertest.OnlyLong(t, "starts a node and runs another program")
	needTool(t, "mbsync")
	besideOthers(t)
	w, n := startOnRelease(t, releaseOfFormat8)
	account := strings.Replace(mbsyncAccount(serverCertificate(t, n.ip+":8443"), n.imap(), w.Account), "localhost", n.ip, 1)
	rc := rcFile(t, account+fmt.Sprintf("MaildirStore near\nPath %s/\nInbox %[1]s/INBOX\nSubFolders Verbatim\n\nChannel q\nFar :far:\nNear :near:\nPatterns *\n", t.TempDir()))
	list := func() {
		t.Helper()
		if out := runTool(t, nil, "mbsync", "-c", rc, "--list", "q"); !strings.Contains(out, "INBOX") {
			t.Errorf("mbsync lists %q", out)
		}
	}
	list()
	if got := scramIterations(t, n.imap(), w.Account.Address); got != "100000" {
		t.Errorf("%s iterations before the upgrade is finished", got)
	}
	await(t, "the upgrade to finish", func() bool { _, _, err := (commandLine{t, n.config()}).run("", "upgrade", "finish"); return err == nil })
	await(t, "a login to add a verifier", func() bool { list(); return scramIterations(t, n.imap(), w.Account.Address) == "65536" })
	list()
}

// scramIterations returns the iteration count that the IMAP server asks of a user.
func scramIterations(t *testing.T, address, user string) string {
	t.Helper()
	c, err := textproto.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	_, _ = c.ReadLine() // the greeting; a failure shows below
	_ = c.PrintfLine("a AUTHENTICATE SCRAM-SHA-256 %s", base64.StdEncoding.EncodeToString([]byte("n,,n="+user+",r=nonce")))
	line, _ := c.ReadLine()
	challenge, _ := base64.StdEncoding.DecodeString(strings.TrimPrefix(line, "+ "))
	_, count, found := strings.Cut(string(challenge), ",i=")
	if !found {
		t.Fatalf("reply %q", line)
	}
	return count
}

// serverCertificate writes a server's certificate to a file. mbsync then accepts it under any name.
func serverCertificate(t *testing.T, address string) (path string) {
	t.Helper()
	conn, err := tls.Dial("tcp", address, &tls.Config{InsecureSkipVerify: true})
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	return rcFile(t, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: conn.ConnectionState().PeerCertificates[0].Raw})))
}
