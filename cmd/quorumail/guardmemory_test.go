package main

import (
	"bytes"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/quorumail/quorumail/ops/dev"
	"github.com/quorumail/quorumail/protocol/jmap/jmaptest"
)

// memoryCapMiB is what docs/setup.md promises on a machine with 1 GiB: 400 MiB, the budget for
// requests and the cache.
const memoryCapMiB = 400 + 205 + 205

// memoryCase prepares an account, and returns requests that together would take a great deal of
// memory. They run at once, and may be refused.
type memoryCase func(u *memoryUser) []func()

// A node stays within its memory whatever its clients send, and goes on serving other users.
func TestMemoryStaysBounded(t *testing.T) {
	if _, err := anonymousMiB(os.Getpid()); err != nil {
		t.Skip("needs /proc:", err)
	}
	accounts, long := 2, os.Getenv("QUORUMAIL_LONG") != ""
	if long {
		accounts = 8
	}
	s := newGuardSite(t)
	bystander := newMemoryUser(t, s, "bystander@example.test")
	for i, c := range []struct {
		name string
		make memoryCase
		long bool // it takes many accounts to matter
	}{
		{name: "parts times properties", make: partsTimesProperties},
		{name: "nested downloads and Email/parse", make: nestedDownloads},
		{name: "nested contact cards", make: nestedCards},
		{name: "body values", make: largeBodyValues},
		{name: "echoed references", make: echoedReferences},
		{name: "Blob/get of control characters", make: blobData},
		{name: "IMAP LIST of deep names", make: imapDeepNames, long: true},
		{name: "IMAP header of many fields", make: imapHeaderFields},
	} {
		t.Run(c.name, func(t *testing.T) {
			if c.long && !long {
				t.Skip("run with QUORUMAIL_LONG=1")
			}
			var requests []func()
			for n := range accounts {
				requests = append(requests, c.make(newMemoryUser(t, s, fmt.Sprintf("u%d-%d@example.test", i, n)))...)
			}
			watchMemory(t, s, func() { runBeside(t, bystander, requests) })
		})
		if t.Failed() {
			return // the node may be gone
		}
	}
	testExpansions(t, s)
	t.Run("a large attachment still works", func(t *testing.T) {
		u := newMemoryUser(t, s, "large@example.test")
		watchMemory(t, s, u.readLargeAttachment)
	})
}

func partsTimesProperties(u *memoryUser) []func() {
	id := u.store("Content-Type: multipart/mixed; boundary=b\r\n\r\n" + strings.Repeat("--b\r\n\r\nx\r\n", 9990) + "--b--\r\n")
	var properties []string
	for i := range 100 {
		properties = append(properties, fmt.Sprint("header:", strings.Repeat("x", 195), i))
	}
	return u.requests(3, `["Email/get", {"accountId": $1, "ids": [$2], "properties": ["bodyStructure", "textBody", "htmlBody"], "bodyProperties": $3}, "a"]`,
		id, properties)
}

func nestedDownloads(u *memoryUser) []func() {
	blob := u.Upload("message/rfc822", strings.Repeat("Subject: x\r\n\r\n", 6)+strings.Repeat(strings.Repeat("a", 998)+"\r\n", 30_000))
	requests := u.requests(3, `["Email/parse", {"accountId": $1, "blobIds": [$2], "properties": ["subject"]}, "a"]`, blob+"-1-0-1")
	address := u.URL("downloadUrl", "blobId", blob+"-1-0-1-0-1", "name", "x", "type", "text/plain")
	for range 8 {
		requests = append(requests, func() {
			if res := u.send(http.MethodGet, address, nil); res != nil {
				u.t.Cleanup(func() { res.Body.Close() }) // a client that does not read
			}
		})
	}
	return requests
}

func nestedCards(u *memoryUser) []func() {
	nested := strings.Repeat(`{"":`, 500) + "0" + strings.Repeat("}", 500)
	card := `{"addressBookIds": {"Rpersonal": true}, "x": [` + strings.Repeat(nested+",", 90) + "0]}"
	for range 6 {
		u.Call("ContactCard/set", `{"create": {"c": `+card+`}}`).At("created/c/id")
	}
	return u.requests(6, `["ContactCard/query", {"accountId": $1}, "a"]`)
}

func largeBodyValues(u *memoryUser) []func() {
	id := u.store("Content-Type: text/plain\r\n\r\n" + strings.Repeat(strings.Repeat("\x01", 998)+"\r\n", 8000))
	return u.requests(4, `["Email/get", {"accountId": $1, "ids": [$2], "properties": ["bodyValues"], "fetchAllBodyValues": true}, "a"]`, id)
}

func echoedReferences(u *memoryUser) []func() {
	again := `, ["Core/echo", {"#text": {"resultOf": "a", "name": "Core/echo", "path": "/text"}}, "b"]`
	return u.requests(4, `["Core/echo", {"id": $1, "text": $2}, "a"]`+again, strings.Repeat("x", 8<<20))
}

func blobData(u *memoryUser) []func() {
	return u.requests(3, `["Blob/get", {"accountId": $1, "ids": [$2]}, "a"]`, u.Upload("text/plain", strings.Repeat("\x01", 8<<20)))
}

func imapDeepNames(u *memoryUser) []func() {
	c := u.site.imapSession(u.account)
	defer c.Close()
	for i := range 100 {
		if _, err := c.do(fmt.Sprintf("CREATE %d%s%s", i, strings.Repeat("x", 900), strings.Repeat("/x", 19))); err != nil {
			u.t.Fatal(err)
		}
	}
	return u.imapRequests(30, `LIST "" *`, "NOTIFY SET (PERSONAL (MailboxName))")
}

func imapHeaderFields(u *memoryUser) []func() {
	u.store(strings.Repeat("a:\r\n", 250_000) + "\r\n")
	return u.imapRequests(30, "EXAMINE INBOX", "SEARCH HEADER b c")
}

// imapRequests returns n sessions that each send some commands.
func (u *memoryUser) imapRequests(n int, commands ...string) (requests []func()) {
	for range n {
		c := u.site.imapSession(u.account)
		u.t.Cleanup(func() { c.Close() })
		requests = append(requests, func() {
			for _, command := range commands {
				_, _ = c.do(command) // it may be refused
			}
		})
	}
	return requests
}

// readLargeAttachment reads a message of almost 50 MiB in all ways.
func (u *memoryUser) readLargeAttachment() {
	line := strings.Repeat("attached ", 6) + "end"
	const lines = 640_000
	id := u.store("Content-Type: application/pdf\r\nContent-Transfer-Encoding: base64\r\n\r\n" +
		strings.Repeat(base64.StdEncoding.EncodeToString([]byte(line))+"\r\n", lines))
	email := u.Call("Email/get", `{"ids": [$1]}`, id).At("list/0")
	if content, status := u.Download(email.Text("attachments/0/blobId")); content != strings.Repeat(line, lines) {
		u.t.Errorf("download: status %d, %d bytes", status, len(content))
	}
	blob := email.Text("blobId")
	u.Call("Email/parse", `{"blobIds": [$1]}`, blob).Is("parsed/"+blob+"/attachments/0/size", fmt.Sprint(lines*len(line)))
	c := u.site.imapSession(u.account)
	_, selected := c.do("EXAMINE INBOX")
	if n, err := c.do("FETCH 1 BODY[]"); selected != nil || err != nil || n < 78*lines {
		u.t.Errorf("FETCH: %d bytes, %v, %v", n, selected, err)
	}
}

// memoryUser is an account with a JMAP client.
type memoryUser struct {
	*jmaptest.Client
	t       *testing.T
	site    *guardSite
	account dev.Account
	inbox   string
}

func newMemoryUser(t *testing.T, s *guardSite, address string) *memoryUser {
	a := s.account(address, nil)
	c := s.jmap(a).In(t)
	return &memoryUser{c, t, s, a, c.Call("Mailbox/query", `{"filter": {"role": "inbox"}}`).Text("ids/0")}
}

// store puts a message into the inbox, and returns its id.
func (u *memoryUser) store(rest string) string {
	blob := u.Upload("message/rfc822", "Subject: large\r\n"+rest)
	return u.Call("Email/import", `{"emails": {"m": {"blobId": $1, "mailboxIds": {$2: true}}}}`, blob, u.inbox).Text("created/m/id")
}

// requests returns n copies of a JMAP request. In calls, $1 is the account's id.
func (u *memoryUser) requests(n int, calls string, values ...any) (requests []func()) {
	body := fmt.Appendf(nil, `{"using": %s, "methodCalls": [%s]}`, jmaptest.JSON("$1", u.Using), jmaptest.JSON(calls, append([]any{u.AccountID}, values...)...))
	for range n {
		requests = append(requests, func() {
			res := u.send(http.MethodPost, u.Session.Text("apiUrl"), body)
			if res == nil {
				return
			}
			defer res.Body.Close()
			start, _ := io.ReadAll(io.LimitReader(res.Body, 200))
			_, _ = io.Copy(io.Discard, res.Body) // the node may disconnect a slow client
			if res.StatusCode != http.StatusOK && res.StatusCode != http.StatusServiceUnavailable || bytes.Contains(start, []byte("serverFail")) {
				u.t.Errorf("neither served nor refused: %s: %s", res.Status, start)
			}
		})
	}
	return requests
}

// send returns nil if the connection failed.
func (u *memoryUser) send(method, address string, body []byte) *http.Response {
	req, _ := http.NewRequestWithContext(u.t.Context(), method, address, bytes.NewReader(body))
	req.Header = u.Header.Clone()
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("Accept-Encoding", "identity")
	res, _ := u.HTTP.Do(req)
	return res
}

// runBeside runs requests at once. Until they have ended, a bystander receives and reads mail.
func runBeside(t *testing.T, bystander *memoryUser, requests []func()) {
	var running sync.WaitGroup
	defer running.Wait()
	for _, request := range requests {
		running.Go(request)
	}
	ended := make(chan struct{})
	go func() { running.Wait(); close(ended) }()
	imap, jmap := bystander.site.imapSession(bystander.account), bystander.In(t)
	for pace := time.Tick(300 * time.Millisecond); ; {
		sent := bystander.site.receive(bystander.account.Address, "hello", "", "text")
		_, selected := imap.do("EXAMINE INBOX")
		_, fetched := imap.do("FETCH * BODY[]")
		if err := errors.Join(sent, selected, fetched); err != nil {
			t.Fatal("another user's mail stopped:", err)
		}
		jmap.Call("Email/get", `{"ids": $1, "fetchAllBodyValues": true}`, jmap.Call("Email/query", `{"limit": 5}`).Texts("ids"))
		select {
		case <-ended:
			return
		case <-pace:
		}
	}
}

// watchMemory runs f, and kills the node if it passes the cap, as the kernel would.
func watchMemory(t *testing.T, s *guardSite, f func()) {
	ctx, stop := context.WithCancel(t.Context())
	var watching sync.WaitGroup
	defer watching.Wait()
	defer stop()
	pid := s.pid(0)
	watching.Go(func() {
		peak := 0
		for tick := time.Tick(10 * time.Millisecond); ctx.Err() == nil; <-tick {
			now, _ := anonymousMiB(pid)
			if peak = max(peak, now); peak > memoryCapMiB {
				t.Errorf("the node took %d MiB, and may take %d", peak, memoryCapMiB)
				_ = syscall.Kill(pid, syscall.SIGKILL)
				return
			}
		}
		t.Logf("peak: %d MiB", peak)
	})
	f()
}

// anonymousMiB returns the memory of a process that the kernel cannot reclaim.
func anonymousMiB(pid int) (int, error) {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return 0, err
	}
	_, field, _ := strings.Cut(string(status), "RssAnon:")
	var kib int
	_, err = fmt.Sscan(field, &kib)
	return kib >> 10, err
}
