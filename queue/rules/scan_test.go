package rules

import (
	"context"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/protocol/sieve/scripts"
	"github.com/quorumail/quorumail/queue/filter"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// scanFor answers with v and err for messages that contain "EVIL".
func (r *rig) scanFor(v filter.Verdict, err error) {
	r.sorter.Scan = func(_ context.Context, m *filter.Message) (filter.Verdict, error) {
		body, _ := m.Open()
		if text, _ := io.ReadAll(body); strings.Contains(string(text), "EVIL") {
			return v, err
		}
		return filter.Verdict{}, nil
	}
}

func TestWhatRulesWriteIsScanned(t *testing.T) {
	for name, scanner := range map[string]struct {
		verdict filter.Verdict
		err     error
		want    string // Two messages are the original and the notification of the block.
	}{
		"virus":      {verdict: filter.Verdict{Action: filter.Reject}, want: "an/INBOX an/INBOX"},
		"quarantine": {verdict: filter.Verdict{Action: filter.Quarantine}, want: "an/INBOX an/INBOX"},
		"spam":       {verdict: filter.Verdict{Action: filter.Junk}, want: "an/INBOX an/INBOX"},
		"unchecked":  {verdict: filter.Verdict{Action: filter.Hold, Unchecked: true}, want: "an/INBOX"},
		"down":       {err: filter.ErrUndecided, want: "an/INBOX"},
	} {
		for _, script := range []string{`vacation "EVIL";`, `notify :message "EVIL" "mailto:n@far.test";`, `addheader "X-A" "EVIL"; redirect "f@far.test";`} {
			if scanner.err != nil && strings.Contains(script, "redirect") {
				continue // TestEditedForwardWaitsForTheScanner
			}
			t.Run(name+" "+script, func(t *testing.T) {
				r := newRig(t)
				r.scanFor(scanner.verdict, scanner.err)
				r.put(r.an, "own", script)
				r.deliver(post{})
				r.want(scanner.want)
			})
		}
	}
}

func TestEditedForwardWaitsForTheScanner(t *testing.T) {
	for outage, want := range map[string]string{"short": ">f@far.test", "long": "an/INBOX"} {
		t.Run(outage, func(t *testing.T) {
			r := newRig(t)
			r.scanFor(filter.Verdict{}, filter.ErrUndecided)
			r.put(r.an, "own", `addheader "X-A" "EVIL"; redirect "f@far.test";`)
			r.take(r.sort(post{}))
			waiting := r.waiting(store.QueueLocal, func(m *storepb.QueueMessage, e *storepb.QueueEntry, text string) {
				if _, err := r.sorter.Rule(t.Context(), m, e, section(text)); err == nil {
					t.Error("the delivery went ahead without the forward")
				}
			})
			if waiting != 1 {
				t.Fatalf("%d deliveries wait, want 1", waiting)
			}
			if outage == "short" {
				r.scanFor(filter.Verdict{}, nil)
			} else {
				r.Now = r.Now.Add(2 * time.Hour)
			}
			r.drain()
			r.want(want)
		})
	}
}

func TestTextOfARefusalIsScanned(t *testing.T) {
	for text, want := range map[string]string{"EVIL": "Rejected by the recipient's mail filter", "I have moved": "I have moved"} {
		r := newRig(t)
		r.scanFor(filter.Verdict{Action: filter.Reject}, nil)
		r.put(r.an, "own", `reject "`+text+`";`)
		if got := r.sort(post{}).Targets[0].Ruling.Reason; got != want {
			t.Errorf("the reason is %q, want %q", got, want)
		}
	}
}

func TestAScannerOutageLeavesNoGapInTheSitesArchive(t *testing.T) {
	r := newRig(t)
	r.scanFor(filter.Verdict{}, filter.ErrUndecided)
	r.put(scripts.Site, scripts.Before, `addheader "X-A" "EVIL"; redirect :copy "archive@far.test";`)
	r.put(r.an, "own", `redirect :copy "f@far.test";`)
	r.take(r.sort(post{}))
	r.Now = r.Now.Add(2 * time.Hour) // the user's forward has given up waiting
	r.drain()
	r.want(">archive@far.test an/INBOX")
}

type spentRate struct{}

func (spentRate) Take(string, int) bool { return false }

func TestRateLimitKeepsTheMessageAndSparesTheSitesArchive(t *testing.T) {
	r := newRig(t)
	r.sorter.Rate = spentRate{}
	r.put(scripts.Site, scripts.Before, `redirect :copy "archive@far.test";`)
	r.put(r.an, "own", `redirect "f@far.test";`)
	r.deliver(post{})
	r.want(">archive@far.test an/INBOX")
}
