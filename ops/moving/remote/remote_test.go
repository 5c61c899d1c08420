package remote

import (
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/emersion/go-imap/v2"
	"github.com/emersion/go-imap/v2/imapserver"
	"github.com/emersion/go-imap/v2/imapserver/imapmemserver"
	"github.com/google/go-cmp/cmp"

	"github.com/quorumail/quorumail/ops/moving"
)

// brittle is a listener whose connections break off after a number of bytes; 0: never.
type brittle struct {
	net.Listener
	limit int

	mu    sync.Mutex
	conns int // guarded by mu
}

// Accept implements net.Listener.
func (l *brittle) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil || l.limit == 0 {
		return c, err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.conns++
	return &brittleConn{c, l.limit}, nil
}

type brittleConn struct {
	net.Conn
	left int
}

// Write implements net.Conn.
func (c *brittleConn) Write(p []byte) (int, error) {
	if c.left -= len(p); c.left < 0 {
		_ = c.Close()
		return 0, net.ErrClosed
	}
	return c.Conn.Write(p)
}

// serve starts a server for one user, whose connections break off after so many bytes.
func serve(t *testing.T, limit int) (*imapmemserver.User, Config, *brittle) {
	t.Helper()
	user := imapmemserver.NewUser("an", "secret")
	if err := user.Create("INBOX", nil); err != nil {
		t.Fatal(err)
	}
	memory := imapmemserver.New()
	memory.AddUser(user)
	s := imapserver.New(&imapserver.Options{
		NewSession: func(*imapserver.Conn) (imapserver.Session, *imapserver.GreetingData, error) {
			return memory.NewSession(), nil, nil
		},
		Caps: imap.CapSet{imap.CapIMAP4rev1: {}, imap.CapNamespace: {}}, InsecureAuth: true, Logger: silent{},
	})
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	b := &brittle{Listener: l, limit: limit}
	ended := make(chan struct{})
	go func() { defer close(ended); _ = s.Serve(b) }()
	t.Cleanup(func() { _ = s.Close(); <-ended })
	return user, Config{Address: l.Addr().String(), Security: None, User: "an", Password: "secret"}, b
}

type silent struct{}

// Printf implements imapserver.Logger.
func (silent) Printf(string, ...any) {}

type literal struct {
	*strings.Reader
	size int64
}

// Size implements imap.LiteralReader.
func (l literal) Size() int64 { return l.size }

func deliver(t *testing.T, user *imapmemserver.User, mailbox, text string) {
	t.Helper()
	if _, err := user.Append(mailbox, literal{strings.NewReader(text), int64(len(text))}, &imap.AppendOptions{Time: time.Unix(1_700_000_000, 0), Flags: []imap.Flag{imap.FlagSeen, "$Label1"}}); err != nil {
		t.Fatal(err)
	}
}

// everything reads all messages of a folder.
func everything(t *testing.T, s *Source, f moving.Folder) (texts, problems []string) {
	t.Helper()
	keys := map[moving.Key]bool{}
	if err := s.Items(t.Context(), f, func(items []*moving.Item) error {
		return s.Contents(t.Context(), f, items, func(it *moving.Item, r io.Reader) error {
			if it.Problem != "" {
				problems = append(problems, it.Where+": "+it.Problem)
				return nil
			}
			raw, err := io.ReadAll(r)
			if err != nil {
				return err
			}
			if keys[it.Key] || it.Date.Unix() != 1_700_000_000 || !slices.Equal(it.Keywords, []string{"$Label1"}) && !slices.Equal(it.Keywords, []string{"$label1"}) {
				t.Errorf("%s: %+v", it.Where, it)
			}
			keys[it.Key] = true
			texts = append(texts, string(raw))
			return nil
		})
	}); err != nil {
		t.Fatal(err)
	}
	return texts, problems
}

// A server that breaks off again and again costs no message and doubles none; what it never gives out is named.
func TestConnectionsThatBreakOff(t *testing.T) {
	user, cfg, l := serve(t, 60<<10)
	var want []string
	for i := range 300 {
		text := fmt.Sprintf("Subject: %d\r\n\r\n%s\r\n", i, strings.Repeat("x", 1000))
		if i == 150 {
			text += strings.Repeat("too long for this line\r\n", 5000)
		} else {
			want = append(want, text)
		}
		deliver(t, user, "INBOX", text)
	}
	s, err := Open(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	folders, problems, err := s.Folders(t.Context())
	if err != nil || len(folders) != 1 || len(problems) != 0 || folders[0].Work != 300 {
		t.Fatalf("%+v, %v, %v", folders, problems, err)
	}
	got, refused := everything(t, s, folders[0])
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%.1000s", diff)
	}
	if len(refused) != 1 || !strings.Contains(refused[0], "UID 151: the server did not return the message") {
		t.Errorf("refused %q", refused)
	}
	if l.conns < 8 {
		t.Errorf("only %d connections", l.conns)
	}
}

func TestLogin(t *testing.T) {
	_, cfg, _ := serve(t, 0)
	cfg.Password = "wrong"
	if _, err := Open(t.Context(), cfg); err == nil || !strings.Contains(err.Error(), "rejected the login of an") {
		t.Errorf("a wrong password: %v", err)
	}
}

// A view of all messages gives only those that no other folder has.
func TestAllMailWithoutDuplicates(t *testing.T) {
	user, cfg, _ := serve(t, 0)
	if err := user.Create("All", nil); err != nil {
		t.Fatal(err)
	}
	for i := range 5 {
		text := fmt.Sprintf("Message-ID: <%d@x>\r\nSubject: x\r\n\r\nx\r\n", i)
		deliver(t, user, "All", text)
		if i%2 == 0 {
			deliver(t, user, "INBOX", text)
		}
	}
	s, err := Open(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	s.lists = []string{"INBOX"}
	got, _ := everything(t, s, moving.Folder{At: mailbox{name: "All", all: true}})
	if len(got) != 2 || !strings.Contains(got[0], "<1@x>") || !strings.Contains(got[1], "<3@x>") {
		t.Errorf("%q", got)
	}
}

func TestFoldersOfOtherServers(t *testing.T) {
	courier := &imap.NamespaceData{Personal: []imap.NamespaceDescriptor{{Prefix: "INBOX.", Delim: '.'}}, Shared: []imap.NamespaceDescriptor{{Prefix: "shared.", Delim: '.'}}}
	none := &imap.NamespaceData{}
	for _, tc := range []struct {
		name   string
		delim  rune
		spaces *imap.NamespaceData
		attrs  []imap.MailboxAttr
		want   string // name and use; "" for none
	}{
		{"INBOX", '.', courier, nil, "INBOX "},
		{"INBOX.Sent", '.', courier, []imap.MailboxAttr{`\Sent`}, `Sent \Sent`},
		{"INBOX.a/b.c", '.', courier, nil, "a-b/c "},
		{"shared.team", '.', courier, nil, ""},
		{"[Gmail]", '/', none, []imap.MailboxAttr{`\Noselect`}, ""},
		{"[Gmail]/Thư đã gửi", '/', none, []imap.MailboxAttr{`\Sent`}, `Thư đã gửi \Sent`},
		{"[Gmail]/All Mail", '/', none, []imap.MailboxAttr{`\All`}, `All Mail \Archive`},
		{"[Gmail]/Starred", '/', none, []imap.MailboxAttr{`\Flagged`}, ""},
		{"[Gmail]/Important", '/', none, []imap.MailboxAttr{`\Important`}, ""},
		{"Work/2020", '/', none, nil, "Work/2020 "},
		{"flat.name", 0, none, nil, "flat.name "},
	} {
		f, ok := folderOf(&imap.ListData{Mailbox: tc.name, Delim: tc.delim, Attrs: tc.attrs}, tc.spaces, false)
		if got := f.Name + " " + f.Use; ok != (tc.want != "") || ok && got != tc.want {
			t.Errorf("%s: %q, %v; want %q", tc.name, got, ok, tc.want)
		}
	}
}
