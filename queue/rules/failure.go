package rules

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/pipeline"
	"github.com/quorumail/quorumail/protocol/sieve"
	"github.com/quorumail/quorumail/protocol/sieve/scripts"
	"github.com/quorumail/quorumail/queue/dsn"
	"github.com/quorumail/quorumail/queue/letter"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// toldFor is how long nobody is told again of a line that fails, unless the rules change.
const toldFor = 365 * 24 * time.Hour

// fail notes a failure, if there is one. The owner hears of the first.
func (r *run) fail(e *sieve.Error) {
	if e != nil {
		r.note(sieve.Action{Script: e.Script, Line: e.Line}, i18n.Stored("userfilter.failed", "failed: %s", e.Reason))
		r.failure = cmp.Or(r.failure, e)
	}
}

// tellOfFailure adds a letter to the ruling (RFC 5228 §2.10.6): for the account, or for the postmaster where the script is the site's.
func (r *run) tellOfFailure(ctx context.Context) error {
	if r.failure == nil {
		return nil
	}
	whose, index, err := r.ownerOf(r.failure.Script)
	if err != nil {
		return err
	}
	once, before, err := r.memo(whose, memoFailure, toldFor, r.failure.Script, fmt.Sprint(r.failure.Line, index.Revision))
	if err != nil || before {
		return err
	}
	return r.addLetter(ctx, once, r.failureText)
}

// addLetter adds a letter to the ruling for the account whose memo once is; for the postmaster where that is the site's.
func (r *run) addLetter(ctx context.Context, once *storepb.MemoChange, text func(dsn.Language) (subject, body string)) error {
	c, to := &storepb.RuledCopy{Once: once, Filings: []*storepb.Filing{{}}}, []state.Recipient{{Account: r.account, Address: r.owner.Address}}
	if store.AccountID(once.Account) == scripts.Site {
		boxes, err := r.Directory.Postmaster(ctx)
		if err != nil || len(boxes) == 0 {
			return nil // the message does not wait for that; the next one tries again
		}
		c.Filings, c.Entries, to = nil, entriesOf(boxes), boxes
	}
	c.Note = oneLine(i18n.Stored("userfilter.failure-notified", "sent a failure notification to %s", to[0].Address))
	r.identify(c)
	// It is committed with the delivery, as a part of the ruling, which can hold no targets.
	ruling := pipeline.SinkFunc(func(_ *storepb.AddMessage, write func(io.Writer) error) error { return r.addNotice(ctx, c, write) })
	return pipeline.Notification.Send(ctx, ruling, pipeline.SystemMail{QueueID: c.QueueId, Now: r.now, To: pipeline.Direct(to...),
		Write: func(w io.Writer, to []string) error { return r.Letters.Write(w, text, to[:1], c.QueueId) }})
}

// ownerOf finds whose a script is. An account may have named its own as those of the site are shown.
func (r *run) ownerOf(script string) (store.AccountID, scripts.Index, error) {
	index, err := scripts.ReadIndex(r.view, r.account)
	if own, _ := index.Named(script); err != nil || own != nil || !strings.HasPrefix(script, "site/") {
		return r.account, index, err
	}
	index, err = scripts.ReadIndex(r.view, scripts.Site)
	return scripts.Site, index, err
}

func (r *run) failureText(l dsn.Language) (subject, body string) {
	return letter.Localized(i18n.New("userfilter.failure-subject", "A mail filter failed"),
		i18n.New("userfilter.failure-body", `A filter failed on a message for %s. The message is not lost: it was delivered to the Inbox (or to Junk, if it is spam).

    Script:   %s
    Line:     %d
    Reason:   %s
    Queue ID: %s

Please correct the filter. You will not be notified about this line again until the filters change.
`, r.owner.Address, r.failure.Script, r.failure.Line, r.failure.Reason.In(string(l)), r.message.QueueId))(l)
}
