package approval

import (
	"context"
	"errors"
	"strconv"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/queue/letter"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
)

// refusalsTold has a record for each queued message whose sender was told of a refusal.
var refusalsTold = record.DeclareStrings("approval-refusal", record.OfSite, record.Transient).Expiring(7 * 24 * time.Hour)

// Tables lists the tables of this package.
var Tables = record.Tables{refusalsTold, requests}

// TellRefusal tells a sender, once for each queued message, why a list's external members do not get
// it. Their entries cause no bounce. The caller fails them only after it has returned nil.
func (d *Desk) TellRefusal(ctx context.Context, sender store.AccountID, message uint64, reason string) error {
	v, key := d.cfg.Store.View(), strconv.FormatUint(message, 10)
	defer v.Close()
	if told, err := refusalsTold.Get(v, record.Site, key); err != nil || told.Exists() {
		return err
	}
	r := Request{Message: message}
	to, err := activeRecipients(v, []store.AccountID{sender})
	if err = errors.Join(err, r.describe(v)); err != nil || len(to) == 0 {
		return err
	}
	subject := i18n.New("approval.refusal-subject", "Not delivered to external members: %s", r.Subject)
	body := i18n.New("approval.refusal-body", "This message was not delivered to the external members of the mailing list.\n\n%s\nReason: %s\n",
		r.summary(r.To, r.RecipientCount), i18n.Recognize(reason))
	err = d.cfg.Letters.SendWith(ctx, letter.Letter{To: to, Text: letter.Localized(subject, body)}, refusalsTold.Put(record.Site, key, "").IfRevision(0))
	if errors.Is(err, store.ErrConflict) { // another worker has told them
		return nil
	}
	return err
}
