package mail_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/quorumail/quorumail/protocol/internal/headertest"
	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/jmaptest"
	"github.com/quorumail/quorumail/protocol/jmap/mail"
	"github.com/quorumail/quorumail/protocol/jmap/mailindex"
	"github.com/quorumail/quorumail/protocol/sortkey"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

const folderMessages = 50_000

// benchFolder is an inbox of folderMessages messages.
type benchFolder struct {
	*user
	keys               *sortkey.Cache
	rand               *rand.Rand
	delivered, changed int
}

// restart serves the folder with empty caches.
func (f *benchFolder) restart() {
	f.keys = sortkey.New(nil)
	f.Client = f.rig.Serve(mail.Module(mail.Config{Store: f.rig.Store, SortKeys: f.keys})).Client(an)
}

func (f *benchFolder) deliver() {
	f.delivered++
	f.put(1, headertest.Ordinary(f.rand, f.delivered)+fmt.Sprintf("|Xin gửi anh hóa đơn của tháng này, mã hàng k%d.|", f.delivered%100))
}

func (f *benchFolder) flagOne() {
	f.changed++
	f.flag(1, store.UID(f.changed), store.FlagSeen|store.FlagFlagged)
}

func (f *benchFolder) deleteOne() {
	f.changed++
	uid := store.UID(f.changed)
	f.rig.Do(&storepb.Command{Op: &storepb.Command_Expunge{Expunge: &storepb.Expunge{Account: 1, Mailbox: 1, Uids: store.PackUIDs(store.UIDSet{{First: uid, Last: uid}})}}})
}

// list is Email/query and Email/get of 50 conversations.
func (f *benchFolder) list(args string) {
	f.Calls(`[["Email/query", {` + args + `, "collapseThreads": true, "calculateTotal": true, "limit": 50}, "q"],
		["Email/get", {"#ids": {"resultOf": "q", "name": "Email/query", "path": "/ids"},
		"properties": ["threadId", "mailboxIds", "keywords", "from", "to", "subject", "receivedAt", "preview", "hasAttachment"]}, "g"]]`).Text("1/1/list/49/id")
}

const inInbox = `"filter": {"inMailbox": "M1"}`

// BenchmarkFolder is Email/query and Email/get of 50 conversations in a folder of 50,000 messages, over HTTPS, with the state on disk.
func BenchmarkFolder(b *testing.B) {
	f := &benchFolder{user: serve(jmaptest.NewAt(b, b.TempDir(), state.CommandVersion)), rand: rand.New(rand.NewPCG(1, 1))}
	for range folderMessages {
		f.deliver()
	}
	nothing, inbox := func() {}, func(int) { f.list(inInbox) }
	median(b, "unchanged", nothing, inbox)
	median(b, "after-a-delivery", f.deliver, inbox)
	median(b, "after-a-flag", f.flagOne, inbox)
	median(b, "counts-after-a-delivery", f.deliver, func(int) { f.Call("Mailbox/get", `{}`) })
	median(b, "without-an-index", f.restart, inbox)
	for _, order := range benchOrders {
		b.Run("by-"+order.name, func(b *testing.B) { f.measureOrder(b, order.sort) })
	}
	const bySubject = `, "sort": [{"property": "subject"}]`
	for _, query := range [][2]string{
		{"whole-account", `"filter": null`},
		{"unread", `"filter": {"inMailbox": "M1", "notKeyword": "$seen"}`},
		{"outside-trash", `"filter": {"inMailboxOtherThan": ["M4", "M6"]}`},
		{"no-attachment", `"filter": {"inMailbox": "M1", "hasAttachment": false}`},
		{"position", inInbox + `, "position": 25000`},
		{"last-page", inInbox + `, "position": -50`},
		{"anchor", inInbox + `, "anchor": "Ec000", "anchorOffset": -50`},
	} {
		median(b, "subject-"+query[0], f.deliver, func(int) { f.list(query[1] + bySubject) })
	}
	indexed := false
	median(b, "new-search", func() {
		if !indexed {
			f.user, indexed = f.withTexts(b, folderMessages-256), true
		}
	}, func(i int) { f.list(fmt.Sprintf(`"filter": {"text": "hoa don k%d%*s"}`, 10+i%90, i/90, "")) })
}

var benchOrders = []struct{ name, sort string }{
	{"receivedAt", `{"property": "receivedAt"}`},
	{"sentAt", `{"property": "sentAt", "isAscending": false}`},
	{"size", `{"property": "size", "isAscending": false}`},
	{"from", `{"property": "from"}`},
	{"to", `{"property": "to", "isAscending": false}`},
	{"subject", `{"property": "subject"}`},
	{"subject-octet", `{"property": "subject", "collation": "i;octet", "isAscending": false}`},
	{"subject-ascii", `{"property": "subject", "collation": "i;ascii-casemap"}`},
	{"hasKeyword", `{"property": "hasKeyword", "keyword": "$flagged"}`},
	{"allInThread", `{"property": "allInThreadHaveKeyword", "keyword": "$seen"}`},
	{"someInThread", `{"property": "someInThreadHaveKeyword", "keyword": "$flagged", "isAscending": false}`},
	{"three-fields", `{"property": "from"}, {"property": "subject"}, {"property": "sentAt", "isAscending": false}`},
}

// measureOrder reports the median times of one order: with nothing changed, right after each kind
// of change, and with no sort key cached. simple-ms is one run of simpleQuery, without HTTP.
func (f *benchFolder) measureOrder(b *testing.B, sort string) {
	list := func() { f.list(inInbox + `, "sort": [` + sort + `]`) }
	cases := []struct {
		unit    string
		prepare func()
		times   []time.Duration
	}{
		{unit: "first-ms", prepare: func() { f.keys.Trim(0) }},
		{unit: "unchanged-ms", prepare: func() {}},
		{unit: "delivery-ms", prepare: f.deliver},
		{unit: "flag-ms", prepare: f.flagOne},
		{unit: "deletion-ms", prepare: f.deleteOne},
	}
	f.restart()
	f.list(inInbox)
	for b.Loop() {
		for i := range cases {
			cases[i].prepare()
			cases[i].times = append(cases[i].times, timed(list))
		}
	}
	b.ReportMetric(0, "ns/op")
	for _, c := range cases {
		b.ReportMetric(medianMillis(c.times), c.unit)
	}
	var order []jmap.Comparator
	if err := json.Unmarshal([]byte("["+sort+"]"), &order); err != nil {
		b.Fatal(err)
	}
	indexes := mailindex.NewCache(f.rig.Store.View, 64<<20)
	view, _, err := indexes.Open(1, 1)
	if err != nil {
		b.Fatal(err)
	}
	view.Close()
	b.ReportMetric(timed(func() { simpleQuery(b, f.user, indexes, 1, order, true) }).Seconds()*1000, "simple-ms")
}

func median(b *testing.B, name string, prepare func(), measured func(i int)) {
	b.Run(name, func(b *testing.B) {
		var times []time.Duration
		for b.Loop() {
			prepare()
			times = append(times, timed(func() { measured(len(times)) }))
		}
		b.ReportMetric(medianMillis(times), "median-ms")
	})
}

func timed(f func()) time.Duration {
	start := time.Now()
	f()
	return time.Since(start)
}

func medianMillis(times []time.Duration) float64 {
	slices.Sort(times)
	return times[len(times)/2].Seconds() * 1000
}
