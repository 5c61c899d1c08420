package mail_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/quorumail/quorumail/protocol/jmap/jmaptest"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

// BenchmarkFolder is Email/query and Email/get of 50 conversations in a folder of 50,000 messages, over HTTPS, with the state on disk.
func BenchmarkFolder(b *testing.B) {
	const messages = 50_000
	u := serve(jmaptest.NewAt(b, b.TempDir(), state.CommandVersion))
	deliver := func() {
		u.put(1, fmt.Sprintf("From: Nguyễn Văn Bình <binh@example.org>|To: an@example.test|Message-ID: <%d@x>|References: <t%d@x>|"+
			"Subject: Re: Hóa đơn số %[2]d||Xin gửi anh hóa đơn của tháng này, mã hàng k%d.|", u.minutes, u.minutes*2/3, u.minutes%100))
	}
	for range messages {
		deliver()
	}
	list := func(filter string) {
		u.Calls(`[["Email/query", {"filter": {` + filter + `}, "collapseThreads": true, "calculateTotal": true, "limit": 50}, "q"],
			["Email/get", {"#ids": {"resultOf": "q", "name": "Email/query", "path": "/ids"},
			"properties": ["threadId", "mailboxIds", "keywords", "from", "to", "subject", "receivedAt", "preview", "hasAttachment"]}, "g"]]`).Text("1/1/list/49/id")
	}
	inbox := func(int) { list(`"inMailbox": "M1"`) }
	median(b, "unchanged", func(int) {}, inbox)
	median(b, "after-a-delivery", func(int) { deliver() }, inbox)
	median(b, "after-a-flag", func(i int) { u.flag(1, store.UID(i+1), store.FlagSeen) }, inbox)
	median(b, "counts-after-a-delivery", func(int) { deliver() }, func(int) { u.Call("Mailbox/get", `{}`) })
	median(b, "without-an-index", func(int) { u = serve(u.rig) }, inbox)
	median(b, "by-subject", func(int) {}, func(int) { u.Call("Email/query", `{"sort": [{"property": "subject"}], "limit": 50}`) })
	u = u.withTexts(b, messages-256)
	median(b, "new-search", func(int) {}, func(i int) { list(fmt.Sprintf(`"text": "hoa don k%d%*s"`, 10+i%90, i/90, "")) })
}

func median(b *testing.B, name string, prepare, measured func(i int)) {
	b.Run(name, func(b *testing.B) {
		var times []time.Duration
		for b.Loop() {
			prepare(len(times))
			start := time.Now()
			measured(len(times))
			times = append(times, time.Since(start))
		}
		slices.Sort(times)
		b.ReportMetric(times[len(times)/2].Seconds()*1000, "median-ms")
	})
}
