package main

import (
	"bytes"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	msgauth "github.com/emersion/go-msgauth/dkim"

	"github.com/quorumail/quorumail/cluster/clustertest"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/dev"
)

// checkedSite is a cluster whose checkers a test breaks.
type checkedSite struct {
	*devCluster
	commandLine
	t  *testing.T
	an dev.Account // has no mail at first

	mu      sync.Mutex
	replies map[string]error // by subject; guarded by mu
}

func newCheckedSite(t *testing.T, nodes int, also string) *checkedSite {
	c := startClusterWith(t, nodes, 4, also)
	s := &checkedSite{devCluster: c, t: t, an: c.Accounts[2], replies: map[string]error{}}
	s.commandLine = s.at(0)
	return s
}

func (s *checkedSite) at(i int) commandLine {
	return commandLine{s.t, filepath.Join(s.dir, s.Nodes[i].Name, "node.toml")}
}

// set returns when each node goes by the value.
func (s *checkedSite) set(name, value string) {
	s.t.Helper()
	await(s.t, name+" is not taken", func() bool {
		_, _, err := s.commandLine.run("", "set", name, value)
		if err != nil && !strings.Contains(err.Error(), "no response within") { // programs listen before they are ready
			s.t.Fatal(err)
		}
		return err == nil
	})
	s.caughtUp()
}

func (s *checkedSite) caughtUp() {
	for i := range s.Nodes {
		s.at(i).good("", "queue", "list") // it passes a read barrier
	}
}

func (s *checkedSite) waiting(f admin.QueueFilter) []admin.QueueEntry {
	var list admin.QueueList
	if err := s.admin(0, "queue.list", admin.QueueListRequest{Filter: f}, &list); err != nil {
		s.t.Fatal(err)
	}
	return list.Entries
}

// drained returns when nothing waits but what is held.
func (s *checkedSite) drained() {
	await(s.t, "mail goes on waiting", func() bool {
		left := slices.DeleteFunc(s.waiting(admin.QueueFilter{}), func(e admin.QueueEntry) bool { return e.Held })
		if len(left) > 0 {
			_, _, _ = s.commandLine.run("", "queue", "flush") // it may have gone meanwhile
		}
		return len(left) == 0
	})
}

// send sends a stranger's message with a subject of its own.
func (s *checkedSite) send(node int, kind, text string) error {
	subject := kind + strings.ToLower(rand.Text())
	err := deliver(s.Nodes[node%len(s.Nodes)].SMTP, "x@example.net", s.an.Address, letterTo(s.an, subject, text))
	s.mu.Lock()
	defer s.mu.Unlock()
	s.replies[subject] = err
	return err
}

const harmless = "Chào bạn, hẹn gặp lại chiều nay."

// during does something when the first of several messages, good and bad ones at all nodes, has its reply.
func (s *checkedSite) during(bad string, f func()) {
	var wg sync.WaitGroup
	defer wg.Wait()
	replied := make(chan error, 6)
	for i := range 3 {
		wg.Go(func() { replied <- s.send(i, "good", harmless); replied <- s.send(i, "bad", bad) })
	}
	<-replied
	f()
}

func putOff(err error) bool {
	return err != nil && strings.Contains(err.Error(), "temporarily unavailable")
}

// outages has a checker, without which nothing may pass, die, hang and come back while mail flows. It returns what INBOX has then.
func (s *checkedSite) outages(p *checker, bad string) []string {
	s.set("checks.absence", "put-off")
	away := func(how string) {
		if err := s.send(0, "good", harmless); !putOff(err) {
			s.t.Errorf("while it %s, a stranger hears %v", how, err)
		}
		s.bad(exitFailed, "found", "", "doctor")
	}
	back := func() {
		await(s.t, "it is not seen to be back", func() bool { _, _, err := s.commandLine.run("", "doctor"); return err == nil })
		if good, bad := s.send(1, "good", harmless), s.send(1, "bad", bad); good != nil || putOff(bad) {
			s.t.Errorf("it is back, and strangers hear %v and %v", good, bad)
		}
	}
	s.during(bad, p.kill)
	away("is dead")
	s.during(bad, p.start)
	back()
	s.set("checks.time", "1s")
	s.during(bad, func() { p.signal(syscall.SIGSTOP) })
	away("hangs")
	s.during(bad, func() { p.signal(syscall.SIGCONT) })
	s.set("checks.time", "5m")
	back()
	return s.accountedFor()
}

// accountedFor fails unless each message that got its 250 is there once, and none that was refused. It returns what INBOX has.
func (s *checkedSite) accountedFor() []string {
	s.drained()
	box := inbox(s.t, s.Nodes[0], s.an)
	all := append(folder(s.t, s.Nodes[0], s.an, "Junk"), box...)
	for _, e := range s.waiting(admin.QueueFilter{Quarantined: true}) {
		all = append(all, s.good("", "quarantine", "show", e.QueueID))
	}
	for subject, err := range s.replies {
		unknown := errors.Is(err, errUnknown) && !putOff(err)
		if n := countOf(all, subject); n > 1 || !unknown && (n == 1) != (err == nil) {
			s.t.Errorf("%s is there %d times; its sender heard %v", subject, n, err)
		}
	}
	return box
}

// onlyGood fails unless there is mail, all of it good, and with the checker's mark.
func onlyGood(t *testing.T, box []string, mark string) {
	t.Helper()
	if len(box) == 0 || countOf(box, "Subject: good") != len(box) || countOf(box, mark) != len(box) {
		t.Errorf("want only good mail with %q; INBOX has %q", mark, box)
	}
}

func TestOutagesOfClamd(t *testing.T) {
	s, p := newCheckedSite(t, 3, ""), newClamd(t)
	p.start()
	s.set("checks.clamd", p.address())
	s.bad(exitFailed, "not milter but clamd, which belongs in filtering.clamd", "", "set", "checks.milters", "av="+p.address())
	s.bad(exitFailed, `no scanner is named "clamav"`, "", "set", "checks.absence", "put-off, clamav=hold")
	s.good("", "policy", "add", "--action", "allow", "--sender", "x@example.net") // which exempts nobody from this check
	onlyGood(t, s.outages(p, evil), "")

	spare := newClamd(t)
	spare.start()
	s.set("checks.clamd", p.address()+","+spare.address())
	s.set("checks.time", "1s")
	p.signal(syscall.SIGSTOP)
	await(t, "the second address is not asked", func() bool { return strings.Contains(fmt.Sprint(s.send(0, "bad", evil)), "Own.Test") })
	p.kill()
	s.devCluster.kill(2)
	await(t, "a dead node has a doctor", func() bool { _, _, err := s.at(2).run("", "doctor"); return exitCode(err) == exitTryAgain })
	out, _, _ := s.commandLine.run("", "doctor", "--json")
	d := as[admin.Diagnosis](t, out)
	if len(d.Examined) != 2 || strings.Count(out, "connects to "+p.address()) != 2 || !strings.Contains(out, "quorumail node address "+s.Nodes[2].Name) {
		t.Errorf("a node and a checker are dead, and the doctor says %s", out)
	}
}

func TestMailWhileClamdIsAway(t *testing.T) {
	clustertest.OnlyLong(t, "waits for a scanner that is away")
	s, p := newCheckedSite(t, 1, ""), newClamd(t)
	s.good("", "set", "checks.clamd", p.address(), "--force")
	warns := func() bool { return strings.Contains(s.good("", "status"), "clamd has not responded") }
	await(t, "its death is not noticed without mail", warns)
	s.set("checks.absence", "let-through")
	through := s.send(0, "good", harmless)
	s.set("checks.absence", "hold")
	if err := errors.Join(through, s.send(0, "good", harmless), s.send(0, "bad", evil)); err != nil {
		t.Fatal(err)
	}
	s.set("checks.absence", "put-off")
	s.set("queue.retry_steps", "4h") // only the checker's return can bring it on
	binh := s.Accounts[3]
	if err := submit(s.Nodes[0], binh, []string{s.an.Address}, "From: "+binh.Address+"\nSubject: his\n\n"+evil+"\n"); err != nil {
		t.Fatal(err)
	}
	await(t, "the user's message is not put off", func() bool { return len(s.waiting(admin.QueueFilter{Reason: "filtering failed"})) == 1 })
	p.start()
	await(t, "its return is not noticed without mail", func() bool { return !warns() })
	s.good("", "queue", "release", "--reason", "did not respond", "--yes")
	await(t, "the viruses are not in quarantine", func() bool { return len(s.waiting(admin.QueueFilter{Quarantined: true})) == 2 })
	if box := s.accountedFor(); len(box) != 2 || countOf(box, evil) != 0 || countOf(box, "X-Unchecked-By: clamd") != 1 {
		t.Errorf("INBOX has %q", box)
	}
	c := login(t, s.Nodes[0].IMAP, binh)
	defer c.Close()
	await(t, "the user is not told", func() bool { return bytes.Contains(bytes.Join(fetchAll(t, c), nil), []byte("Subject: his")) })
	s.good("", "quarantine", "delete", "--account", binh.Address, "--yes")
	s.good("", "quarantine", "release", "--sender", "x@example.net")
	if box := s.accountedFor(); len(box) != 3 {
		t.Errorf("one was released and one deleted, and INBOX has %q", box)
	}
}

func TestOutagesOfClamavMilter(t *testing.T) {
	clustertest.OnlyLong(t, "runs a real scanner")
	needTool(t, "clamav-milter")
	s, clamd := newCheckedSite(t, 1, ""), newClamd(t)
	clamd.start()
	p := newChecker(t, func(dir string, port int) []string {
		return []string{"clamav-milter", "-c", writeConf(t, filepath.Join(dir, "conf"), fmt.Sprintf(
			"Foreground yes\nMilterSocket inet:%d@127.0.0.1\nClamdSocket tcp:%s\nOnInfected Reject\nOnFail Defer\nAddHeader Replace\n", port, clamd.address()))}
	})
	p.start()
	s.set("checks.milters", "av="+p.address())
	onlyGood(t, s.outages(p, evil), "X-Virus-Status: Clean")
}

// OpenDKIM signs here: a signature that is good in the mailbox shows that the milter saw the very bytes that were stored.
func TestOutagesOfOpenDKIM(t *testing.T) {
	clustertest.OnlyLong(t, "runs a real milter")
	needTool(t, "opendkim")
	s := newCheckedSite(t, 1, "")
	key, err := rsa.GenerateKey(rand.Reader, 1024)
	if err != nil {
		t.Fatal(err)
	}
	p := newChecker(t, func(dir string, port int) []string {
		file := writeConf(t, filepath.Join(dir, "key"), string(pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)})))
		return []string{"opendkim", "-f", "-x", writeConf(t, filepath.Join(dir, "conf"), fmt.Sprintf(
			"Mode s\nSocket inet:%d@127.0.0.1\nDomain example.net\nSelector s\nKeyFile %s\nRequireSafeKeys no\nCanonicalization simple/simple\n", port, file))}
	})
	p.start()
	s.set("checks.milters", "opendkim="+p.address())
	options := &msgauth.VerifyOptions{LookupTXT: func(string) ([]string, error) {
		der, err := x509.MarshalPKIXPublicKey(&key.PublicKey)
		return []string{"v=DKIM1; p=" + base64.StdEncoding.EncodeToString(der)}, err
	}}
	for _, m := range s.outages(p, harmless) {
		if got, err := msgauth.VerifyWithOptions(strings.NewReader(m), options); err != nil || len(got) != 1 || got[0].Err != nil {
			t.Fatalf("not signed well (%v):\n%s", err, m)
		}
	}
}

func slowToStart(t *testing.T) {
	clustertest.OnlyLong(t, "the program is slow to start")
}

func TestOutagesOfSpamd(t *testing.T) {
	slowToStart(t)
	s, p := newCheckedSite(t, 1, ""), newSpamd(t)
	p.start()
	s.set("checks.spamd", p.address())
	onlyGood(t, s.outages(p, gtube), "ALL_TRUSTED") // so it knows the client's address
	if junk := folder(t, s.Nodes[0], s.an, "Junk"); len(junk) == 0 || countOf(junk, gtube) != len(junk) {
		t.Errorf("Junk has %q", junk)
	}
}

func TestOutagesOfRspamd(t *testing.T) {
	slowToStart(t)
	s, p := newCheckedSite(t, 1, ""), newRspamd(t)
	p.start()
	s.set("checks.rspamd", p.address())
	onlyGood(t, s.outages(p, gtube), "X-Spam-Status: No")
	await(t, "what redis counts puts nothing off in rspamd's words", func() bool {
		err := deliver(s.Nodes[0].SMTP, "x@example.net", s.an.Address, append([]byte("X-Limited: yes\r\n"), letterTo(s.an, rand.Text(), harmless)...))
		return errors.Is(err, errUnknown) && strings.Contains(err.Error(), "Ratelimit")
	})
	s.set("checks.rspamd", "")
	s.set("checks.milters", "proxy="+p.milterSocket())
	if good, bad := s.send(0, "good", harmless), s.send(0, "bad", gtube); good != nil || putOff(bad) {
		t.Errorf("as a milter it says %v and %v", good, bad)
	}
	if box := s.accountedFor(); countOf(box, gtube) != 0 {
		t.Error("as a milter it lets spam through")
	}
}

// milterSocket is where an rspamd is a milter.
func (c *checker) milterSocket() string { return filepath.Join(filepath.Dir(c.log), "proxy.sock") }
