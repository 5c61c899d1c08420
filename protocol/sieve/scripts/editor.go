package scripts

import (
	"errors"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// Editor says who changes an account's scripts, which decides the guards that apply.
type Editor int

const (
	// Administrator edits through the admin API, and passes no guard of this package.
	Administrator Editor = iota
	// Webmail is the owner in a webmail session. MaxAnnouncementsPerDay applies.
	Webmail
	// MailClient is a ManageSieve or JMAP client with a password, an app password or a token.
	// MaxAnnouncementsPerDay applies, and with 2FA on the client cannot add a destination.
	MailClient
)

// MaxAnnouncementsPerDay limits the edits that add a destination. Each causes a notification that
// is delivered even to a full mailbox. Further edits are refused, because leaving the notification
// out would let a thief use up the limit and then add a destination unnoticed.
const MaxAnnouncementsPerDay = 50

const kindAnnounced = "sieve-announced"

var (
	// ErrNeedsWebmail says that a mail client tried to add a destination to an account with 2FA. It
	// comes with store.ErrDenied.
	ErrNeedsWebmail = errors.New("forwarding needs a webmail login")
	// ErrTooManyChanges says that MaxAnnouncementsPerDay is reached. It comes with store.ErrOverQuota.
	ErrTooManyChanges = errors.New("too many changes of forwarding")
)

// authorize refuses a finished draft that the editor may not save.
func (d *Draft) authorize(editor Editor) error {
	if editor == Administrator || d.owner == nil {
		return nil
	}
	if editor == MailClient {
		if err := d.checkSecondFactor(); err != nil {
			return err
		}
	}
	return d.countAnnouncement()
}

func (d *Draft) checkSecondFactor() error {
	if d.keeper.cfg.HasSecondFactor == nil {
		return nil
	}
	if on, err := d.keeper.cfg.HasSecondFactor(d.view, d.account); err != nil || !on {
		return err
	}
	if adds, err := d.addsDestination(); err != nil || !adds {
		return err
	}
	return &Refusal{i18n.Errorf(errors.Join(store.ErrDenied, ErrNeedsWebmail),
		"sieve-script.needs-webmail", "this account uses two-factor authentication, so a mail client cannot add a redirect or notify address: make this change in webmail")}
}

func (d *Draft) countAnnouncement() error {
	if len(d.newAddresses) == 0 {
		return nil
	}
	n, add, err := d.view.DailyCount(d.account, kindAnnounced)
	if err != nil {
		return err
	}
	if n >= MaxAnnouncementsPerDay {
		return &Refusal{i18n.Errorf(errors.Join(store.ErrOverQuota, ErrTooManyChanges),
			"sieve-script.forward-limit", "forwarding addresses were added %d times today, which is the limit: try again tomorrow", MaxAnnouncementsPerDay)}
	}
	d.counters = []*storepb.MemoChange{add}
	return nil
}
