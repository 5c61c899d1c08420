package mail_test

import (
	"cmp"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/protocol/internal/headertest"
	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/email"
	"github.com/quorumail/quorumail/protocol/jmap/mailindex"
	"github.com/quorumail/quorumail/protocol/jmap/mailquery"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// simpleSorter is the obvious implementation of an order: it reads each message and sorts by
// comparing. It is the oracle of the test and the baseline of the benchmark.
type simpleSorter struct {
	t     testing.TB
	u     *user
	view  *state.View
	index *mailindex.Index
}

// simpleQuery lists the emails of a mailbox, or with mailbox 0 of the account.
func simpleQuery(t testing.TB, u *user, indexes *mailindex.Cache, mailbox store.MailboxID, order []jmap.Comparator, collapse bool) (ids []string) {
	view, index, err := indexes.Open(1, 1)
	if err != nil {
		t.Fatal(err)
	}
	defer view.Close()
	s := simpleSorter{t, u, view, index}
	type row struct {
		email  mailindex.Email
		number int64
		text   string
	}
	var rows []row
	for e := range index.ByDate(!order[len(order)-1].Descending()) {
		if mailbox == 0 || e.In(mailbox) {
			rows = append(rows, row{email: e})
		}
	}
	for _, c := range slices.Backward(order) {
		for i := range rows {
			rows[i].number, rows[i].text = s.value(rows[i].email, c)
		}
		slices.SortStableFunc(rows, func(a, b row) int {
			if c.Descending() {
				a, b = b, a
			}
			return cmp.Or(cmp.Compare(a.number, b.number), strings.Compare(a.text, b.text))
		})
	}
	shown := map[store.ThreadID]bool{}
	for _, r := range rows {
		if thread := r.email[0].Thread; !collapse || !shown[thread] {
			ids, shown[thread] = append(ids, r.email.ID().String()), true
		}
	}
	return ids
}

func (s simpleSorter) value(e mailindex.Email, c jmap.Comparator) (number int64, text string) {
	has, yes := s.index.HasKeyword(c.Keyword), false
	switch c.Property {
	case "receivedAt":
		return e[0].ReceivedUnix, ""
	case "size":
		return int64(e[0].SizeBytes), ""
	case "sentAt":
		if sent, err := mime.ParseDate(s.field(e, "date")); err == nil {
			return sent.Unix(), ""
		}
		return e[0].ReceivedUnix, ""
	case "subject":
		base, _ := mime.BaseSubject(mime.DecodeHeader(s.field(e, "subject")))
		return 0, mailquery.Collate(c.Collation, base)
	case "from", "to":
		if list := email.Addresses(s.field(e, c.Property)); len(list) > 0 {
			text = *cmp.Or(list[0].Name, &list[0].Email)
		}
		return 0, mailquery.Collate(c.Collation, text)
	case "hasKeyword":
		yes = has(e)
	case "someInThreadHaveKeyword":
		yes = slices.ContainsFunc(s.index.Thread(e[0].Thread), has)
	case "allInThreadHaveKeyword":
		yes = !slices.ContainsFunc(s.index.Thread(e[0].Thread), func(e mailindex.Email) bool { return !has(e) })
	}
	if yes {
		number = 1
	}
	return number, ""
}

// field returns the last value of a header field.
func (s simpleSorter) field(e mailindex.Email, name string) string {
	must := func(err error) {
		if err != nil {
			s.t.Fatal(err)
		}
	}
	record, err := s.view.Email(e.ID())
	must(err)
	summary, err := mime.UnmarshalHead(record.Summary)
	must(err)
	values, known := summary.FieldValues(name)
	if !known {
		m := mailquery.Message{Store: s.u.rig.Store, Record: record}
		defer m.Close()
		body, err := m.Open(s.t.Context())
		must(err)
		raw, err := io.ReadAll(body)
		must(err)
		values = mime.ParseHeader(raw).Values(name)
	}
	if len(values) == 0 {
		return ""
	}
	return values[len(values)-1]
}

func TestEmailOrderMatchesSimpleSort(t *testing.T) {
	seed := rand.Uint64()
	t.Log("seed", seed)
	r, u := rand.New(rand.NewPCG(seed, 0)), newUser(t)
	indexes := mailindex.NewCache(u.rig.Store.View, 1<<20)
	var live []string
	deliver := func() {
		target := &storepb.Target{Account: 1, Mailbox: 1 + r.Uint64N(2), InternalDateUnix: 1767225600 + 60*r.Int64N(5)}
		live = append(live, store.EmailID(u.rig.Place(target, headertest.Awkward(r)+"\r\n").Email).String())
	}
	for range 80 {
		deliver()
	}
	for step := range 200 {
		switch i := r.IntN(len(live)); r.IntN(6) {
		case 0, 1:
			deliver()
		case 2:
			u.update(live[i], []string{`{"keywords/work": true}`, `{"keywords": {"$flagged": true}}`}[r.IntN(2)])
		case 3:
			u.update(live[i], []string{`{"mailboxIds/M1": true}`, `{"mailboxIds": {"M2": true}}`}[r.IntN(2)])
		case 4:
			u.Call("Email/set", `{"destroy": [$1]}`, live[i])
			live = slices.Delete(live, i, i+1)
		}
		if step == 100 {
			installSnapshot(t, u.rig.Machine)
		}
		order := make([]jmap.Comparator, 1+r.IntN(3))
		for i := range order {
			order[i] = jmap.Comparator{Property: mailquery.SortOptions[r.IntN(len(mailquery.SortOptions))], IsAscending: new(r.IntN(2) == 0),
				Collation: append([]string{""}, jmap.Collations...)[r.IntN(4)], Keyword: []string{"work", "$flagged"}[r.IntN(2)]}
		}
		mailbox, collapse := store.MailboxID(r.IntN(3)), r.IntN(2) == 0
		args := fmt.Sprintf(`{"sort": $1, "collapseThreads": %t, "filter": %s`, collapse, []string{`null`, `{"inMailbox": "M1"}`, `{"inMailbox": "M2"}`}[mailbox])
		want := simpleQuery(t, u, indexes, mailbox, order, collapse)
		u.Call("Email/query", args+`, "calculateTotal": true}`, order).Is("ids", `$1`, want).Is("total", `$1`, len(want))
		at := r.IntN(len(want))
		page := want[at:min(at+5, len(want))]
		u.Call("Email/query", args+`, "position": $2, "limit": 5}`, order, at).Is("ids", `$1`, page)
		u.Call("Email/query", args+`, "anchor": $2, "limit": 5}`, order, want[at]).Is("ids", `$1`, page).Is("position", `$1`, at)
		if t.Failed() {
			t.Fatalf("step %d: %s with %+v", step, args, order)
		}
	}
}

func installSnapshot(t *testing.T, m *state.Machine) {
	_, _, snapshot, err := m.Checkpoint()
	if err != nil {
		t.Fatal(err)
	}
	defer snapshot.Close()
	if err := m.Restore(snapshot); err != nil {
		t.Fatal(err)
	}
}
