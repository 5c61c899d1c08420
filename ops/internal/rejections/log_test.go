package rejections

import (
	"context"
	"fmt"
	"log/slog"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/protocol/smtp/smtpd"
)

type rig struct {
	*Log
	now time.Time
	low bool
}

func newRig(t *testing.T) *rig {
	r := &rig{now: time.Date(2026, 3, 1, 9, 0, 0, 0, time.UTC)}
	r.Log = Open(Config{Path: filepath.Join(t.TempDir(), "rejections.jsonl"), Node: "n1", Keep: func() time.Duration { return 24 * time.Hour },
		LowDisk: func() bool { return r.low }, Now: func() time.Time { return r.now }, Logger: slog.New(slog.DiscardHandler)})
	return r
}

func (r *rig) reject(client string, recipients ...string) {
	r.now = r.now.Add(time.Millisecond)
	sender := "hoa@far.test"
	r.Record(smtpd.Rejection{Stage: smtpd.StageRcpt, Reply: "550 5.1.1 No such mailbox here", Client: netip.MustParseAddr(client), Sender: &sender, Recipients: recipients})
}

func (r *rig) restart(t *testing.T) {
	ctx, stop := context.WithCancel(t.Context())
	stop()
	if err := r.Run(ctx); err != nil {
		t.Fatal(err)
	}
	r.Log = Open(r.cfg)
}

func (r *rig) find(text string) []admin.TraceRow {
	return r.Search(Query{Filter: admin.TraceFilter{Text: text}, Scope: admin.Scope{Site: true}, Limit: 10}).Rows
}

func TestFloodEvictsOnlyItsOwnRecords(t *testing.T) {
	r := newRig(t)
	r.reject("192.0.2.1", "early@example.test")
	padding := strings.Repeat("x", 200)
	const flood = 45_000
	for i := range flood {
		r.reject(fmt.Sprintf("2001:db8:1:%x::1", i), fmt.Sprintf("%d%s@example.test", i, padding))
	}
	if r.bytes > maxBytes || len(r.records) >= flood {
		t.Errorf("%d records of %d bytes are kept", len(r.records), r.bytes)
	}
	if err := r.appendNew(); err != nil || r.file.bytes > maxAppendBytes {
		t.Errorf("one append wrote %d bytes: %v", r.file.bytes, err)
	}
	r.Log = Open(r.cfg) // as after a crash
	if len(r.find("early@example.test")) != 1 || len(r.find(fmt.Sprint(flood-1, "xxx"))) != 1 {
		t.Error("the other client's record, or the newest of the flood, is lost")
	}
}

func TestManySourcesEvictTheOldest(t *testing.T) {
	r := newRig(t)
	for i := range 1000 {
		r.reject(fmt.Sprintf("10.0.%d.%d", i/256, i%256), "an@example.test")
	}
	kept, bytes := evict(r.records, r.bytes/2)
	if bytes > r.bytes/2 || len(kept) < 490 || !slices.Equal(kept, r.records[1000-len(kept):]) {
		t.Errorf("kept %d records of %d bytes, or not the newest", len(kept), bytes)
	}
}

func TestRecordsSurviveARestartAndExpire(t *testing.T) {
	r := newRig(t)
	r.reject("192.0.2.1", "old@example.test")
	r.restart(t)
	if err := appendFile(r.cfg.Path, []byte(`{"id":"cut short`)); err != nil {
		t.Fatal(err)
	}
	r.now = r.now.Add(20 * time.Hour)
	r.reject("192.0.2.1", "new@example.test")
	if r.restart(t); len(r.find("")) != 2 {
		t.Fatalf("after restarts: %+v", r.find(""))
	}
	r.now = r.now.Add(5 * time.Hour)
	if rows := r.find(""); len(rows) != 1 || rows[0].Recipients[0] != "new@example.test" {
		t.Errorf("after a day: %+v", rows)
	}
	r.expire()
	r.restart(t)
	if raw, _ := os.ReadFile(r.cfg.Path); strings.Contains(string(raw), "old@") || !strings.Contains(string(raw), "new@") {
		t.Errorf("the file has: %s", raw)
	}
}

func TestNothingIsWrittenToALowDisk(t *testing.T) {
	r := newRig(t)
	r.low = true
	r.reject("192.0.2.1", "an@example.test")
	if err := r.appendNew(); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(r.cfg.Path); err == nil {
		t.Error("the file was created")
	}
	r.low = false
	if r.restart(t); len(r.find("")) != 1 {
		t.Error("the record was not written later")
	}
}

func TestHostileTextIsCleaned(t *testing.T) {
	r := newRig(t)
	r.Record(smtpd.Rejection{Stage: smtpd.StageHelo, Reply: "501 5.5.2 Host name too long", Helo: "a\x1b[2J\u202e\xff" + strings.Repeat("b", 9000)})
	if helo := r.find("")[0].Helo; !strings.HasPrefix(helo, "a?[2J??b") || len(helo) > maxNameBytes {
		t.Errorf("HELO is %q", helo)
	}
}

func TestSearchWords(t *testing.T) {
	r := newRig(t)
	r.reject("192.0.2.1", "an@example.test")
	r.reject("192.0.2.14", "tuan@example.test")
	r.reject("2001:db8::1", "binh@other.test")
	for text, want := range map[string]int{"": 3, "AN@example.test": 1, "<an@example.test>": 1, "an@": 2, "@example.test": 2, "far.test other.test": 1, "192.0.2.1": 1,
		"192.0.2.0/24": 2, "2001:DB8:0::1": 1, "5.1.1": 3, "nobody": 0, "<>": 0} {
		if got := len(r.find(text)); got != want {
			t.Errorf("%q finds %d, want %d", text, got, want)
		}
	}
}

func TestDomainAdministratorsSeeOnlyTheirPart(t *testing.T) {
	r := newRig(t)
	forged := "an@own.test"
	r.Record(smtpd.Rejection{Reply: "550 5.7.1 Relay access denied", Sender: &forged, Recipients: []string{"x@far.test"}})
	r.Record(smtpd.Rejection{Reply: "553 5.7.1 dung@other.test is not allowed", Account: "dung@other.test", Client: netip.MustParseAddr("192.0.2.9"),
		Checks: "dung@other.test", Recipients: []string{"an@own.test", "binh@other.test"}})
	find := func(text string) []admin.TraceRow {
		return r.Search(Query{Filter: admin.TraceFilter{Text: text}, Scope: admin.Scope{Domains: []string{"own.test"}}, Limit: 10}).Rows
	}
	if rows := find(""); len(rows) != 1 || strings.Contains(fmt.Sprint(rows), "other.test") || rows[0].Client != "" {
		t.Errorf("the administrator sees %+v", rows)
	}
	if rows := find("binh@other.test"); len(rows) != 0 {
		t.Errorf("a search gives away a hidden recipient: %+v", rows)
	}
}

func TestReasons(t *testing.T) {
	for _, c := range []struct{ reply, checks, want string }{
		{"550 5.1.1 No such mailbox here", "", "unknown-recipient"},
		{"451 4.7.1 Greylisted, please try again later", "", "greylisted"},
		{"550 5.7.1 Message rejected as spam", "rejected spam score=20 DNSBL_ZEN=6", "blocklist"},
		{"550 5.7.1 Rejected because of an attachment: Message contains a virus.exe", "", "attachment"},
		{"550 5.7.1 <an@example.test> Message contains a virus: Eicar", "", "virus"},
		{"550 5.7.1 Not today", "rejected by rule r1", "policy"},
		{"421 4.7.0 mx.example.test Too many connections, try again later", "", "rate-limit"},
		{"501 5.1.7 Bad address", "", "protocol"},
	} {
		if got := reasonOf(smtpd.Rejection{Reply: c.reply, Checks: c.checks}); got != c.want {
			t.Errorf("%s: %s, want %s", c.reply, got, c.want)
		}
	}
}
