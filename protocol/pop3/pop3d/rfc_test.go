package pop3d

import (
	"bufio"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// RFC 1939 §3: who is silent for too long is sent away without a word, and nothing is deleted.
func TestIdleSessionEndsWithoutAnUpdate(t *testing.T) {
	n := newTestCluster(t).start("a")
	an := n.account()
	n.deliver(an, "Subject: x\r\n\r\n", "Q")
	c := n.serve(an, func(c *Config) { c.Limits.Idle = 50 * time.Millisecond }).login()
	c.send("DELE 1")
	for line := c.line(); line != "EOF"; line = c.line() {
		if !like("+OK Message...", line) {
			t.Fatalf("the server says %q", line)
		}
	}
	eventually(t, "the maildrop is free", func() bool {
		v := n.View()
		defer v.Close()
		l, err := v.MaildropLock(an)
		return err == nil && l == nil
	})
	if n.inbox(an).GetMessages() != 1 {
		t.Error("the message is gone")
	}
}

// RFC 2449 §6.6: a client may send commands without waiting for the answers, which come in order.
func TestCommandsCanBePipelined(t *testing.T) {
	n := newTestCluster(t).start("a")
	an := n.account()
	n.deliver(an, "Subject: x\r\n\r\n", "Q")
	c := n.serve(an).dial()
	c.send("USER " + testUser + "\r\nPASS " + testPassword + "\r\nSTAT\r\nRETR 1\r\nDELE 1\r\nQUIT")
	for _, want := range []string{"+OK Send PASS", "+OK 1 mess...", "+OK 1 14", "+OK 14 octets", "Subject: x", "", ".", "+OK Message 1...", "+OK 1 messages deleted", "EOF"} {
		c.expect(want)
	}
}

// RFC 2595 §4: a password waits for TLS, and what was said before TLS does not count after it.
func TestPasswordsWaitForTLS(t *testing.T) {
	n := newTestCluster(t).start("a")
	an := n.account()
	s := n.serve(an, func(c *Config) { c.AllowPlainAuth = false })
	c := s.dial()
	for _, command := range []string{"USER " + testUser, "PASS x", "AUTH PLAIN AGFuAHg=", "AUTH"} {
		c.do(command, "-ERR TLS is required, use STLS first")
	}
	if capa := strings.Join(c.lines("CAPA"), ","); !strings.Contains(capa, ",STLS") || strings.Contains(capa, ",USER") || strings.Contains(capa, "SASL") {
		t.Errorf("offered are %s", capa)
	}
	c = s.dial()
	c.send("STLS\r\nUSER " + testUser) // the second one could be anybody's
	c.expect("+OK Begin TLS negotiation now")
	secure := tls.Client(c.conn, &tls.Config{InsecureSkipVerify: true})
	if err := secure.Handshake(); err != nil {
		t.Fatal(err)
	}
	c.conn = secure
	c.r.Reset(secure)
	c.do("PASS "+testPassword, "-ERR Send USER first")
	if capa := strings.Join(c.lines("CAPA"), ","); strings.Contains(capa, "STLS") || !strings.Contains(capa, ",USER,SASL PLAIN SCRAM-SHA-256") {
		t.Errorf("offered are %s", capa)
	}
	c.do("STLS", "-ERR TLS is already active")
	c.do("USER "+testUser, "+OK...")
	c.do("PASS "+testPassword, "+OK...")
}

// What came without complete line ends is sent with them, and the octet counts are those of what is sent (RFC 1939 §11).
func TestOctetsAreThoseThatAreSent(t *testing.T) {
	c := newTestCluster(t)
	n := c.start("a")
	an := n.account()
	messages := []string{
		"Subject: a\r\n\r\nb", "Subject: a\n\nb\n", "Subject: a\n\n.\nb", "Subject: a\r\n\r\nb\r\n", ".", "\r\n.\r\n", "x\r\ry\r\r\n", "..\r\n.",
		"Subject: " + strings.Repeat("long ", 20_000) + "\n\n" + strings.Repeat(".\n", 40_000) + ".",
	}
	for _, m := range messages {
		n.deliver(an, m, "")
	}
	s := n.serve(an)
	for round := range 2 { // the second time from memory
		c := s.login()
		sizes := c.lines("LIST")
		for i, m := range messages {
			number := fmt.Sprint(i + 1)
			got := c.retrieve(number)
			want := strings.ReplaceAll(strings.ReplaceAll(m, "\r\n", "\n"), "\n", "\r\n")
			if !strings.HasSuffix(want, "\n") {
				want += "\r\n"
			}
			if got != want {
				t.Errorf("round %d: %.40q arrives as %.40q, %d octets of %d", round, m, got, len(got), len(want))
			}
			if sizes[i] != fmt.Sprintf("%s %d", number, len(want)) {
				t.Errorf("round %d: LIST says %q of %d octets", round, sizes[i], len(want))
			}
		}
		c.do("QUIT", "+OK...")
	}
}

// awayBodies cannot open some bodies for a while.
type awayBodies struct {
	*testNode
	err atomic.Pointer[error]
}

func (n *awayBodies) OpenBody(ctx context.Context, id store.BodyID) (BodyReader, error) {
	if err := n.err.Load(); err != nil {
		return nil, *err
	}
	return n.testNode.OpenBody(ctx, id)
}

// A message whose text cannot be had shuts the maildrop for nobody, and is counted right once it is back.
func TestMessageWithoutItsText(t *testing.T) {
	for _, reason := range []error{store.ErrUnavailable, store.ErrNotFound} {
		n := newTestCluster(t).start("a")
		an := n.account()
		n.deliver(an, "Subject: a\n\nb", "")
		away := &awayBodies{testNode: n}
		err := fmt.Errorf("open it: %w", reason)
		away.err.Store(&err)
		s := n.serve(an, func(c *Config) { c.Store = away })
		c := s.login()
		c.do("RETR 1", "-ERR [SYS/TEMP]...")
		c.do("QUIT", "+OK...")
		away.err.Store(nil)
		c = s.login()
		if list, sent := c.lines("LIST"), len(c.retrieve("1")); len(list) != 1 || list[0] != fmt.Sprintf("1 %d", sent) {
			t.Errorf("%v: LIST says %q of %d octets", reason, list, sent)
		}
		c.do("QUIT", "+OK...")
	}
}

// Another client may delete by IMAP what the session shows: it can still be fetched, and QUIT deletes the rest.
func TestMessageThatIsGoneCanStillBeFetched(t *testing.T) {
	n := newTestCluster(t).start("a")
	an := n.account()
	for range 2 {
		n.deliver(an, "Subject: x\r\n\r\n", "Q")
	}
	c := n.serve(an).login()
	n.do(&storepb.Command{Op: &storepb.Command_Expunge{Expunge: &storepb.Expunge{Account: uint64(an), Mailbox: n.inbox(an).GetId(), Uids: []byte{1, 1}}}})
	if got := c.retrieve("1"); got != "Subject: x\r\n\r\n" {
		t.Errorf("it is %q", got)
	}
	c.do("DELE 1", "+OK...")
	c.do("DELE 2", "+OK...")
	c.do("QUIT", "+OK...")
	if left := n.inbox(an).GetMessages(); left != 0 {
		t.Errorf("%d are left", left)
	}
}

// What is over a limit is refused with words, or the connection ends.
func TestLimits(t *testing.T) {
	n := newTestCluster(t).start("a")
	an := n.account()
	for range 5 {
		n.deliver(an, "Subject: x\r\n\r\n", "Q")
	}
	s := n.serve(an, func(c *Config) {
		c.Limits.Deletions, c.Limits.Messages, c.Limits.Errors, c.Limits.Sessions = 2, 4, 3, 2
	})
	c := s.login()
	c.do("STAT", "+OK 4 56")
	c.do("DELE 4", "+OK...")
	c.do("DELE 2", "+OK...")
	c.do("DELE 1", "-ERR At most 2 messages can be deleted at a time: QUIT, and log in again")
	other := s.dial()
	crowd, err := net.Dial("tcp", s.addr)
	if err != nil {
		t.Fatal(err)
	}
	defer crowd.Close()
	(&client{t, crowd, bufio.NewReader(crowd)}).expect("-ERR [SYS/TEMP] Too many connections, try again later")
	c.do("QUIT", "+OK 2 messages deleted")
	other.do("STAT", "-ERR...")
	other.do("XYZZY", "-ERR...")
	other.do("?", "-ERR...")
	other.expect("EOF")

	long := s.dial()
	if _, err := io.WriteString(long.conn, "USER "+strings.Repeat("x", 20_000)); err != nil {
		t.Fatal(err)
	}
	long.expect("-ERR Line too long")
	long.expect("EOF")
}

// A session that ends because of the server says so, and deletes nothing.
func TestSessionsEndWithTheServerAndThePassword(t *testing.T) {
	n := newTestCluster(t).start("a")
	an := n.account()
	n.deliver(an, "Subject: x\r\n\r\n", "Q")
	s := n.serve(an, func(c *Config) { c.Limits.Busy = time.Hour })
	c := s.login()
	c.do("DELE 1", "+OK...")
	s.EndSessions(an)
	c.expect("-ERR [AUTH]...")
	c.expect("EOF")
	c = s.login()
	c.do("DELE 1", "+OK...")
	s.stop()
	c.expect("-ERR [SYS/TEMP]...")
	c.expect("EOF")
	if n.inbox(an).GetMessages() != 1 {
		t.Error("a message was deleted without QUIT")
	}
}
