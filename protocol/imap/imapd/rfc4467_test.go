package imapd

import (
	"context"
	"crypto/rand"
	"errors"
	"io"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

// memoryKeys is URLKeys in memory.
type memoryKeys struct {
	upgrading atomic.Bool
	keys      sync.Map // by memoryKey
}

type memoryKey struct {
	user    store.AccountID
	mailbox state.MailboxRef
}

func (k *memoryKeys) Available() bool { return !k.upgrading.Load() }

func (k *memoryKeys) Key(user store.AccountID, mailbox state.MailboxRef) ([]byte, error) {
	if key, ok := k.keys.Load(memoryKey{user, mailbox}); ok {
		return key.([]byte), nil
	}
	return nil, store.ErrNotFound
}

func (k *memoryKeys) EnsureKey(_ context.Context, user store.AccountID, mailbox state.MailboxRef) ([]byte, error) {
	key, _ := k.keys.LoadOrStore(memoryKey{user, mailbox}, []byte(rand.Text()))
	return key.([]byte), nil
}

func (k *memoryKeys) RemoveKey(_ context.Context, user store.AccountID, mailbox state.MailboxRef) error {
	for key := range k.keys.Range {
		if m := key.(memoryKey); m.user == user && (mailbox == m.mailbox || mailbox == state.MailboxRef{}) {
			k.keys.Delete(key)
		}
	}
	return nil
}

// startURLOffice has three accounts, and withAttachment in the INBOX of an.
func startURLOffice(t *testing.T) (*office, *memoryKeys) {
	keys := &memoryKeys{}
	o := startOfficeWith(t, func(c *Config) { c.URLKeys = keys }, an, binh, chi)
	o.as(an).appendMessage("INBOX", withAttachment)
	return o, keys
}

const firstOfAn = "imap://an%40example.test@mail.example.test/INBOX/;UID=1"

func (c *client) authorize(rump string) string {
	c.t.Helper()
	return strings.Split(c.ok(`g GENURLAUTH "` + rump + `" INTERNAL`)[0], `"`)[1]
}

// mayFetch checks whether URLFETCH returns the content of a URL.
func (c *client) mayFetch(url string, want bool) {
	c.t.Helper()
	c.asks(`URLFETCH "`+url+`"`, "OK", `* URLFETCH "`+url+map[bool]string{true: `" {...`, false: `" NIL`}[want])
}

func TestURLAccessIdentifiers(t *testing.T) {
	o, keys := startURLOffice(t)
	a, b, c := o.as(an), o.as(binh), o.as(chi)
	v := o.state.View()
	account, _ := v.AccountByAddress(binh)
	v.Close()
	resolver := URLResolver{Store: o.state, Keys: keys, Now: func() time.Time { return testNow }}
	for _, tt := range []struct {
		access                     string
		binh, chi, submittedByBinh bool
	}{
		{"authuser", true, true, true},
		{"anonymous", true, true, true},
		{"user+binh", true, false, false},
		{"user+BINH%40example.test", true, false, false},
		{"user+nobody", false, false, false},
		{"submit+binh", false, false, true},
		{"submit+an", false, false, false},
	} {
		url := a.authorize(firstOfAn + "/;SECTION=1;URLAUTH=" + tt.access)
		b.mayFetch(url, tt.binh)
		c.mayFetch(url, tt.chi)
		b.asks(`APPEND Drafts CATENATE (URL "`+url+`")`, map[bool]string{true: "OK", false: "NO [BADURL"}[tt.binh])
		content, size, err := resolver.OpenURL(t.Context(), store.AccountID(account.Id), url)
		if (err == nil) != tt.submittedByBinh || err != nil && !errors.Is(err, store.ErrInvalid) {
			t.Errorf("%s: OpenURL: %v", tt.access, err)
		} else if err == nil {
			if got, _ := io.ReadAll(content); string(got) != "see the file" || size != 12 || content.Close() != nil {
				t.Errorf("%s: OpenURL gives %q, size %d", tt.access, got, size)
			}
		}
	}
}

func TestChangedURLIsInvalid(t *testing.T) {
	o, _ := startURLOffice(t)
	a := o.as(an)
	a.appendMessage("INBOX", hello)
	url := a.authorize(firstOfAn + "/;SECTION=1;EXPIRE=2030-01-01T00:00:00Z;URLAUTH=user+an")
	a.mayFetch(url, true)
	for _, change := range [][2]string{{"UID=1", "UID=2"}, {"/;SECTION=1", ""}, {"2030", "2031"}, {"user+an", "authuser"}, {"mail.", "far."},
		{"INBOX", "inbox"}, {":internal:", ":other:"}, {":internal:01", ":internal:02"}, {url[strings.Index(url, ":internal"):], ""}} {
		a.mayFetch(strings.Replace(url, change[0], change[1], 1), false)
	}
	for _, rump := range []string{
		firstOfAn, url, "/INBOX/;UID=1;URLAUTH=authuser", firstOfAn + ";EXPIRE=2020-01-01T00:00:00Z;URLAUTH=authuser",
		"imap://binh@h/INBOX/;UID=1;URLAUTH=authuser", "imap://an@h/Nothing/;UID=1;URLAUTH=authuser",
		"imap://an@h/INBOX/;UID=3;URLAUTH=authuser", // mail that has not arrived yet
	} {
		a.asks(`GENURLAUTH "`+rump+`" INTERNAL`, "BAD")
	}
}

func TestWhatEndsAURL(t *testing.T) {
	o, keys := startURLOffice(t)
	a, b, c := o.as(an), o.as(binh), o.as(chi)
	a.appendMessage("Drafts", hello)
	inInbox, inDrafts := a.authorize(firstOfAn+";URLAUTH=authuser"), a.authorize("imap://an@h/Drafts/;UID=1;URLAUTH=authuser")

	// The issuer's rights count, as they are at the time of use.
	const ofGuest = "imap://binh@h/Other%20Users/an@example.test/;UID=1;URLAUTH=authuser"
	b.asks(`GENURLAUTH "`+ofGuest+`" INTERNAL`, "BAD")
	a.ok("a SETACL INBOX binh lr")
	byGuest := b.authorize(ofGuest)
	a.asks("RESETKEY INBOX INTERNAL", "OK [URLMECH INTERNAL]")
	c.mayFetch(inInbox, false)
	c.mayFetch(inDrafts, true)
	c.mayFetch(byGuest, true)
	a.ok("a SETACL INBOX binh l")
	c.mayFetch(byGuest, false)
	a.asks("RESETKEY", "OK")
	c.mayFetch(inDrafts, false)

	expiring := a.authorize(firstOfAn + ";EXPIRE=" + testNow.Add(time.Hour).Format(time.RFC3339) + ";URLAUTH=authuser")
	c.mayFetch(expiring, true)
	later := URLResolver{Store: o.state, Keys: keys, Now: func() time.Time { return testNow.Add(61 * time.Minute) }}
	if _, _, err := later.OpenURL(t.Context(), 1, expiring); !errors.Is(err, store.ErrInvalid) {
		t.Errorf("an expired URL: %v", err)
	}
	a.asks("SELECT INBOX", "OK", "* OK [URLMECH INTERNAL] ...")
	a.ok("a MOVE 1 Drafts")
	c.mayFetch(expiring, false)

	a.asks("CAPABILITY", "OK", "* CAPABILITY ... URLAUTH URLAUTH=BINARY ...")
	keys.upgrading.Store(true)
	a.lacks("CAPABILITY", "...URLAUTH...")
	a.asks(`GENURLAUTH "imap://an@h/Drafts/;UID=1;URLAUTH=authuser" INTERNAL`, "NO [UNAVAILABLE]")
}

// RFC 5524.
func TestExtendedURLFetch(t *testing.T) {
	o, _ := startURLOffice(t)
	a := o.as(an)
	const pdf = `(BODYPARTSTRUCTURE ("application" "pdf" NIL NIL NIL `
	for _, tt := range []struct{ section, parameters, want string }{
		{"2", "", `{8}\r\nJVBERgAx`},
		{"2", " BODYPARTSTRUCTURE BODY", pdf + `"base64" 8 NIL NIL NIL NIL)) (BODY {8}\r\nJVBERgAx)`},
		{"2", " BINARY BODYPARTSTRUCTURE", pdf + `"binary" 6 NIL NIL NIL NIL)) (BINARY ~{6}\r\n%PDF` + "\x001)"},
		{"2/;PARTIAL=1.3", " BINARY", `(BINARY ...{3}\r\nPDF)`},
		{"3", " BINARY", "(BINARY NIL)"},
		{"HEADER.FIELDS%20(Subject)", " BINARY", `(BINARY {19}\r\nSubject: report\r\n\r\n)`},
		{"4", " BODYPARTSTRUCTURE", "NIL"},
	} {
		url := a.authorize(firstOfAn + "/;SECTION=" + tt.section + ";URLAUTH=user+an")
		a.asks(`URLFETCH ("`+url+`"`+tt.parameters+")", "OK", `* URLFETCH "`+url+`" `+tt.want)
	}
	a.asks(`URLFETCH ("x" BODY BINARY)`, "BAD")
	a.asks("URLFETCH"+strings.Repeat(" x", 257), "NO [LIMIT]")
	a.asks("STATUS INBOX (UNSEEN)", "OK", "* STATUS INBOX (UNSEEN 1)")
}
