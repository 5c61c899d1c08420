package rules

import (
	"context"
	"io"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/protocol/sieve/scripts"
	"github.com/quorumail/quorumail/queue/filter"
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
	r.deliver(post{})
	r.want(">archive@far.test an/INBOX")
}
