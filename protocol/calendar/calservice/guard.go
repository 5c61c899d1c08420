package calservice

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"time"

	"github.com/quorumail/quorumail/protocol/calendar"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/calstore"
)

// Guard applies the checks of mail to what scheduling writes into other accounts.
type Guard interface {
	// Screen returns, for each recipient, what would become of a message if it were submitted as mail.
	// It stores and counts nothing.
	Screen(ctx context.Context, m calstore.Message) []Verdict
	// Charge counts one recipient against an account's rate limit, or reports that it is reached.
	Charge(store.AccountID) bool
}

// Verdict is a Guard's answer for one recipient.
type Verdict int

// The verdicts. Only Passed lets content into the recipient's account.
const (
	Undecided Verdict = iota // the node could not run the checks, as during a failover
	Withheld                 // the mail would be held or deferred
	Unscanned                // nothing objects to it, but a scanner has not answered
	Junk
	Refused
	Passed
)

// status returns the SCHEDULE-STATUS of a message that is left to mail.
func (v Verdict) status() string {
	switch v {
	case Refused:
		return statusRejected
	case Undecided, Withheld, Unscanned:
		return statusPending
	}
	return statusSent
}

// A client waits for the Guard for at most screenTime per message, and maxScreenTime per transaction.
// longScreenTime applies to a message that cannot be left to mail.
const screenTime, longScreenTime, maxScreenTime = 4 * time.Second, 15 * time.Second, 20 * time.Second

// screening is what the attempts of one Update share, so that a retry neither scans nor counts again.
type screening struct {
	ask      func(m calstore.Message, limit time.Duration) []Verdict
	verdicts map[[sha256.Size]byte][]Verdict
	charged  int
}

func (s *Service) newScreening(ctx context.Context) *screening {
	return &screening{verdicts: map[[sha256.Size]byte][]Verdict{}, ask: func(m calstore.Message, limit time.Duration) []Verdict {
		ctx, cancel := context.WithTimeout(ctx, limit)
		defer cancel()
		return s.cfg.Guard.Screen(ctx, m)
	}}
}

// screen returns the verdicts on a message. The user submits it, unless it names another account.
func (tx *Tx) screen(m calstore.Message, text *calendar.Object, limit time.Duration, to ...string) []Verdict {
	if tx.cfg.Guard == nil {
		return slices.Repeat([]Verdict{Passed}, len(to))
	} else if tx.screenedFor >= maxScreenTime {
		return make([]Verdict, len(to))
	}
	m.Account, m.To, m.Applied, m.Data = cmp.Or(m.Account, idOf(tx.Account)), to, true, text.Encode()
	timeless := bytes.ReplaceAll(m.Data, []byte(calendar.InUTC(tx.now).String()), []byte{0})
	key := sha256.Sum256(fmt.Append(timeless, m.Account, m.From, to))
	if tx.screening.verdicts[key] == nil {
		begun := time.Now()
		tx.screening.verdicts[key] = tx.screening.ask(m, limit)
		tx.screenedFor += time.Since(begun)
	}
	return tx.screening.verdicts[key]
}

// charge counts a write into another account against the user's rate limit, and reports whether that
// allows it. An administrator's imports and restores are not counted.
func (tx *Tx) charge() bool {
	if tx.cfg.Guard == nil || tx.isAdmin {
		return true
	}
	if tx.charged == tx.screening.charged {
		if !tx.cfg.Guard.Charge(idOf(tx.Account)) {
			return false
		}
		tx.screening.charged++
	}
	tx.charged++
	return true
}

// mayCopy reports whether an attendee may get a view of the organizer's copy. That copy can have
// content that was refused, or never sent.
func (tx *Tx) mayCopy(view *calendar.Object, to *Party) bool {
	from := tx.Organizer(view)
	m := calstore.Message{Account: idOf(from.Account), From: from.Address, Purpose: calstore.Update}
	return tx.screen(m, tx.asMessage(view, "REQUEST"), screenTime, to.Address)[0] == Passed
}
