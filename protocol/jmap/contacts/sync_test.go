package contacts

import (
	"fmt"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/protocol/jmap/jmaptest"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

func TestSyncReportsChangesByJMAP(t *testing.T) {
	s := newSite(t)
	other, text := addBook(s.jmap), vCard("a", "fn:An")
	s.put(PersonalBook, "a", text)
	s.put(PersonalBook, "b", vCard("b"))
	s.put(other, "b", vCard("taken"))
	plain := create(s.jmap, `"uid":"c"`).Text("created/k/id")
	token, otherToken := s.sync(PersonalBook, "", 0, "a", "b", plain+".vcf"), s.sync(other, "", 0, "b")
	s.sync(PersonalBook, token, 0)

	s.jmap.Call("ContactCard/set", `{"destroy":[$1]}`, plain)
	for _, uid := range []string{"a", "b"} {
		s.jmap.Call("ContactCard/set", `{"update":{$1:{"addressBookIds":{$2:true}}}}`, s.id(uid), other).Is("notUpdated", `null`)
	}
	s.sync(PersonalBook, token, 0, "-"+plain+".vcf", "-a", "-b")
	s.sync(other, otherToken, 0, "a", s.id("b")+".vcf")
	s.has(other, "a", text)

	s.put(PersonalBook, "a", vCard("new"))
	s.sync(PersonalBook, token, 0, "-"+plain+".vcf", "-b", "a")
	for _, wrong := range []string{"x", otherToken, token + "z", strings.Replace(token, "-", "-fff", 1)} {
		_, err := s.trySync(PersonalBook, wrong, 0)
		s.fails(err, ErrSyncToken)
	}
}

func TestSyncInPages(t *testing.T) {
	s := newSite(t)
	for _, name := range []string{"gone", "a", "b", "c"} {
		s.put(PersonalBook, name, vCard(name))
	}
	s.must(s.books.Delete(t.Context(), s.account, PersonalBook, "gone", Condition{}))
	s.jmap.Call("ContactCard/set", `{"update":{$1:{"prodId":"x"},$2:{"prodId":"x"}}}`, s.id("a"), s.id("b")) // one revision
	token := s.sync(PersonalBook, "", 2, "c", "a", "...")
	s.must(s.books.Delete(t.Context(), s.account, PersonalBook, "c", Condition{}))
	token = s.sync(PersonalBook, token, 1, "b", "...")
	s.sync(PersonalBook, s.sync(PersonalBook, token, 1, "-c"), 1)
}

func TestOldTombstonesAreForgotten(t *testing.T) {
	s := newSite(t)
	first, books := s.sync(PersonalBook, "", 0), map[string]bool{firstBookID: true}
	for range 49 {
		books[addBook(s.jmap)] = true
	}
	var recent, id string
	for n := 0; n <= keptDeletions; n += len(books) {
		id = create(s.jmap, `"addressBookIds":$1`, books).Text("created/k/id")
		recent = s.sync(PersonalBook, "", 0, id+".vcf")
		s.jmap.Call("ContactCard/set", `{"destroy":[$1]}`, id)
	}
	_, err := s.trySync(PersonalBook, first, 0)
	s.fails(err, ErrSyncToken)
	s.sync(PersonalBook, recent, 0, "-"+id+".vcf")
}

func TestBeforeTheUpgrade(t *testing.T) {
	s := newSiteAt(t, store.FormatCalendars-1)
	id, gone := create(s.jmap, `"uid":"u"`).Text("created/k/id"), create(s.jmap, `"uid":"gone"`).Text("created/k/id")
	token := s.sync(PersonalBook, "", 0, id+".vcf", gone+".vcf")
	s.jmap.Call("ContactCard/set", `{"update":{$1:{"name":{"full":"An"}}},"destroy":[$2]}`, id, gone).Is("destroyed", `[$1]`, gone)
	s.fails(s.tryPut(PersonalBook, "a", vCard("a"), Condition{}), store.ErrUnavailable)
	_, err := s.trySync(PersonalBook, token, 0)
	s.fails(err, ErrSyncToken)

	s.rig.Do(&storepb.Command{Op: &storepb.Command_RaiseVersion{RaiseVersion: &storepb.RaiseVersion{Version: store.FormatCalendars}}})
	_, err = s.trySync(PersonalBook, token, 0)
	s.fails(err, ErrSyncToken)
	s.has(PersonalBook, id+".vcf", "FN:An")
	if w := s.put(PersonalBook, id+".vcf", vCard("u", "FN:Ân")); w.Created {
		t.Error("the card was created again")
	}
}

func TestDirectory(t *testing.T) {
	s := newSite(t)
	s.colleagues = []Colleague{{Name: "Lê An", Email: "an@example.com"}, {Email: "kho@example.com"}}
	res, err := s.trySync(DirectoryBook, "", 0)
	s.must(err)
	token := s.sync(DirectoryBook, s.sync(DirectoryBook, "", 1, res.Changes[0].Name, "..."), 1, res.Changes[1].Name)
	s.sync(DirectoryBook, token, 0)

	s.colleagues = []Colleague{s.colleagues[1], {Name: "Lê Ân", Email: "an@example.com"}}
	_, err = s.trySync(DirectoryBook, token, 0)
	s.fails(err, ErrSyncToken)
	for _, before := range res.Changes {
		card := s.card(DirectoryBook, before.Name, "")
		if renamed := strings.Contains(string(card.Data), "FN:Lê Ân\r\n"); renamed == (card.ETag == before.ETag) {
			t.Errorf("the ETag went from %s to %s for %s", before.ETag, card.ETag, card.Data)
		}
		s.fails(s.books.Delete(t.Context(), s.account, DirectoryBook, before.Name, Condition{}), store.ErrDenied)
	}
}

func BenchmarkPut(b *testing.B) {
	rig := jmaptest.New(b)
	books, account := NewBooks(Config{Store: rig.Store}), rig.Account(user)
	for i := 0; b.Loop(); i++ {
		name := fmt.Sprint(i % cardTable.Max)
		if _, err := books.Put(b.Context(), account, PersonalBook, name, []byte(vCard(name, "FN:An", "TEL:0901")), Condition{}); err != nil {
			b.Fatal(err)
		}
	}
}
