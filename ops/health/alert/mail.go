package alert

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/health"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/queue/letter"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
)

const (
	// storeTime bounds each use of the store, so that a store that hangs leaves time for other paths.
	storeTime = 10 * time.Second
	// stoppedEvery limits the alerts of a node that exits and is restarted again and again.
	stoppedEvery = time.Hour
)

// recipients returns who receives alert mail. If the state cannot be read, it returns the last
// known recipients.
func (a *Alerter) recipients() ([]state.Recipient, error) {
	to, err := a.cfg.Readers()
	if err == nil {
		a.lastRecipients.Store(&to)
	} else if last := a.lastRecipients.Load(); last != nil && len(*last) > 0 {
		return *last, nil
	}
	return to, err
}

// storeMail delivers an alert through the store, together with a change to a record. It returns the
// path that it used.
func (a *Alerter) storeMail(ctx context.Context, to []state.Recipient, text wording, with record.Change) (path string, err error) {
	ctx, cancel := context.WithTimeout(ctx, storeTime)
	defer cancel()
	l := letter.Letter{To: to, Text: text}
	if err = a.cfg.Letters.SendWith(ctx, l, with); errors.Is(err, store.ErrNoSpace) && a.cfg.Reserve != nil {
		return admin.AlertPathReserve, a.cfg.Reserve.SendWith(ctx, l, with)
	}
	return admin.AlertPathQueue, err
}

// mailedLedger returns the mail ledger with the changes that this node could not record yet. If the
// state cannot be read, it continues from the last ledger that it saw.
func (a *Alerter) mailedLedger() ledger {
	if told, err := a.readLedger(mailLedger); err == nil {
		a.lastMailed = told
	}
	if c := a.journal.unrecorded(); !c.empty() {
		return a.lastMailed.after(c)
	}
	return a.lastMailed
}

// mailFindings mails what has changed. storeErr is why the store cannot be used, if that is known.
func (a *Alerter) mailFindings(ctx context.Context, r health.Report, elapsed time.Duration, storeErr error) error {
	told := a.mailedLedger()
	c := a.mail.step(told, health.Problems(r.Findings), r.Unknown, elapsed, a.after())
	failedBefore := a.storeFailed
	if a.storeFailed = false; c.empty() {
		return nil
	}
	to, err := a.recipients()
	if err != nil || len(to) == 0 {
		return err
	}
	if err = storeErr; err == nil {
		_, err = a.storeMail(ctx, to, c.text(r.Verdict), told.after(c).save(mailLedger))
	}
	switch {
	case err == nil:
		a.clearUnrecorded()
		return nil
	case errors.Is(err, store.ErrConflict) || a.cfg.Direct == nil || len(external(to)) == 0:
		return err
	}
	// After an election or a timeout, the next look finds the mail stored or stores it.
	if a.storeFailed = true; (failedBefore || errors.Is(err, store.ErrNoSpace)) && a.enqueue(c, r.Verdict, to) {
		a.cfg.Logger.Warn("failed to store an alert; sending it directly to the external recipients", "pkg", "alert", "err", err)
		a.journal.note(c)
		a.saveJournal()
		return nil
	}
	return err
}

// recordMailed adds what was sent from the outbox to the mail ledger, so that no node repeats it.
func (a *Alerter) recordMailed(ctx context.Context) error {
	if a.journal.unrecorded().empty() {
		return nil
	}
	err := record.CommitWithin(ctx, storeTime, a.cfg.Store, a.mailedLedger().save(mailLedger))
	if err == nil {
		a.clearUnrecorded()
	}
	return err
}

func (a *Alerter) clearUnrecorded() {
	if !a.journal.unrecorded().empty() {
		a.journal.Raised, a.journal.Resolved = nil, nil
		a.saveJournal()
	}
}

// lostQuorum returns the finding that the quorum is lost, if it is this node's task to report it.
// told is what this node has reported before.
func (a *Alerter) lostQuorum(r health.Report, told ledger) []health.Finding {
	if len(told.Open) == 0 && teller(r) != a.cfg.ID {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(r.Findings), func(f health.Finding) bool { return f.Code != health.CodeNoMajority })
}

// mailOutage tells the external recipients that the quorum is lost, and that it is back. The local
// recipients could read neither message before the outage is over.
func (a *Alerter) mailOutage(r health.Report, elapsed time.Duration) error {
	c := a.outage.step(a.journal.Outage, a.lostQuorum(r, a.journal.Outage), r.Unknown, elapsed, a.after())
	if c.empty() || a.cfg.Direct == nil {
		return nil
	}
	to, err := a.recipients()
	if to = external(to); err != nil || len(to) == 0 && len(c.over) == 0 {
		return err
	}
	if len(to) == 0 || a.enqueue(c, r.Verdict, to) {
		a.journal.Outage = a.journal.Outage.after(c)
		a.saveJournal()
	}
	return nil
}

// mailTest sends the test alert by the first path that works, and records that path in result.
func (a *Alerter) mailTest(ctx context.Context, to []state.Recipient, text wording, result *admin.Alerts) error {
	path, err := a.storeMail(ctx, to, text, ledgers.Delete(record.Site, "trial"))
	if err == nil || a.cfg.Direct == nil {
		result.MailPath = path
		return err
	}
	remote := external(to)
	if len(remote) == 0 {
		return i18n.Errorf(nil, "alert.no-external-recipient",
			"cannot store the test alert, and there is no external recipient to send it to directly (add one with \"quorumail set health.mail_to ADDRESS\"): %w", err)
	}
	if _, failed := a.sendDirect(ctx, smtp.NewQueueID(time.Now()), text, remote); failed != nil {
		return i18n.Errorf(nil, "alert.direct-failed", "cannot store the test alert (%w), and sending it directly failed too: %v", err, failed)
	}
	result.MailPath, result.StoreError = admin.AlertPathDirect, err.Error()
	result.NotMailed = addresses(slices.DeleteFunc(slices.Clone(to), func(r state.Recipient) bool { return r.Remote }))
	return nil
}

// SendLast tells the external recipients why this process is about to exit. It makes one direct
// attempt, at most once an hour across restarts. It may be called while Run is active or hangs.
func (a *Alerter) SendLast(ctx context.Context, why health.Finding) error {
	to, err := a.recipients()
	if to = external(to); len(to) == 0 || a.cfg.Direct == nil {
		return err
	}
	// If the time cannot be recorded, the age of this process limits the rate instead.
	path, now := filepath.Join(a.cfg.DataDir, stoppedFile), time.Now()
	if info, err := os.Stat(path); err == nil && now.Sub(info.ModTime()).Abs() < stoppedEvery {
		return nil
	}
	if err := os.Chtimes(path, time.Time{}, now); err != nil && now.Sub(a.started) < stoppedEvery {
		return err
	}
	verdict := health.Verdict{Severity: health.Critical, Sentence: health.NewText(i18n.New("alert.node-stopped", "A node of your mail server has stopped."))}
	_, err = a.sendDirect(ctx, smtp.NewQueueID(now), change{raised: []health.Finding{why}}.text(verdict), to)
	return err
}
