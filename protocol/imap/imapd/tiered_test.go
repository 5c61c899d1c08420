package imapd

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/blob"
	"github.com/quorumail/quorumail/store/bodywait/bodytest"
)

// tieredStore keeps the bodies that contain "X-Age: old" in an object store. Those with "X-Age: missing"
// are only on another node, which is down together with that store. Those with "X-Age: lost" are nowhere.
type tieredStore struct {
	*fakeStore
	remote bodytest.Remote
	held   atomic.Int64 // bodies that are open
}

func (s *tieredStore) hasAge(id store.BodyID, age string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return strings.Contains(string(s.bodies[id]), "X-Age: "+age)
}

func (s *tieredStore) View() View { return tieredView{s.fakeStore.View(), s} }

type tieredView struct {
	View
	s *tieredStore
}

func (v tieredView) IsTiered(id store.BodyID) (bool, error) { return v.s.hasAge(id, "old"), nil }
func (v tieredView) IsLost(id store.BodyID) (bool, error)   { return v.s.hasAge(id, "lost"), nil }

func (v tieredView) IsMissing(node store.ServerID, id store.BodyID) (bool, error) {
	return node == "n1" && v.s.hasAge(id, "missing") || v.s.hasAge(id, "lost"), nil
}

func (s *tieredStore) OpenBody(ctx context.Context, id store.BodyID) (BodyReader, error) {
	if s.hasAge(id, "lost") {
		return nil, store.Errorf(store.ErrUnavailable, "no other node has it")
	}
	if s.hasAge(id, "old") || s.hasAge(id, "missing") {
		if err := s.remote.Fetch(ctx); err != nil {
			return nil, err
		}
	}
	body, err := s.fakeStore.OpenBody(ctx, id)
	if err != nil {
		return nil, err
	}
	s.held.Add(1)
	return heldBody{body, &s.held}, nil
}

type heldBody struct {
	BodyReader
	held *atomic.Int64
}

func (b heldBody) Close() error { b.held.Add(-1); return b.BodyReader.Close() }

// pipeListener accepts one connection, which works in the fake time of package synctest.
type pipeListener struct {
	conns chan net.Conn
	close func()
}

type loopbackPipe struct{ net.Conn }

func (loopbackPipe) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.IPv6loopback} }

func (l pipeListener) Addr() net.Addr { return &net.TCPAddr{IP: net.IPv6loopback} }
func (l pipeListener) Close() error   { l.close(); return nil }

func (l pipeListener) Accept() (net.Conn, error) {
	if c, ok := <-l.conns; ok {
		return c, nil
	}
	return nil, net.ErrClosed
}

// withTieredInbox runs a test in a selected INBOX with some old messages and then one new message.
func withTieredInbox(t *testing.T, old int, texts TextIndex, test func(*client, *tieredStore)) {
	synctest.Test(t, func(t *testing.T) {
		st := &tieredStore{fakeStore: newFakeStore()}
		srv, err := New(Config{Hostname: "mail.example.test", Self: "n1", AllowPlainAuth: true, Store: st, Texts: texts,
			Auth: AuthFunc(func(_ context.Context, _ netip.Addr, user, _ string) (Identity, error) {
				return Identity{Account: fakeAccount, Address: user}, nil
			})})
		if err != nil {
			t.Fatal(err)
		}
		ours, theirs := net.Pipe()
		conns := make(chan net.Conn, 1)
		conns <- loopbackPipe{theirs}
		ctx, cancel := context.WithCancel(t.Context())
		var serving sync.WaitGroup
		serving.Go(func() { _ = srv.Serve(ctx, pipeListener{conns, sync.OnceFunc(func() { close(conns) })}) })
		defer func() {
			_ = ours.Close()
			cancel()
			serving.Wait()
			if n := st.held.Load(); n != 0 {
				t.Errorf("%d bodies were left open", n)
			}
		}()
		c := &client{t, ours, bufio.NewReader(ours)}
		c.expect("* OK ...")
		c.ok("l LOGIN an@example.test secret")
		for i := range old {
			c.appendMessage("INBOX", agedMessage("old", i))
		}
		c.appendMessage("INBOX", agedMessage("new", old))
		c.ok("s SELECT INBOX")
		test(c, st)
	})
}

func agedMessage(age string, n int) string {
	return fmt.Sprintf("X-Age: %s\r\nFrom: a@b.test\r\nSubject: number %d\r\nMessage-ID: <%d@b.test>\r\nX-Label: work\r\n\r\nsome text\r\n", age, n, n)
}

// unavailable sends a command that must fail temporarily, and returns its untagged responses.
func (c *client) unavailable(command string) []string {
	c.t.Helper()
	lines := c.do("u " + command)
	if last := lines[len(lines)-1]; !strings.HasPrefix(last, "u NO [UNAVAILABLE]") {
		c.t.Fatalf("%s: %s", command, last)
	}
	return lines[:len(lines)-1]
}

func TestListingOpensNoBody(t *testing.T) {
	fields := func(names string) string {
		return "UID FETCH 1:* (UID RFC822.SIZE FLAGS INTERNALDATE BODY.PEEK[HEADER.FIELDS (" + names + ")])"
	}
	commands := map[string]string{
		"Thunderbird": fields("From To Cc Bcc Subject Date Message-ID Priority X-Priority References Newsgroups In-Reply-To Content-Type Reply-To"),
		"NeoMutt": fields("DATE FROM SENDER SUBJECT TO CC MESSAGE-ID REFERENCES CONTENT-TYPE CONTENT-DESCRIPTION IN-REPLY-TO REPLY-TO LINES " +
			"LIST-POST LIST-SUBSCRIBE LIST-UNSUBSCRIBE X-LABEL X-ORIGINAL-TO"),
		"older Apple Mail": fields("date subject from to cc message-id in-reply-to references content-type x-priority x-uniform-type-identifier " +
			"x-universally-unique-identifier list-id list-unsubscribe"),
		"structure": "FETCH 1:* (ENVELOPE BODYSTRUCTURE BODY RFC822.SIZE PREVIEW)",
		"sort":      "SORT (SUBJECT FROM TO CC DATE SIZE) UTF-8 ALL",
		"thread":    "THREAD REFERENCES UTF-8 ALL",
		"search":    "SEARCH FROM a@b.test SUBJECT number HEADER Message-ID 1@b.test SENTSINCE 1-Jan-2020",
	}
	withTieredInbox(t, 5, nil, func(c *client, st *tieredStore) {
		for name, command := range commands {
			if c.ok("a " + command); st.opened.Swap(0) > 0 {
				c.t.Errorf("%s opened a body: %s", name, command)
			}
		}
	})
}

func TestIndexedSearchFetchesNoBody(t *testing.T) {
	texts := &fakeTexts{found: TextFound{Below: 6, Has: []store.UID{2, 4}}}
	withTieredInbox(t, 5, texts, func(c *client, st *tieredStore) {
		for _, key := range []string{"BODY text", "TEXT text", "HEADER X-Age e"} {
			if got := c.ok("a SEARCH " + key)[0]; got != "* SEARCH 2 4 6" || st.remote.Requests.Load() > 0 {
				c.t.Errorf("%s: %q after %d requests to the object store", key, got, st.remote.Requests.Load())
			}
		}
	})
}

func TestOutageIsATemporaryFailure(t *testing.T) {
	withTieredInbox(t, 3, nil, func(c *client, st *tieredStore) {
		st.remote.Down.Store(true)
		for _, command := range []string{
			"FETCH 1 BODY.PEEK[]", "UID FETCH 1:3 RFC822", "FETCH 2 BODY.PEEK[1]", "FETCH 2 BINARY.SIZE[1]", "FETCH 1:2 (FLAGS BODY.PEEK[HEADER])",
			"FETCH 1 BODY.PEEK[HEADER.FIELDS (X-Age)]", "SEARCH BODY text", "SEARCH NOT BODY text", "UID SEARCH RETURN (COUNT) TEXT text",
			"SORT (DATE) UTF-8 BODY text", "THREAD REFERENCES UTF-8 BODY text", `APPEND Drafts CATENATE (URL "/INBOX/;UID=1")`,
		} {
			if said := c.unavailable(command); len(said) > 0 {
				c.t.Errorf("%s also said %q", command, said)
			}
		}
		st.remote.Down.Store(false)
		if got := c.ok("a SEARCH BODY text")[0]; got != "* SEARCH 1 2 3 4" {
			c.t.Errorf("after the outage: %s", got)
		}
	})
}

func TestOnlyMbsyncIsDisconnected(t *testing.T) {
	withTieredInbox(t, 1, nil, func(c *client, st *tieredStore) {
		st.remote.Down.Store(true)
		for _, args := range []string{
			"1 (UID RFC822.SIZE BODY.PEEK[])", // Thunderbird
			"1 (BODY.PEEK[HEADER])", "1 (BODY.PEEK[TEXT])", "1 (FLAGS RFC822.HEADER)", "1,7 (BODY.PEEK[])",
		} {
			c.send("7 UID fetch " + args)
			c.expect("7 NO [UNAVAILABLE] ...")
		}
		c.send("8 UID FETCH 1 (INTERNALDATE BODY.PEEK[])")
		c.expect("* BYE [UNAVAILABLE] ...")
	})
}

func TestMbsyncIsNotDisconnectedForAPermanentFailure(t *testing.T) {
	withTieredInbox(t, 0, nil, func(c *client, st *tieredStore) {
		c.appendMessage("INBOX", agedMessage("lost", 1))
		c.send("7 UID FETCH 2 (BODY.PEEK[])")
		c.expect("7 NO [UNAVAILABLE] ...")
		for _, err := range []error{store.ErrNotFound, blob.ErrCorrupt} {
			st.openErr.Store(&err)
			c.send("8 UID FETCH 1 (BODY.PEEK[])")
			c.expect("8 NO [UNAVAILABLE] ...")
		}
	})
}

func TestLocalMessagesAreMarkedSeenInOneChange(t *testing.T) {
	withTieredInbox(t, 1, nil, func(c *client, st *tieredStore) {
		const local = 3 * aheadMessages
		for i := range local - 1 {
			c.appendMessage("INBOX", agedMessage("new", 2+i))
		}
		c.appendMessage("INBOX", agedMessage("missing", 1000))
		st.remote.Down.Store(true)
		said := strings.Join(c.unavailable("FETCH 1:* (MODSEQ RFC822)"), "\n")
		first := regexp.MustCompile(`MODSEQ \(\d+\)`).FindString(said)
		if first == "" || strings.Count(said, first) != local || strings.Count(said, `\Seen`) != local {
			c.t.Errorf("%d of %d messages have %q, and %d are seen", strings.Count(said, first), local, first, strings.Count(said, `\Seen`))
		}
		if got, want := c.ok("a SEARCH UNSEEN")[0], fmt.Sprint("* SEARCH 1 ", local+2); got != want {
			c.t.Errorf("got %q, want %q", got, want)
		}
	})
}

func TestFieldsFromTheSummaryAreMarkedSeenWithoutTheBody(t *testing.T) {
	withTieredInbox(t, 2, nil, func(c *client, st *tieredStore) {
		st.remote.Down.Store(true)
		said := strings.Join(c.ok("a FETCH 1 BODY[HEADER.FIELDS (Subject)]"), "\n")
		if !strings.Contains(said, `\Seen`) || st.remote.Requests.Load() > 0 {
			c.t.Errorf("got %q after %d requests to the object store", said, st.remote.Requests.Load())
		}
		c.unavailable("FETCH 2 BODY[HEADER.FIELDS (X-Age)]")
		if got := c.ok("b SEARCH SEEN")[0]; got != "* SEARCH 1" {
			c.t.Error(got)
		}
	})
}

func TestMessageThatWasNotSentStaysUnseen(t *testing.T) {
	for _, item := range []string{"BODY[]", "BODY[1]", "BINARY[1]"} {
		withTieredInbox(t, 100, nil, func(c *client, st *tieredStore) {
			st.remote.Down.Store(true)
			said := strings.Join(c.unavailable("FETCH 1:* "+item), "\n")
			if strings.Count(said, " FETCH (") != 1 || !strings.HasPrefix(said, "* 101 FETCH") || !strings.Contains(said, `\Seen`) {
				c.t.Errorf("%s: got %q, want only the new message, as seen", item, said)
			}
			if got := c.ok("a SEARCH SEEN")[0]; got != "* SEARCH 101" {
				c.t.Errorf("%s: %s", item, got)
			}
			st.remote.Down.Store(false)
			if said = strings.Join(c.ok("b FETCH 1:100 "+item), "\n"); strings.Count(said, " FETCH (") != 100 || strings.Count(said, `\Seen`) != 100 {
				c.t.Errorf("%s after the outage: %.300q", item, said)
			}
		})
	}
}

func TestSessionWaitsForFewTimeouts(t *testing.T) {
	for _, item := range []string{"BODY.PEEK[]", "BODY.PEEK[HEADER]", "BODY[1]"} {
		withTieredInbox(t, 300, nil, func(c *client, st *tieredStore) {
			st.remote.Hanging.Store(true)
			began := time.Now()
			if said := c.unavailable("FETCH 1:* " + item); len(said) == 0 || !strings.HasPrefix(said[0], "* 301 FETCH") {
				c.t.Errorf("%s: the new message was not sent: %q", item, said)
			}
			for uid := range 20 { // as offlineimap does
				c.unavailable(fmt.Sprintf("UID FETCH %d %s", uid+1, item))
			}
			if waited := time.Since(began); waited > 2*bodytest.Timeout {
				c.t.Errorf("%s: waited %v", item, waited)
			}
		})
	}
}

func TestDownloadFetchesEachBodyOnce(t *testing.T) {
	withTieredInbox(t, 150, nil, func(c *client, st *tieredStore) {
		for i, size := range []int{aheadBytes / 2, 2 * aheadBytes, 2 * aheadBytes, 2 * openAheadBytes} {
			c.appendMessage("INBOX", agedMessage("old", 1000+i)+strings.Repeat("more text\r\n", size/11))
		}
		for _, item := range []string{"BODY.PEEK[]", "BODY[]"} {
			if c.ok("a FETCH 1:* " + item); st.remote.Requests.Load() != 154 || st.held.Load() != 0 {
				c.t.Errorf("%s: %d requests for 154 bodies, %d are still open", item, st.remote.Requests.Load(), st.held.Load())
			}
			st.remote.Requests.Store(0)
		}
		st.remote.Down.Store(true)
		if c.unavailable("FETCH 1:* BODY.PEEK[]"); st.remote.Requests.Load() != 154 {
			c.t.Errorf("%d failed requests for 154 bodies", st.remote.Requests.Load())
		}
		st.remote.Down.Store(false)
		c.send("b FETCH 151:* BODY.PEEK[]") // the client leaves while a body is open ahead
		synctest.Wait()
	})
}
