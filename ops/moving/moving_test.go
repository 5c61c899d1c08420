package moving

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
)

// fakeNode remembers what it got, as the state does, and fails at times.
type fakeNode struct {
	mu      sync.Mutex
	boxes   []string
	mail    map[uint64][]string // content by mailbox; guarded by mu
	known   map[string]bool
	calls   int
	failing func(call int) error // after the call was carried out if it is store.ErrUnknownOutcome, else before
}

func newFakeNode() *fakeNode { return &fakeNode{mail: map[uint64][]string{}, known: map[string]bool{}} }

func (n *fakeNode) failure() error {
	if n.calls++; n.failing != nil {
		return n.failing(n.calls)
	}
	return nil
}

// Call implements Caller.
func (n *fakeNode) Call(_ context.Context, method string, req, res any) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if err := n.failure(); err != nil {
		return err
	}
	switch r := req.(type) {
	case admin.ImportFoldersRequest:
		out := res.(*admin.AccountFolders)
		*out = admin.AccountFolders{Account: 1, Address: r.Address}
		for _, f := range r.Folders {
			i := slices.Index(n.boxes, f.Name)
			if strings.Contains(f.Name, "bad") {
				f.Error = "no such name"
				out.Folders = append(out.Folders, f)
				continue
			}
			if i < 0 {
				i, n.boxes = len(n.boxes), append(n.boxes, f.Name)
			}
			f.Mailbox = uint64(i + 1)
			out.Folders = append(out.Folders, f)
		}
	case admin.ImportKnownRequest:
		out := res.(*admin.ImportKnown)
		out.Known = nil
		for _, k := range r.Keys {
			out.Known = append(out.Known, n.known[string(k)])
		}
	case admin.AccountRequest:
		clear(n.known)
	default:
		return fmt.Errorf("method %s", method)
	}
	return nil
}

// Upload implements Caller.
func (n *fakeNode) Upload(_ context.Context, _ string, req any, body io.Reader, size int64, _ any) error {
	raw, err := io.ReadAll(body)
	if err != nil || int64(len(raw)) != size {
		return fmt.Errorf("%d bytes of %d, %v", len(raw), size, err)
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	m := req.(admin.MovedMessage)
	failed := n.failure()
	if failed != nil && !errors.Is(failed, store.ErrUnknownOutcome) {
		return failed
	}
	if n.known[string(m.Key)] {
		return errors.Join(failed, store.ErrExists)
	}
	n.known[string(m.Key)] = true
	n.mail[m.Mailbox] = append(n.mail[m.Mailbox], string(raw))
	return failed
}

func (n *fakeNode) folders() map[string][]string {
	out := map[string][]string{}
	for i, name := range n.boxes {
		out[name] = n.mail[uint64(i+1)]
	}
	return out
}

// fakeSource has messages by folder.
type fakeSource struct{ folders []Folder }

func (s fakeSource) Folders(context.Context) ([]Folder, []Problem, error) {
	return s.folders, []Problem{{Where: "x.pst", Reason: "unpack it"}}, nil
}

func (s fakeSource) Items(_ context.Context, f Folder, take func([]*Item) error) error {
	var all []*Item
	for i, text := range f.At.([]string) {
		it := &Item{Where: text, Key: NewKey(f.Name, i), Work: 1, Date: time.Unix(1, 0), At: text}
		if text == "broken" {
			it.Problem = "cannot be read"
		}
		all = append(all, it)
	}
	for part := range slices.Chunk(all, BatchItems) {
		if err := take(part); err != nil {
			return err
		}
	}
	return nil
}

func (s fakeSource) Contents(_ context.Context, _ Folder, items []*Item, take func(*Item, io.Reader) error) error {
	for _, it := range items {
		if err := take(it, strings.NewReader(it.At.(string))); err != nil {
			return err
		}
	}
	return nil
}

func (s fakeSource) Unit() Unit   { return Messages }
func (s fakeSource) Close() error { return nil }

func manyMessages(n int) (out []string) {
	for i := range n {
		out = append(out, fmt.Sprint("message ", i))
	}
	return out
}

func TestImportIsCompleteAndInOrder(t *testing.T) {
	long := strings.Repeat("long ", spoolMemory/3)
	src := fakeSource{[]Folder{{Name: "INBOX", At: manyMessages(500)}, {Name: "Gesendet", At: []string{"a", "broken", "b"}}, {Name: "Gesendet/2020", At: []string{long}},
		{Name: "bad", At: []string{"c"}}, {Name: "Empty", At: []string(nil)}}}
	n, p := newFakeNode(), &Progress{}
	r, err := Import(t.Context(), src, n, "an@example.org", Options{Parallel: 3, Progress: p})
	if err != nil {
		t.Fatal(err)
	}
	want := map[string][]string{"INBOX": manyMessages(500), "Sent": {"a", "b"}, "Sent/2020": {long}, "Empty": nil}
	if diff := cmp.Diff(want, n.folders()); diff != "" {
		t.Errorf("(-want +got):\n%.2000s", diff)
	}
	if r.Imported != 503 || r.Known != 0 || r.Refused != 4 { // x.pst, broken, the folder "bad" and its message
		t.Errorf("%d came, %d before, %d refused: %v", r.Imported, r.Known, r.Refused, r.Problems)
	}
	if s := p.State(); s.Messages != 503 || s.Done != 505 {
		t.Errorf("progress %+v", s)
	}
	if r, err = Import(t.Context(), src, n, "an@example.org", Options{Parallel: 1}); err != nil || r.Imported != 0 || r.Known != 503 {
		t.Errorf("again: %d came, %d before, %v", r.Imported, r.Known, err)
	}
	if r, err = Import(t.Context(), src, n, "an@example.org", Options{Again: true, Into: "/Old/"}); err != nil || r.Imported != 503 || len(n.folders()["Old"]) != 500 || len(n.folders()["Old/Gesendet/2020"]) != 1 {
		t.Errorf("into another folder: %d came, %v, %v", r.Imported, err, n.boxes)
	}
}

// A node that starts again, or whose answer is lost, costs no message and doubles none.
func TestImportOutlastsTheNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newFakeNode()
		n.failing = func(call int) error {
			switch {
			case call == 1:
				return nil
			case call%3 == 0:
				return fmt.Errorf("broke off: %w", store.ErrUnknownOutcome)
			case call%7 == 0:
				return fmt.Errorf("no majority: %w", store.ErrUnavailable)
			}
			return nil
		}
		src := fakeSource{[]Folder{{Name: "INBOX", At: manyMessages(300)}}}
		r, err := Import(t.Context(), src, n, "an@example.org", Options{})
		if err != nil || r.Imported != 300 {
			t.Errorf("%d came, %v", r.Imported, err)
		}
		if diff := cmp.Diff(manyMessages(300), n.folders()["INBOX"]); diff != "" {
			t.Errorf("(-want +got):\n%s", diff)
		}
		n.failing = func(call int) error { return store.ErrUnavailable }
		if _, err := Import(t.Context(), src, n, "an@example.org", Options{}); !errors.Is(err, store.ErrUnavailable) {
			t.Errorf("a node that is away at the beginning: %v", err)
		}
	})
}

func TestImportStopsWhenTheQuotaIsFull(t *testing.T) {
	n := newFakeNode()
	n.failing = func(call int) error {
		if call > 10 {
			return store.ErrOverQuota
		}
		return nil
	}
	r, err := Import(t.Context(), fakeSource{[]Folder{{Name: "INBOX", At: manyMessages(300)}}}, n, "an@example.org", Options{})
	if !errors.Is(err, store.ErrOverQuota) || !strings.Contains(err.Error(), "--ignore-quota") || r.Imported == 0 {
		t.Errorf("%d came, %v", r.Imported, err)
	}
}

func TestKeywordsThatCannotBe(t *testing.T) {
	got := keywords([]string{"$Label1", "Công", "two words", "$label1", "", "a]", strings.Repeat("x", 200), "ok"})
	if diff := cmp.Diff([]string{"$Label1", "ok"}, got); diff != "" {
		t.Error(diff)
	}
}

func TestReadMovers(t *testing.T) {
	want := []Mover{{Line: 2, Address: "an@example.org", User: "an", Password: "a,b c"}, {Line: 3, Address: "binh@example.org", Password: "x"}}
	for name, raw := range map[string]string{
		"commas":        "address,user,password\nan@example.org,an,\"a,b c\"\nbinh@example.org,,x\n",
		"semicolons":    "\ufeffE-Mail;Benutzer;Passwort\r\nan@example.org;an;a,b c\r\nbinh@example.org;;x\r\n;;\r\n",
		"tabs":          "Địa chỉ\tNgười dùng\tMật khẩu\nan@example.org\tan\ta,b c\nbinh@example.org\t\tx\n",
		"another order": "name,password,EMAIL ADDRESS,user\nAn,\"a,b c\",an@example.org,an\nBình,x,binh@example.org\n",
	} {
		got, err := ReadMovers([]byte(raw))
		if err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
	for raw, want := range map[string]string{
		"an@example.org,an,x\n": `header row with an "address" column`,
		"":                      `header row with an "address" column`,
		"address,path\nan,x\n":  "line 2",
		"Accounts\n\nsep\naddress,path\na@b,x\nA@b,x\n": "line 6: A@b is already listed on line 5",
		"address\n": "no accounts",
		"address,path,note\na@b,x,\"5 inch\nc@d,y,z\n": "line 2: a quotation mark is not closed",
		"address,password\na@b,one,two\n":              "line 2: the row has more cells",
	} {
		if _, err := ReadMovers([]byte(raw)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v", raw, err)
		}
	}
	if got, err := ReadMovers([]byte("sep=;\naddress;path\na@b;x\n")); err != nil || got[0].Line != 3 {
		t.Errorf("%v, %v", got, err)
	}
}

func FuzzReadMovers(f *testing.F) {
	f.Add([]byte("address,user\na@b,c\n"))
	f.Add([]byte("sep=;\n\"address\";path\na@b;\"x\n"))
	f.Fuzz(func(t *testing.T, raw []byte) {
		list, err := ReadMovers(raw)
		for _, m := range list {
			if err != nil || !strings.Contains(m.Address, "@") {
				t.Fatalf("%+v, %v", m, err)
			}
		}
	})
}
