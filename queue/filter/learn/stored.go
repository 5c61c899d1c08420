package learn

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/specialuse"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/queue/filter/bayes"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// This file finds ham in users' folders. It reads the state, so it works for every protocol.

const (
	// Mail counts as kept if it is flagged, or if it was read and is at least keptAfter old.
	keptAfter = 3 * day
	// Mail older than maxAgeDays is not learned automatically.
	maxAgeDays = 30

	// storedPerDay bounds the stored messages that an account contributes in a day. Kept mail
	// stops at keptPerDay, which leaves room for answered mail.
	storedPerDay = 20
	keptPerDay   = 10

	// One batch checks maxVisits accounts for changes, scans maxScans of them, and takes
	// maxStored messages.
	maxVisits = 200
	maxScans  = 25
	maxStored = 40
	// rescanAfter is when an unchanged account is scanned again, because its mail has aged.
	rescanAfter = 6 * time.Hour

	// A scan reads the last UIDs of the Inbox and of up to maxFolders other folders.
	inboxUIDs  = 1000
	folderUIDs = 100
	maxFolders = 50
	// maxAnswerable bounds the messages that are compared with the In-Reply-To of a sent message.
	maxAnswerable = 500
)

// budgets has one record for each account. It outlives the mail that it refers to.
var budgets = record.Declare[budget]("spam-auto-account", record.OfAccount, record.Transient).Expiring((maxAgeDays + 2) * day)

// budget records what automatic learning has taken from an account's folders.
type budget struct {
	Day   string `json:"day"`
	Count int    `json:"count"` // of the messages taken on Day
	// Taken lists the last email ids, so that a rejected or displaced message is not taken again.
	Taken []uint64 `json:"taken"`
	// Forgotten is the last email id that existed when the account's training data was deleted.
	Forgotten uint64 `json:"forgotten"`
}

// scan is the last scan of an account that found nothing to learn.
type scan struct {
	journal uint64
	at      time.Time
}

// storedMessage is a recent message in an account's folders.
type storedMessage struct {
	email     uint64
	flags     store.Flags
	received  time.Time
	discarded bool // it is in Junk or Trash, or a mail client has marked it as junk
}

// visitAccounts continues the round of all accounts where the last batch stopped.
func (b *autoBatch) visitAccounts() (err error) {
	if len(b.unvisited) == 0 {
		if b.unvisited, err = accountIDs(b.view); err != nil {
			return err
		}
	}
	scans := 0
	for range min(len(b.unvisited), maxVisits) {
		if scans == maxScans || len(b.stored) >= maxStored {
			break
		}
		account := b.unvisited[0]
		b.unvisited = b.unvisited[1:]
		journal, err := b.view.Journal(account)
		if err != nil {
			return err
		}
		if last := b.scans[account]; last.journal == journal.Last && b.now.Sub(last.at) < rescanAfter {
			continue
		}
		before := len(b.stored)
		if err := b.scanAccount(account); err != nil {
			return err
		}
		if scans++; len(b.stored) == before {
			b.scans[account] = scan{journal.Last, b.now}
		}
	}
	return nil
}

func accountIDs(v *state.View) (ids []store.AccountID, err error) {
	err = v.Accounts(0, func(a *storepb.Account) bool {
		ids = append(ids, store.AccountID(a.Id))
		return true
	})
	return ids, err
}

func (b *autoBatch) scanAccount(account store.AccountID) error {
	if ok, err := b.isTrusted(account); !ok {
		return err
	}
	messages, err := b.recentMail(account)
	if err != nil {
		return err
	}
	var answered, kept []storedMessage
	for _, m := range messages {
		switch {
		case m.flags.Has(store.FlagAnswered):
			answered = append(answered, m)
		case m.flags.Has(store.FlagFlagged), m.flags.Has(store.FlagSeen) && b.now.Sub(m.received) >= keptAfter:
			kept = append(kept, m)
		}
	}
	return cmp.Or(b.take(account, answered, Answered, storedPerDay), b.take(account, kept, Kept, keptPerDay))
}

// isTrusted reports whether an account exists, and is not one that may have been compromised.
func (b *autoBatch) isTrusted(id store.AccountID) (bool, error) {
	account, err := b.view.Account(id)
	if err != nil {
		return false, store.IgnoreNotFound(err)
	}
	return !account.Suspended && !b.cfg.IsBlocked(id), nil
}

// take adds messages to the batch until the account has contributed perDay messages today.
func (b *autoBatch) take(account store.AccountID, messages []storedMessage, source Source, perDay int) error {
	if len(messages) == 0 {
		return nil
	}
	row := b.budgets[account]
	if row == nil {
		stored, err := budgets.Get(b.view, account, "")
		if err != nil {
			return err
		}
		row = &stored
	}
	used := &row.Value
	if today := b.now.UTC().Format(time.DateOnly); used.Day != today {
		used.Day, used.Count = today, 0
	}
	for _, m := range messages {
		if used.Count >= perDay || len(b.stored) >= maxStored {
			break
		}
		if m.discarded || m.email <= max(used.Forgotten, b.state.Value.Forgotten) || slices.Contains(used.Taken, m.email) || b.has(m.email) {
			continue
		}
		used.Count++
		used.Taken = append(used.Taken[max(0, len(used.Taken)+1-storedPerDay*(maxAgeDays+1)):], m.email)
		b.budgets[account] = row
		b.stored = append(b.stored, lesson{account: uint64(account), email: m.email, class: bayes.Ham, source: source})
	}
	return nil
}

// has reports whether a message is in the training data or in the batch. The recipients of one
// message share its email id.
func (b *autoBatch) has(email uint64) bool {
	return b.learned[email] != nil || slices.ContainsFunc(b.stored, func(l lesson) bool { return l.email == email }) ||
		slices.ContainsFunc(b.captured, func(l parsedLesson) bool { return l.email == email })
}

// recentMail returns the mail that an account has recently received, newest first.
func (b *autoBatch) recentMail(account store.AccountID) ([]storedMessage, error) {
	mailboxes, err := b.view.Mailboxes(account)
	if err != nil {
		return nil, err
	}
	// The Inbox and the special-use folders come before the user's own, so they are always read.
	slices.SortStableFunc(mailboxes, func(x, y *storepb.Mailbox) int { return folderRank(x) - folderRank(y) })
	byEmail := map[uint64]storedMessage{}
	for _, mb := range mailboxes[:min(len(mailboxes), 1+maxFolders)] {
		uids, use := uint64(folderUIDs), folderUse(mb)
		if mb.Name == "INBOX" {
			uids = inboxUIDs
		}
		if use == `\Sent` || use == `\Drafts` {
			continue
		}
		err := folder{account, mb}.eachOfLast(b.view, uids, func(e *storepb.Entry) {
			received := time.Unix(e.InternalDateUnix, 0)
			if age := b.now.Sub(received); age < -day || age > maxAgeDays*day || store.Flags(e.Flags).Has(store.FlagDraft) {
				return
			}
			other := byEmail[e.Email]
			byEmail[e.Email] = storedMessage{e.Email, other.flags | store.Flags(e.Flags), received,
				other.discarded || use == state.JunkUse || use == `\Trash` || slices.ContainsFunc(e.Keywords, isJunkKeyword)}
		})
		if err != nil {
			return nil, err
		}
	}
	return slices.SortedFunc(maps.Values(byEmail), func(x, y storedMessage) int { return cmp.Compare(y.email, x.email) }), nil
}

func folderRank(mb *storepb.Mailbox) int {
	switch {
	case mb.Name == "INBOX":
		return 0
	case mb.SpecialUse != "":
		return 1
	}
	return 2
}

// folderUse returns a folder's special use. Names count too, at any level, because some mail
// clients create their own folders and delete a folder by moving it below Trash.
func folderUse(mb *storepb.Mailbox) string {
	use := mb.SpecialUse
	for level := range strings.SplitSeq(mb.Name, state.Separator) {
		if use == "" || use == `\Archive` {
			use = specialuse.Of(level)
		}
	}
	return use
}

func isJunkKeyword(k string) bool {
	return strings.EqualFold(k, "$Junk") || strings.EqualFold(k, "Junk") || strings.EqualFold(k, "$Phishing")
}

// findMessage returns the account's recent message with a Message-ID, or nil.
func (b *autoBatch) findMessage(account store.AccountID, messageID string) (found *storedMessage, err error) {
	messages, err := b.recentMail(account)
	if err != nil {
		return nil, err
	}
	messages = messages[:min(len(messages), maxAnswerable)]
	slices.Reverse(messages) // Emails is fastest in ascending order
	ids := make([]store.EmailID, len(messages))
	for i, m := range messages {
		ids[i] = store.EmailID(m.email)
	}
	err = b.view.Emails(ids, func(i int, e *storepb.Email) bool {
		if slices.Contains(mime.ParseMessageIDs(summaryField(e, "message-id")), messageID) {
			found = &messages[i]
		}
		return found == nil
	})
	return found, err
}

// summaryField returns a header field of a stored message, or "" if its summary does not have it.
func summaryField(e *storepb.Email, name string) string {
	summary, err := mime.UnmarshalHead(e.Summary)
	if err != nil {
		return ""
	}
	value, _, _ := summary.Field(name)
	return value
}
