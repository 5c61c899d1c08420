package health

import "github.com/quorumail/quorumail/internal/i18n"

// restoredMail reports outgoing mail that a restore or a recovery has held. It is never delivered
// or bounced until an administrator decides.
func (f Facts) restoredMail() []Finding {
	if f.Queue.Restored == 0 {
		return nil
	}
	return []Finding{NewFinding(Warning, "queue.restored", "",
		i18n.New("health.queue-restored", "outgoing mail for %s is held in the queue after a restore or recovery, because it may already have been delivered", recipients(f.Queue.Restored)),
		i18n.New("health.queue-restored-remedy", "inspect it with `quorumail queue list --restored`, then run `quorumail queue release --restored` or `quorumail queue delete --restored`"))}
}
