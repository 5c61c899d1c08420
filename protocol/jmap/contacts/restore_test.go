package contacts

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/calstore"
	"github.com/quorumail/quorumail/store/storepb"
)

func (s *site) trash() (keys []string) {
	v := s.rig.Store.View()
	defer v.Close()
	s.must(v.EachMemo(s.account, calstore.Trash.Kind, []byte(calstore.TrashPrefix), func(key []byte, _ *storepb.Memo) bool {
		keys = append(keys, string(key))
		return true
	}))
	return keys
}

// outcome returns a check of the numbers of created, updated, unchanged and failed cards.
func (s *site) outcome(want ...int) func(Outcome, error) {
	return func(o Outcome, err error) {
		s.Helper()
		if got := []int{o.Created, o.Updated, o.Unchanged, len(o.Failed)}; err != nil || fmt.Sprint(got) != fmt.Sprint(want) {
			s.Errorf("%+v, %v; want %v", o, err, want)
		}
	}
}

// The cards are too large for one command, whether they are changed, deleted or restored.
func TestLargeCardsGoToTheTrashAndBack(t *testing.T) {
	s := newSite(t)
	s.must(s.books.CreateBook(t.Context(), s.account, "kho", BookProperties{Title: new("Kho")}))
	var texts, ids []string
	for i := range 3 {
		texts = append(texts, vCard(fmt.Sprint(i), "FN:An", "PHOTO;ENCODING=b;TYPE=JPEG:"+photo(byte(i), 450<<10)))
		s.put("kho", fmt.Sprint(i), texts[i])
		ids = append(ids, s.id(fmt.Sprint(i)))
	}
	s.jmap.Call("ContactCard/set", `{"update":{$1:{"name/full":"Ân"},$2:{"name/full":"Ân"}}}`, ids[1], ids[2]).Is("notUpdated", `null`)
	state := s.jmap.Call("ContactCard/set", `{"destroy":[$1,$2,"none"]}`, ids[0], ids[1]).Is("destroyed", `$1`, ids[:2]).
		Is("notDestroyed/none/type", `"notFound"`).Text("newState")
	s.jmap.Call("ContactCard/get", `{"ids":[]}`).Is("state", `$1`, state)
	s.outcome(2, 0, 0, 0)(s.books.Undelete(t.Context(), s.account, s.trash()...))

	s.must(s.books.DeleteBook(t.Context(), s.account, "kho"))
	if used := s.usage(); used != 0 {
		t.Errorf("%d bytes are still charged", used)
	}
	s.put(PersonalBook, "again", vCard("2"))
	s.outcome(2, 0, 1, 0)(s.books.Undelete(t.Context(), s.account, append(s.trash(), "none")...))
	s.has("kho", "0", texts[0])
	s.has("kho", "1", "FN:Ân", photo(1, 450<<10))
	s.jmap.Call("AddressBook/get", `{}`).Is("list/*/name", `["Personal","Kho"]`)
	if left := s.trash(); len(left) != 1 {
		t.Errorf("the trash has %q", left)
	}
}

func TestCopyFromABackup(t *testing.T) {
	backup, s := newSite(t), newSite(t)
	for _, name := range []string{"kho", "empty"} {
		backup.must(backup.books.CreateBook(t.Context(), backup.account, name, BookProperties{}))
	}
	text := vCard("a", "fn:An", "PHOTO;ENCODING=b:"+photo(1, 5000))
	backup.put("kho", "a", text)
	backup.put(PersonalBook, "b", vCard("b", "FN:Old"))
	plain := create(backup.jmap, `"name":{"full":"Plain"}`).Text("created/k/id")
	s.must(s.books.CreateBook(t.Context(), s.account, "kho", BookProperties{}))
	s.put(PersonalBook, "b", vCard("b", "FN:New"))

	from := backup.rig.Store.View()
	defer from.Close()
	s.outcome(2, 0, 1, 0)(s.books.CopyFrom(t.Context(), from, backup.account, s.account))
	s.outcome(0, 0, 3, 0)(s.books.CopyFrom(t.Context(), from, backup.account, s.account))
	s.has("kho", "a", text)
	s.has(PersonalBook, "b", "FN:New")
	s.has(PersonalBook, plain+".vcf", "FN:Plain")
	s.sync("empty", "", 0)
	s.jmap.Call("AddressBook/get", `{}`).Is("list/*/isDefault", `[true,false,false]`)
}

func TestImportAndExport(t *testing.T) {
	s := newSite(t)
	create(s.jmap, `"name":{"full":"Plain"}`)
	file := vCard("a", "fn:An") + "BEGIN:VCARD\nVERSION:4.0\nFN:No UID\nEND:VCARD\nBEGIN:VCARD\nFN:Cut off"
	s.outcome(2, 0, 0, 1)(s.books.Import(t.Context(), s.account, PersonalBook, []byte(file)))
	s.outcome(0, 0, 2, 1)(s.books.Import(t.Context(), s.account, PersonalBook, []byte(file)))
	s.outcome(0, 1, 0, 0)(s.books.Import(t.Context(), s.account, PersonalBook, []byte(vCard("a", "fn:Ân"))))
	s.outcome(1, 0, 0, 0)(s.books.Import(t.Context(), s.account, PersonalBook, []byte("Name,Email\nHà,h@x.test\n")))
	_, err := s.books.Import(t.Context(), s.account, PersonalBook, []byte("a,b\n"))
	s.fails(err, store.ErrInvalid)

	var exported bytes.Buffer
	s.must(s.inBook(PersonalBook, func(h *Home, b *Book) error { return h.Export(&exported, b, "") }))
	s.outcome(0, 0, 4, 0)(s.books.Import(t.Context(), s.account, PersonalBook, exported.Bytes()))
	if !bytes.Contains(exported.Bytes(), []byte(vCard("a", "fn:Ân"))) {
		t.Errorf("exported: %s", exported.Bytes())
	}
}
