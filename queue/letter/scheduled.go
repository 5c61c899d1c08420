package letter

import (
	"context"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

const scheduledKind = "scheduled-held"

// AnnounceScheduledHold tells the recipients that a scheduled message did not leave, because its
// sender has lost the right to send it.
func (s *Sender) AnnounceScheduledHold(ctx context.Context, view func() *state.View, to []state.Recipient, m *storepb.QueueMessage) error {
	due := time.UnixMilli(m.ReleaseUnixMs).In(s.Now().Location()).Format("2006-01-02 15:04 -0700")
	text := Localized(i18n.New("letter.scheduled-subject", "A scheduled message was not sent"),
		i18n.New("letter.scheduled-body", "A message from %q that was scheduled for %s was not sent. At that time the sending account "+
			"or its domain was suspended, or the account was removed or no longer allowed to send as this address.\n\n"+
			"The message is held in the queue with the ID %s. An administrator can see the reason, and release or delete it.\n", m.EnvelopeFrom, due, m.QueueId))
	return s.sendLimited(ctx, view, topic{kind: scheduledKind, account: m.Account, subject: m.QueueId}, Letter{To: to, Text: text})
}
