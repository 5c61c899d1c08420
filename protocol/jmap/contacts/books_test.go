package contacts

import (
	"encoding/base64"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/quorumail/quorumail/protocol/jmap/jmaptest"
	"github.com/quorumail/quorumail/protocol/vcard"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// site is one account, reached by JMAP and through Books.
type site struct {
	*testing.T
	rig        *jmaptest.Rig
	jmap       *jmaptest.Client
	books      *Books
	account    store.AccountID
	colleagues []Colleague
}

func newSite(t *testing.T) *site { return newSiteAt(t, state.CommandVersion) }

func newSiteAt(t *testing.T, format uint32) *site {
	rig := jmaptest.NewAt(t, "", format).Serve(Module(), FileModule())
	s := &site{T: t, rig: rig, jmap: rig.Client(user), account: rig.Account(user)}
	s.books = NewBooks(Config{Store: rig.Store, Directory: func(string) (*Directory, error) { return NewDirectory(s.colleagues), nil }})
	return s
}

func (s *site) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s *site) fails(err, want error) {
	s.Helper()
	if !errors.Is(err, want) {
		s.Errorf("got %v, want %v", err, want)
	}
}

func vCard(uid string, lines ...string) string {
	return "BEGIN:VCARD\r\nVERSION:3.0\r\nUID:" + uid + "\r\n" + strings.Join(append(lines, "END:VCARD\r\n"), "\r\n")
}

// photo returns base64 data that cannot be compressed much.
func photo(seed byte, sizeBytes int) string {
	data := make([]byte, sizeBytes)
	_, _ = rand.NewChaCha8([32]byte{seed}).Read(data)
	return base64.StdEncoding.EncodeToString(data)
}

func (s *site) tryPut(book, name, text string, cond Condition) error {
	_, err := s.books.Put(s.Context(), s.account, book, name, []byte(text), cond)
	return err
}

func (s *site) put(book, name, text string) Written {
	s.Helper()
	w, err := s.books.Put(s.Context(), s.account, book, name, []byte(text), Condition{})
	s.must(err)
	return w
}

func (s *site) inBook(name string, f func(*Home, *Book) error) error {
	return s.books.Read(s.Context(), s.account, func(h *Home) error {
		b, err := h.Book(name)
		if err != nil {
			return err
		}
		return f(h, b)
	})
}

func (s *site) card(book, name, version string) (card *Card) {
	s.Helper()
	s.must(s.inBook(book, func(h *Home, b *Book) (err error) { card, err = h.Card(b, name, version); return err }))
	return card
}

// has checks that the unfolded vCard of a card contains some texts.
func (s *site) has(book, name string, wanted ...string) {
	s.Helper()
	got := strings.ReplaceAll(string(s.card(book, name, "").Data), "\r\n ", "")
	for _, want := range wanted {
		if !strings.Contains(got, want) {
			s.Errorf("no %.80q in %.900s", want, got)
		}
	}
}

func (s *site) trySync(book, token string, limit int) (res *SyncResult, err error) {
	err = s.inBook(book, func(h *Home, b *Book) (err error) { res, err = h.Sync(b, token, limit); return err })
	return res, err
}

// sync checks the changes since a token, with "-" before deleted names, and returns the next token.
func (s *site) sync(book, token string, limit int, want ...string) string {
	s.Helper()
	res, err := s.trySync(book, token, limit)
	s.must(err)
	var got []string
	for _, c := range res.Changes {
		if c.Deleted {
			c.Name = "-" + c.Name
		} else if etag := s.card(book, c.Name, "").ETag; c.ETag != etag {
			s.Errorf("%s has the ETags %s and %s", c.Name, c.ETag, etag)
		}
		got = append(got, c.Name)
	}
	if res.Truncated {
		got = append(got, "...")
	}
	if !slices.Equal(got, want) {
		s.Errorf("changes of %s: %q, want %q", book, got, want)
	}
	return res.Token
}

func (s *site) id(uid string) string {
	s.Helper()
	return s.jmap.Call("ContactCard/query", `{"filter":{"uid":$1}}`, uid).Text("ids/0")
}

func (s *site) usage() int64 {
	v := s.rig.Store.View()
	defer v.Close()
	u, err := v.Usage(s.account)
	s.must(err)
	return u.Bytes
}

func TestPutKeepsBytesAndHonoursConditions(t *testing.T) {
	s := newSite(t)
	text := vCard("u", "fn:An", "X-Odd;a=b:  c")
	w := s.put(PersonalBook, "a b.vcf", text)
	if card := s.card(PersonalBook, "a b.vcf", vcard.Version3); string(card.Data) != text || card.ETag != w.ETag || !w.Created || w.Altered {
		t.Errorf("%+v after %+v", card, w)
	}
	if card := s.card(PersonalBook, "a b.vcf", vcard.Version4); !strings.Contains(string(card.Data), "VERSION:4.0\r\nUID:u\r\nFN:An") {
		t.Errorf("converted: %s", card.Data)
	}
	s.jmap.Call("ContactCard/get", `{}`).Is("list/*/name/full", `["An"]`)
	for _, cond := range []Condition{{IfNoneMatch: "*"}, {IfMatch: `"x"`}, {IfMatch: "W/" + w.ETag}, {IfNoneMatch: `"x", W/` + w.ETag}} {
		s.fails(s.tryPut(PersonalBook, "a b.vcf", text, cond), ErrPrecondition)
		s.fails(s.books.Delete(t.Context(), s.account, PersonalBook, "a b.vcf", cond), ErrPrecondition)
	}
	s.fails(s.tryPut(PersonalBook, "new", vCard("v"), Condition{IfMatch: "*"}), ErrPrecondition)
	s.must(s.tryPut(PersonalBook, "a b.vcf", text, Condition{IfMatch: `"x", ` + w.ETag}))
	s.must(s.books.Delete(t.Context(), s.account, PersonalBook, "a b.vcf", Condition{}))
	s.fails(s.books.Delete(t.Context(), s.account, PersonalBook, "a b.vcf", Condition{}), store.ErrNotFound)
	if used := s.usage(); used != 0 {
		t.Errorf("%d bytes are still charged", used)
	}
	if w := s.put(PersonalBook, "old", "BEGIN:VCARD\nVERSION:2.1\nFN;CHARSET=windows-1258:L\xea\nEND:VCARD\n"); !w.Altered {
		t.Error("vCard 2.1 was stored as it is")
	}
	s.has(PersonalBook, "old", "VERSION:3.0", "FN:Lê")
}

func TestPutRefusals(t *testing.T) {
	s := newSite(t)
	s.fails(s.tryPut(PersonalBook, "a", "text", Condition{}), ErrInvalidCard)
	s.fails(s.tryPut(PersonalBook, "a", vCard("u", "JSPROP;JSPTR=emails:5"), Condition{}), ErrInvalidCard)
	s.fails(s.tryPut(PersonalBook, "a/b", vCard("u"), Condition{}), store.ErrInvalid)
	s.fails(s.tryPut("none", "a", vCard("u"), Condition{}), store.ErrNotFound)
	s.fails(s.tryPut(DirectoryBook, "a", vCard("u"), Condition{}), store.ErrDenied)
	s.fails(s.tryPut(PersonalBook, "a", vCard("u", "X-A:"+strings.Repeat("a", MaxCardBytes)), Condition{}), store.ErrTooLarge)
	s.fails(s.tryPut(PersonalBook, "a", vCard("u", "NOTE:"+strings.Repeat("a", 300_000)), Condition{}), store.ErrTooLarge)
	s.sync(PersonalBook, "", 0)

	s.put(PersonalBook, "a", vCard("u", "PHOTO;ENCODING=b:"+photo(1, 9000)))
	s.rig.Do(&storepb.Command{Op: &storepb.Command_PutSetting{PutSetting: &storepb.PutSetting{Name: store.SettingQuotaBytes, Value: "10000"}}})
	s.fails(s.tryPut(PersonalBook, "b", vCard("v"), Condition{}), store.ErrOverQuota)
	create(s.jmap, `"uid":"w"`).Is("notCreated", `null`)
	s.put(PersonalBook, "a", vCard("u"))
	s.put(PersonalBook, "b", vCard("v"))
}

func TestUIDConflicts(t *testing.T) {
	s := newSite(t)
	const uuid = "0e7602cc-443e-4e7f-9b3a-6c0f1a1a0001"
	early := create(s.jmap, `"uid":$1`, "urn:uuid:"+uuid).Text("created/k/id") + ".vcf" // before the index exists
	s.put(PersonalBook, "a", vCard("u"))
	late := create(s.jmap, `"uid":"late"`).Text("created/k/id")
	for _, test := range [][3]string{{"b", strings.ToUpper(uuid), early}, {"b", "u", "a"}, {"b", "late", late + ".vcf"}, {"a", "other", "a"}} {
		err := s.tryPut(PersonalBook, test[0], vCard(test[1]), Condition{})
		if conflict, ok := errors.AsType[*UIDConflict](err); !ok || conflict.Name != test[2] {
			t.Errorf("%q: %v", test, err)
		}
	}
	create(s.jmap, `"uid":"u"`).Is("notCreated/k/type", `"alreadyExists"`)
	s.jmap.Call("ContactCard/set", `{"update":{$1:{"uid":"later"}}}`, late)
	s.put(PersonalBook, "b", vCard("late"))

	// A phone reads a card of the webmail, puts it into a group, and writes it back.
	s.has(PersonalBook, early, "UID:"+uuid)
	s.put(PersonalBook, early, vCard(uuid, "FN:An"))
	s.put(PersonalBook, "g", vCard("g", "X-ADDRESSBOOKSERVER-KIND:group", "X-ADDRESSBOOKSERVER-MEMBER:urn:uuid:"+uuid, "X-ADDRESSBOOKSERVER-MEMBER:urn:uuid:u"))
	s.jmap.Call("ContactCard/get", `{"ids":[$1]}`, s.id("g")).Is("list/0/members", `{$1:true,"u":true}`, "urn:uuid:"+uuid)
	s.jmap.Call("ContactCard/set", `{"update":{$1:{"members/later":true}}}`, s.id("g"))
	s.has(PersonalBook, "g", "X-ADDRESSBOOKSERVER-MEMBER:urn:uuid:later", "X-ADDRESSBOOKSERVER-MEMBER:urn:uuid:"+uuid)
}

func TestConcurrentPuts(t *testing.T) {
	s := newSite(t)
	etag := s.put(PersonalBook, "a", vCard("a")).ETag
	var edits, claims atomic.Int32
	var running sync.WaitGroup
	for i := range 8 {
		running.Go(func() {
			if s.tryPut(PersonalBook, "a", vCard("a", fmt.Sprint("FN:", i)), Condition{IfMatch: etag}) == nil {
				edits.Add(1)
			}
			if s.tryPut(PersonalBook, fmt.Sprint("same", i), vCard("same"), Condition{}) == nil {
				claims.Add(1)
			}
			s.fails(s.tryPut(PersonalBook, fmt.Sprint(i), vCard(fmt.Sprint(i)), Condition{IfNoneMatch: "*"}), nil)
		})
	}
	running.Wait()
	if res, err := s.trySync(PersonalBook, "", 0); err != nil || edits.Load() != 1 || claims.Load() != 1 || len(res.Changes) != 10 {
		t.Errorf("%d edits and %d claims of one UID succeeded: %+v, %v", edits.Load(), claims.Load(), res, err)
	}
}

func TestWebmailEditKeepsThePhonesData(t *testing.T) {
	s := newSite(t)
	data := photo(1, 500<<10)
	s.put(PersonalBook, "a", vCard("u", "N:Lê;Hà;Thị;TS.;", "FN:Lê Thị Hà", "item1.EMAIL;TYPE=INTERNET:ha@x.test", "item1.X-ABLabel:Kho",
		"X-ZALO;X=1:ha", "NOTE:"+strings.Repeat("old ", 1000), "PHOTO;ENCODING=b;TYPE=JPEG:"+data))
	id, before := s.id("u"), s.usage()
	for _, name := range []string{"Lê Thị Hằng", "Trần Thị Hằng"} {
		s.jmap.Call("ContactCard/set", `{"update":{$1:{"name":{"full":$2},"notes":null}}}`, id, name).Is("notUpdated", `null`)
	}
	s.has(PersonalBook, "a", "FN:Trần Thị Hằng", "N:Trần;Hằng;Thị;TS.;", "item1.EMAIL;TYPE=INTERNET:ha@x.test\r\nitem1.X-ABLabel:Kho", "X-ZALO;X=1:ha",
		"PHOTO;ENCODING=b;TYPE=JPEG:"+data)
	if after := s.usage(); after > before-3000 || after < int64(len(data)) {
		t.Errorf("the usage went from %d to %d", before, after)
	}
	s.jmap.Call("ContactCard/get", `{"properties":["media"]}`).Is("list/0/media/k1/uri", `$1`, "data:image/jpeg;base64,"+data)
	if file := s.jmap.Call("ContactFile/export", `{"format":"vcard"}`).Text("text"); len(file) < len(data) {
		t.Errorf("the export has no photo: %s", file)
	}
	s.jmap.Call("ContactCard/set", `{"update":{$1:{"media":null}}}`, id)
	if card := s.card(PersonalBook, "a", ""); s.usage() > 500 || card.Size > 500 {
		t.Errorf("%d bytes are charged without the photo for %.600s", s.usage(), card.Data)
	}
}

func TestFitComponents(t *testing.T) {
	old := []any{map[string]any{"kind": "surname", "value": "Lê"}, map[string]any{"kind": "given", "value": "An"}}
	for name, want := range map[string]string{"Lê Ân": "surname Lê,given Ân,", "Lê Văn An": "surname Lê,given An,given2 Văn,", "An": "given An,",
		"Van der Berg, An": "surname Van der Berg,given An,", "Lê An (kho)": "surname Lê,given An (kho),", "Cô Lê An": "surname Cô Lê,given An,", "Bình": "", "Anh Lê Bình": ""} {
		got := ""
		for _, c := range fitComponents(old, "Lê An", name) {
			got += fmt.Sprintf("%s %s,", object(c)["kind"], object(c)["value"])
		}
		if got != want {
			t.Errorf("%s: %q, want %q", name, got, want)
		}
	}
}

func TestLifeOfABook(t *testing.T) {
	s := newSite(t)
	s.must(s.books.CreateBook(t.Context(), s.account, "00A1", BookProperties{Title: new("Kho")}))
	for _, name := range []string{"00A1", PersonalBook, DirectoryBook} {
		s.fails(s.books.CreateBook(t.Context(), s.account, name, BookProperties{}), store.ErrExists)
	}
	id := s.jmap.Call("AddressBook/get", `{}`).Is("list/*/name", `["Personal","Kho"]`).Is("list/1/davName", `null`).Text("list/1/id")
	s.jmap.Call("AddressBook/set", `{"update":{$1:{"description":"d"}},"onSuccessSetIsDefault":$1}`, id)
	s.must(s.books.ChangeBook(t.Context(), s.account, PersonalBook, BookProperties{Title: new("Riêng")}))
	s.fails(s.books.ChangeBook(t.Context(), s.account, "00A1", BookProperties{Title: new(strings.Repeat("a", 300))}), store.ErrInvalid)
	s.must(s.books.Read(t.Context(), s.account, func(h *Home) error {
		list, err := h.Books()
		if len(list) != 3 || list[0].Title != "Riêng" || list[0].Name > list[1].Name || list[1].Name != "00A1" || list[1].Description != "d" || !list[2].ReadOnly {
			t.Errorf("the books are %+v", list)
		}
		return err
	}))
	s.put("00A1", "only", vCard("only"))
	s.put("00A1", "both", vCard("both"))
	s.put(PersonalBook, "copy", vCard("both"))
	s.fails(s.books.DeleteBook(t.Context(), s.account, PersonalBook), store.ErrDenied)
	s.must(s.books.DeleteBook(t.Context(), s.account, "00A1"))
	s.sync(PersonalBook, "", 0, "copy")
	s.jmap.Call("AddressBook/get", `{}`).Is("list/*/isDefault", `[true]`)
	s.jmap.Call("ContactCard/get", `{}`).Is("list/*/addressBookIds", `[{"Rpersonal":true}]`)
}
