package imip

import (
	"context"
	"maps"
	"slices"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/calendar/calservice"
	"github.com/quorumail/quorumail/queue/letter"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
)

// reportFailures deletes a message that has no pending recipients. The same command tells its sender
// which recipients did not get it.
func (m *outgoing) reportFailures(ctx context.Context) error {
	memos, err := m.deletion()
	if err != nil {
		return err
	}
	failed := m.progress.Value.Failed
	if err := m.noteUndelivered(ctx, slices.Collect(maps.Keys(failed))); err != nil {
		return err
	}
	if len(failed) == 0 || m.account == nil || m.Automatic {
		_, err = record.Commit(ctx, m.cfg.Store, record.FromMemo(memos[0]), record.FromMemo(memos[1]))
	} else {
		err = m.cfg.Letters.Send(ctx, letter.Letter{To: []state.Recipient{{Account: m.Account, Address: m.account.Address}},
			Text: letter.Localized(m.failureText()), Memo: memos[0], MoreMemos: memos[1:]})
	}
	if err != nil || len(failed) == 0 {
		return err
	}
	first := slices.Min(slices.Collect(maps.Keys(failed)))
	m.cfg.Metrics.Sent.WithLabelValues("failed").Add(float64(len(failed)))
	m.cfg.Logger.Warn("failed to send calendar mail", "account", state.LogAccount(m.cfg.Store.View, m.Account), "purpose", m.Purpose,
		"recipients", len(failed), "recipient", m.To[first], "reason", failed[first])
	return nil
}

// noteUndelivered corrects the SCHEDULE-STATUS of some recipients. It can be repeated.
func (m *outgoing) noteUndelivered(ctx context.Context, recipients []int) error {
	if len(recipients) == 0 || m.object == nil || m.Applied || m.Automatic {
		return nil
	}
	var to []string
	for _, i := range recipients {
		to = append(to, m.To[i])
	}
	if err := m.cfg.Calendars.NoteUndelivered(ctx, m.Message, m.object.UID, to); !calservice.IsRefusal(err) {
		return err
	}
	return nil // the account was removed
}

func (m *outgoing) failureText() (subject, body i18n.Message) {
	var lines []i18n.Message
	for _, i := range slices.Sorted(maps.Keys(m.progress.Value.Failed)) {
		lines = append(lines, i18n.Join(": ", i18n.Literal("    "+m.To[i]), i18n.Recognize(m.progress.Value.Failed[i])))
	}
	title := untitled()
	if m.object != nil {
		title = titleOf(m.object.Main())
	}
	return i18n.New("imip.failed-subject", "A calendar message was not sent"),
		i18n.New("imip.failed-body", "Your invitation, update or reply for \"%s\" was not sent to:\n\n%s\n\n"+
			"The change is saved in your calendar. Correct the addresses, or tell these people in another way.\n", title, i18n.Join("\n", lines...))
}
