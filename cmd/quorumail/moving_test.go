package main

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"math/big"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/emersion/go-imap/v2"
	"github.com/emersion/go-imap/v2/imapclient"
	"github.com/google/go-cmp/cmp"

	"github.com/quorumail/quorumail/cluster/clustertest"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/moving"
	"github.com/quorumail/quorumail/queue/remote/remotetest"
)

// oldServer is a Dovecot from which accounts move, or which reads what was exported.
type oldServer struct {
	*remotetest.Lab
	t     *testing.T
	ip    string
	ca    string // path
	roots *x509.CertPool
}

const (
	oldIMAPS  = 10993
	oldIMAP   = 10143
	oldSecret = "the old password"
)

// oldDovecot is for 2.3. Names have other separators there, and the special folders other names.
const oldDovecot = `
protocols = imap
instance_name = old
listen = %[1]s
ssl = yes
ssl_cert = <%[2]s/cert.pem
ssl_key = <%[2]s/key.pem
mail_location = maildir:%[2]s/mail/%%u
passdb {
  driver = passwd-file
  master = yes
  args = %[2]s/masters
}
namespace inbox {
  inbox = yes
  separator = .
  prefix = INBOX.
  mailbox Gesendet {
    special_use = \Sent
    auto = create
  }
}
service imap-login {
  inet_listener imap {
    port = %[3]d
  }
  inet_listener imaps {
    port = %[4]d
    ssl = yes
  }
}
`

// startOldServer starts a Dovecot with accounts an and binh.
func startOldServer(t *testing.T) *oldServer {
	t.Helper()
	remotetest.NeedDovecot(t, "imap")
	s := &oldServer{Lab: remotetest.New(t), t: t, ip: loopback(t), roots: x509.NewCertPool()}
	s.ca = s.Path("cert.pem")
	s.makeCertificate()
	s.Write("masters", "root:{PLAIN}the master's password\n")
	users := ""
	for _, name := range []string{"an", "binh"} {
		users += fmt.Sprintf("%s:{PLAIN}%s::::::\n", name, oldSecret)
	}
	s.StartDovecot(fmt.Sprintf(oldDovecot, s.ip, s.Dir, oldIMAP, oldIMAPS), users, s.address(oldIMAP))
	return s
}

func (s *oldServer) address(port int) string { return net.JoinHostPort(s.ip, strconv.Itoa(port)) }

func (s *oldServer) makeCertificate() {
	s.t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		s.t.Fatal(err)
	}
	now := time.Now()
	template := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "old"}, NotBefore: now.Add(-time.Hour), NotAfter: now.Add(24 * time.Hour),
		IPAddresses: []net.IP{net.ParseIP(s.ip)}, IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageDigitalSignature | x509.KeyUsageCertSign}
	der, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
	if err != nil {
		s.t.Fatal(err)
	}
	raw, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		s.t.Fatal(err)
	}
	cert := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
	s.Write("cert.pem", string(cert))
	s.Write("key.pem", string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: raw})))
	s.roots.AppendCertsFromPEM(cert)
}

func (s *oldServer) login(user string) *imapclient.Client {
	s.t.Helper()
	c, err := imapclient.DialTLS(s.address(oldIMAPS), &imapclient.Options{TLSConfig: &tls.Config{RootCAs: s.roots}})
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() { _ = c.Close() })
	if err := c.Login(user, oldSecret).Wait(); err != nil {
		s.t.Fatal(err)
	}
	return c
}

// put appends a message with flags and a date.
func put(t *testing.T, c *imapclient.Client, mailbox, text string, date time.Time, flags ...imap.Flag) {
	t.Helper()
	cmd := c.Append(mailbox, int64(len(text)), &imap.AppendOptions{Flags: flags, Time: date})
	if _, err := cmd.Write([]byte(text)); err != nil {
		t.Fatal(err)
	}
	if err := cmd.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := cmd.Wait(); err != nil {
		t.Fatalf("append to %s: %v", mailbox, err)
	}
}

// shownMail is all that a client sees of an account, by folder, without folders that are empty. names says what folders are called here.
func shownMail(t *testing.T, c *imapclient.Client, names func(string) string) map[string][]string {
	t.Helper()
	list, err := c.List("", "*", nil).Collect()
	if err != nil {
		t.Fatal(err)
	}
	out := map[string][]string{}
	for _, f := range list {
		if slices.Contains(f.Attrs, imap.MailboxAttrNoSelect) {
			continue
		}
		sel, err := c.Select(f.Mailbox, &imap.SelectOptions{ReadOnly: true}).Wait()
		if err != nil {
			t.Fatal(err)
		}
		if sel.NumMessages == 0 {
			continue
		}
		messages, err := c.Fetch(imap.SeqSet{{Start: 1}}, &imap.FetchOptions{Flags: true, InternalDate: true, BodySection: []*imap.FetchItemBodySection{{Peek: true}}}).Collect()
		if err != nil {
			t.Fatal(err)
		}
		name := names(f.Mailbox)
		for _, m := range messages {
			var flags []string
			for _, x := range m.Flags {
				if !strings.EqualFold(string(x), `\Recent`) {
					flags = append(flags, strings.ToLower(string(x)))
				}
			}
			slices.Sort(flags)
			out[name] = append(out[name], fmt.Sprintf("%v %d %q", flags, m.InternalDate.Unix(), m.BodySection[0].Bytes))
		}
	}
	return out
}

func sameMail(t *testing.T, what string, want, got map[string][]string) {
	t.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("%s (-want +got):\n%.4000s", what, diff)
	}
}

func sameNames(name string) string { return name }

// here is what a folder of the old server is called after the move.
func here(name string) string {
	name = strings.ReplaceAll(strings.TrimPrefix(name, "INBOX."), ".", "/")
	return strings.Replace(name, "Gesendet", "Sent", 1)
}

// fillOldServer gives an account folders, flags, keywords and dates, and the corpus if there is one.
func fillOldServer(t *testing.T, c *imapclient.Client) {
	t.Helper()
	for _, name := range []string{"INBOX.Thư riêng", "INBOX.Thư riêng.2020", "INBOX.Empty"} {
		if err := c.Create(name, nil).Wait(); err != nil {
			t.Fatal(err)
		}
	}
	date := time.Date(2015, 3, 4, 5, 6, 7, 0, time.FixedZone("", 7*3600))
	for i := range 230 {
		flags := [][]imap.Flag{nil, {imap.FlagSeen}, {imap.FlagSeen, imap.FlagAnswered, "$Label1"}, {imap.FlagFlagged, "$Forwarded", "Work"}, {imap.FlagDeleted}, {imap.FlagDraft, imap.FlagSeen}}[i%6]
		put(t, c, "INBOX", fmt.Sprintf("Subject: message %d\r\n\r\n%s\r\n", i, strings.Repeat("text ", i*i/10)), date.Add(time.Duration(i%50)*time.Hour), flags...)
	}
	put(t, c, "INBOX.Gesendet", "Subject: sent\r\n\r\nx\r\n", date, imap.FlagSeen)
	put(t, c, "INBOX.Thư riêng", "Subject: twice\r\n\r\nx\r\n", date)
	put(t, c, "INBOX.Thư riêng", "Subject: twice\r\n\r\nx\r\n", date, imap.FlagSeen)
	put(t, c, "INBOX.Thư riêng.2020", "Subject: large\r\n\r\n"+strings.Repeat("0123456789abcdef\r\n", 400_000), date)
	if os.Getenv("QUORUMAIL_CORPUS") == "" {
		return
	}
	if err := c.Create("INBOX.corpus", nil).Wait(); err != nil {
		t.Fatal(err)
	}
	for _, raw := range carriable(t) {
		put(t, c, "INBOX.corpus", string(raw), date)
	}
}

// TestMovingFromAnIMAPServer moves accounts from a real Dovecot to a cluster, out into files, and back to a Dovecot that reads these.
func TestMovingFromAnIMAPServer(t *testing.T) {
	t.Parallel()
	old := startOldServer(t)
	source := old.login("an")
	fillOldServer(t, source)
	before := shownMail(t, source, here)
	c := startCluster(t, 3, 2)
	an, binh := c.Accounts[2], c.Accounts[3] // the first two have mail
	at := func(i int) commandLine { return commandLine{t, filepath.Join(c.dir, c.Nodes[i].Name, "node.toml")} }
	run := func(i int, stdin string, args ...string) moving.Report {
		t.Helper()
		r := as[[]moving.Report](t, at(i).good(stdin, append(args, "--json")...))
		if len(r) != 1 || r[0].Refused != 0 {
			t.Fatalf("report %+v", r)
		}
		return r[0]
	}
	total := int64(0)
	for _, f := range before {
		total += int64(len(f))
	}

	r := run(0, oldSecret+"\n", "import", "imap", old.address(oldIMAPS), an.Address, "--user", "an", "--password-stdin", "--ca", old.ca)
	if r.Imported != total || r.Known != 0 {
		t.Errorf("%d messages came, %d before; want %d", r.Imported, r.Known, total)
	}
	for _, n := range c.Nodes {
		sameMail(t, n.Name, before, shownMail(t, loginUTF8(t, n.IMAP, an), sameNames))
	}
	sameMail(t, "the source", before, shownMail(t, source, here))

	t.Run("again", func(t *testing.T) {
		put(t, source, "INBOX", "Subject: later\r\n\r\nx\r\n", time.Unix(1_700_000_000, 0))
		mine := loginUTF8(t, c.Nodes[1].IMAP, an)
		if _, err := mine.Select("INBOX", nil).Wait(); err != nil {
			t.Fatal(err)
		}
		if _, err := mine.Move(imap.SeqSetNum(1, 2, 3), "Trash").Wait(); err != nil {
			t.Fatal(err)
		}
		// Through another node, by STARTTLS, as a master user.
		r := run(2, "the master's password\n", "import", "imap", old.address(oldIMAP), an.Address, "--user", "an", "--master-user", "root", "--password-stdin", "--ca", old.ca, "--security", "starttls")
		if r.Imported != 1 || r.Known != total {
			t.Errorf("%d messages came, %d before; want 1 and %d", r.Imported, r.Known, total)
		}
	})
	t.Run("a list", func(t *testing.T) {
		put(t, old.login("binh"), "INBOX", "Subject: for binh\r\n\r\nx\r\n", time.Unix(1_700_000_000, 0))
		list := filepath.Join(t.TempDir(), "list.csv")
		if err := os.WriteFile(list, []byte("Moving\r\n\r\nE-Mail;User;Password\r\n"+binh.Address+";binh;"+oldSecret+"\r\n"+an.Address+";an;wrong\r\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		out, _, err := at(0).run("", "import", "imap", old.address(oldIMAPS), "--list", list, "--ca", old.ca, "--json")
		reports := as[[]moving.Report](t, out)
		if err == nil || len(reports) != 2 || reports[0].Imported != 1 || reports[0].Error != "" || !strings.Contains(reports[1].Error, "rejected the login of an") {
			t.Errorf("%v, %+v", err, reports)
		}
	})
	t.Run("refused", func(t *testing.T) {
		at(0).bad(exitFailed, "give its file with --ca", "x\n", "import", "imap", old.address(oldIMAPS), an.Address, "--password-stdin")
		at(0).bad(exitFailed, "quorumail account add nobody@example.test", oldSecret+"\n", "import", "imap", old.address(oldIMAPS), "nobody@example.test", "--user", "an", "--password-stdin", "--ca", old.ca)
	})
	moved := shownMail(t, loginUTF8(t, c.Nodes[0].IMAP, an), sameNames)
	for _, format := range []string{"maildir", "mbox"} {
		t.Run("export "+format, func(t *testing.T) {
			dir := filepath.Join(t.TempDir(), "out")
			run(1, "", "export", format, an.Address, dir)
			back := "back-" + format + "@example.test"
			at(0).good("a good password\n", "account", "add", back, "--password-stdin")
			run(2, "", "import", "eml", dir, back)
			sameMail(t, "after it came back", moved, shownMail(t, loginUTF8(t, c.Nodes[0].IMAP, devAccount(back, "a good password")), sameNames))
			if format == "maildir" {
				old.reads(t, dir, moved)
			}
		})
	}
	c.check()
}

// reads lets Dovecot serve an exported Maildir.
func (s *oldServer) reads(t *testing.T, dir string, want map[string][]string) {
	t.Helper()
	home := s.Path("mail/binh")
	if err := os.RemoveAll(home); err != nil {
		t.Fatal(err)
	}
	runTool(t, nil, "cp", "-a", dir, home)
	runTool(t, nil, "chown", "-R", "nobody:nogroup", home)
	got := shownMail(t, s.login("binh"), func(name string) string { return strings.ReplaceAll(strings.TrimPrefix(name, "INBOX."), ".", "/") })
	sameMail(t, "Dovecot, with what was exported", want, got)
}

// TestImportOutlastsKills ends the import and the node with SIGKILL in the middle, again and again: each message comes once, in order.
func TestImportOutlastsKills(t *testing.T) {
	clustertest.OnlyLong(t, "imports thousands of messages")
	c := startCluster(t, 3, 1)
	an := c.Accounts[2] // the first two have mail
	messages := clustertest.Sized[int64](1000, 3000, 3000)
	dir := t.TempDir()
	for _, sub := range []string{"cur", "new", "tmp"} {
		if err := os.Mkdir(filepath.Join(dir, sub), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	var want []string
	for i := range messages {
		text := fmt.Sprintf("Subject: number %d\r\n\r\n%s\r\n", i, strings.Repeat("x", int(i%7*5000)))
		want = append(want, text)
		if err := os.WriteFile(filepath.Join(dir, "cur", fmt.Sprintf("%d.x:2,S", 1_600_000_000+i)), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	came := func() int64 {
		var a admin.Account
		if err := c.admin(1, "account.show", admin.AccountRequest{Address: an.Address}, &a); err != nil {
			t.Fatal(err)
		}
		return a.Messages
	}
	start := func() *exec.Cmd {
		cmd := endWithTests(exec.Command(c.Bin, "import", "maildir", dir, an.Address, "--config", filepath.Join(c.dir, c.Nodes[0].Name, "node.toml")))
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		return cmd
	}
	for part := int64(1); part <= 3; part++ {
		cmd := start()
		awaitPromptly(t, "a part of the mail", func() bool { return came() >= part*messages/8 })
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	}
	cmd := start()
	awaitPromptly(t, "half of the mail", func() bool { return came() >= messages/2 })
	c.kill(0)
	c.restart(0)
	if err := cmd.Wait(); err != nil {
		t.Errorf("the import did not outlast its node: %v", err)
	}
	for _, n := range c.Nodes {
		var got []string
		for _, m := range fetchAll(t, loginUTF8(t, n.IMAP, an)) {
			got = append(got, string(m))
		}
		if !slices.Equal(want, got) {
			t.Errorf("%s shows %d messages, want %d, each once and in order", n.Name, len(got), len(want))
		}
	}
	c.check()
}
