package weekly

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"mime/quotedprintable"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/health"
	"github.com/quorumail/quorumail/queue/letter/lettertest"
	"github.com/quorumail/quorumail/store/state"
)

// Two nodes run from a Saturday to the Monday after. Each is away for two hours, one of them the same.
func TestOneReportSumsAllNodes(t *testing.T) {
	s := lettertest.New(t)
	s.AddAccount("postmaster@example.org")
	start := time.Date(2027, 1, 2, 0, 0, 0, 0, time.FixedZone("", 7*3600))
	now := start
	hour := func() int64 { return int64((now.Sub(start) - 1) / time.Hour) }
	var nodes []*Reporter
	for i := range int64(2) {
		nodes = append(nodes, New(Config{ID: fmt.Sprint(i), Store: s, Letters: s.Sender(), Now: func() time.Time { return now },
			Lookup:    func(name string) (string, bool) { return "+07:00", name == "site.time_zone" },
			Counts:    func() admin.MailCounts { return admin.MailCounts{In: hour(), Out: 2 * hour(), Refused: 3 * hour()} },
			Ready:     func() bool { return hour() != 5+i && hour() != 6+i },
			FreeBytes: func() (int64, error) { return 1e6 - int64(now.Sub(start).Minutes()), nil },
			Report:    func(context.Context) health.Report { return health.Report{} },
			Readers:   func() ([]state.Recipient, error) { return s.Postmaster(t.Context()) }}))
	}
	for ; hour() < 58; now = now.Add(maxGap) {
		for _, n := range nodes {
			if n.note(); now.Sub(start)%time.Hour != 0 {
				continue
			}
			if err := errors.Join(n.Flush(t.Context()), n.sendIfDue(t.Context())); err != nil {
				t.Fatal(err)
			}
		}
		if due := now.Sub(start) >= 48*time.Hour+sendAt; (len(s.Told) == 1) != due {
			t.Fatalf("%d reports at %v", len(s.Told), now)
		}
	}
	_, body, _ := strings.Cut(s.Told[0], "\r\n\r\n")
	text, err := io.ReadAll(quotedprintable.NewReader(strings.NewReader(body)))
	for _, want := range []string{"2027-01-02 to 2027-01-03", "02/01/2027 đến 03/01/2027", "97,92%", "received: 94\r", "external recipients: 188\r", "addresses): 282\r", "97.92%", "60 minutes", "Thư đã nhận: 94"} {
		if !bytes.Contains(text, []byte(want)) {
			t.Errorf("no %q in %s, %v", want, text, err)
		}
	}
	free, _ := nodes[0].cfg.FreeBytes()
	if daily := nodes[0].DailyBytes(now.Truncate(time.Minute), free); daily != 24*60 {
		t.Errorf("a byte a minute is %d a day", daily)
	}
}
