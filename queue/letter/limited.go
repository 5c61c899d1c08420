package letter

import (
	"context"
	"encoding/binary"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/queue/dsn"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// Tables lists the tables of this package.
var Tables = record.DeclareKinds(record.OfSite, record.Transient, calendarSharesKind, scheduledKind, sharesKind)

// maxPerDay bounds the notifications of one kind about one account.
const maxPerDay = 20

// topic says what a notification is about.
type topic struct {
	kind    string // of the memo that lists the day's subjects
	account uint64
	subject string // one line
}

// sendLimited sends a letter unless one about the same topic, or maxPerDay of its kind about the
// account, were sent that day. The day begins with the first letter.
func (s *Sender) sendLimited(ctx context.Context, view func() *state.View, t topic, l Letter) error {
	return record.Retry(ctx, func() error {
		memo, last, err := t.memo(view)
		if memo == nil || err != nil {
			return err
		}
		next := Letter{To: l.To, Text: l.Text, Memo: memo}
		if last {
			next.Text = lastOfDay(l.Text)
		}
		return s.Send(ctx, next)
	})
}

// memo returns the change that records a letter about the topic, or nil if none is to be sent.
func (t topic) memo(view func() *state.View) (change *storepb.MemoChange, last bool, err error) {
	v := view()
	defer v.Close()
	cluster, err := v.Cluster()
	if err != nil || cluster.Version < store.FormatSieve {
		return nil, false, err
	}
	// The memo is the site's, because the account may have been removed.
	change = &storepb.MemoChange{Kind: t.kind, Key: binary.BigEndian.AppendUint64(nil, t.account), KeepMs: uint64((24 * time.Hour).Milliseconds())}
	old, err := v.Memo(0, t.kind, change.Key)
	if err != nil {
		return nil, false, err
	}
	var sent []string
	if old != nil {
		sent, change.KeepMs = strings.Split(string(old.Value), "\n"), old.UntilTick-cluster.TicksMs
	}
	if len(sent) >= maxPerDay || slices.Contains(sent, t.subject) {
		return nil, false, nil
	}
	sent = append(sent, t.subject)
	change.Value, change.IfRevision = []byte(strings.Join(sent, "\n")), new(old.GetRevision())
	return change, len(sent) == maxPerDay, nil
}

func lastOfDay(text func(dsn.Language) (subject, body string)) func(dsn.Language) (subject, body string) {
	return func(l dsn.Language) (string, string) {
		subject, body := text(l)
		last := i18n.New("letter.daily-limit", "There have been many notifications of this kind. No more will be sent for up to 24 hours.")
		return subject, body + "\n" + last.In(string(l)) + "\n"
	}
}
