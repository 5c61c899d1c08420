package learn

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/quorumail/quorumail/queue/filter/bayes"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

const (
	// MaxFolderMessages bounds the messages of each class that one request queues. The training
	// data has no room for more, even if they are evenly split between its two language groups.
	MaxFolderMessages = 2 * Capacity

	// maxQueued bounds the messages of all requests that wait to be learned.
	maxQueued = 10 * MaxFolderMessages
	// batchesPerCommand keeps a command that rewrites batches below state.MaxCommandBytes.
	batchesPerCommand = 100

	// folderTime is how long one call of Learn works on folders before users' reports get a turn.
	folderTime = time.Second
	// batchReadTime bounds the time to read the messages of one batch.
	batchReadTime = 5 * time.Second
)

// folderBatches is the queue of messages from folders, in key order. They are not stored as
// state.LessonMemo, because Apply ignores an account's reports while many of those are waiting.
var folderBatches = record.Declare[folderBatch]("spam-folder", record.OfSite, record.Transient).Expiring(7 * 24 * time.Hour)

// folderBatch holds up to maxBatch different messages, which are learned in one command.
type folderBatch struct {
	Class    bayes.Class     `json:"class"`
	Messages []folderMessage `json:"messages"`
	// Overrides is the memo revision up to which the batch overrides users' reports.
	Overrides uint64 `json:"overrides"`
}

type folderMessage struct {
	Account uint64 `json:"a"`
	Email   uint64 `json:"e"`
}

// Queued counts the messages that a request has queued for training.
type Queued struct {
	Spam, Ham int
	Skipped   int // older messages beyond MaxFolderMessages
}

type folder struct {
	account store.AccountID
	*storepb.Mailbox
}

// AddLessons is QueueFolder, and returns the number of queued messages.
func (s *Site) AddLessons(ctx context.Context, account store.AccountID, mailbox store.MailboxID, spam bool) (int, error) {
	q, err := s.QueueFolder(ctx, account, mailbox, spam)
	return q.Spam + q.Ham, err
}

// QueueFolder queues the messages of a folder for training. They override earlier reports.
func (s *Site) QueueFolder(ctx context.Context, account store.AccountID, mailbox store.MailboxID, spam bool) (Queued, error) {
	return s.queueFolders(ctx, true, func(v *state.View) (spamFolders, hamFolders []folder, err error) {
		mb, err := v.Mailbox(account, mailbox)
		if spam {
			return []folder{{account, mb}}, nil, err
		}
		return nil, []folder{{account, mb}}, err
	})
}

// QueueAccounts queues the Inbox of each account as ham and its Junk folder as spam. The accounts
// get equal shares of the training data. Users' reports are not overridden.
func (s *Site) QueueAccounts(ctx context.Context, accounts []store.AccountID) (Queued, error) {
	return s.queueFolders(ctx, false, func(v *state.View) (spam, ham []folder, err error) {
		for _, account := range slices.Compact(slices.Sorted(slices.Values(accounts))) {
			mailboxes, err := v.Mailboxes(account)
			if err != nil {
				return nil, nil, err
			}
			for _, mb := range mailboxes {
				if mb.SpecialUse == state.JunkUse {
					spam = append(spam, folder{account, mb})
				} else if mb.Name == "INBOX" {
					ham = append(ham, folder{account, mb})
				}
			}
		}
		return spam, ham, nil
	})
}

// queueFolders queues all messages in one command, so a request is never half accepted.
func (s *Site) queueFolders(ctx context.Context, override bool, list func(*state.View) (spam, ham []folder, err error)) (Queued, error) {
	v := s.store.View()
	defer v.Close()
	spamFolders, hamFolders, err := list(v)
	if err != nil {
		return Queued{}, err
	}
	taken := map[uint64]bool{} // a message in one user's Junk and another's Inbox is spam
	spam, oldSpam, err := shareOut(v, spamFolders, MaxFolderMessages, taken)
	if err != nil {
		return Queued{}, err
	}
	ham, oldHam, err := shareOut(v, hamFolders, MaxFolderMessages, taken)
	if err != nil {
		return Queued{}, err
	}
	changes, err := batchChanges(v, spam, ham, override)
	if err != nil {
		return Queued{}, err
	}
	return Queued{len(spam), len(ham), oldSpam + oldHam}, s.change(ctx, changes...)
}

func batchChanges(v *state.View, spam, ham []folderMessage, override bool) (changes []record.Change, err error) {
	waiting, err := waitingInFolders(v)
	if err != nil {
		return nil, err
	}
	if waiting+len(spam)+len(ham) > maxQueued {
		return nil, store.Errorf(store.ErrTooLarge, "%d messages are still waiting to be learned; try again when \"quorumail spam status\" shows fewer", waiting)
	}
	cluster, err := v.Cluster()
	if err != nil {
		return nil, err
	}
	request := fmt.Sprintf("%016x-%s", cluster.MemoRevision, rand.Text())
	add := func(class bayes.Class, messages []folderMessage) {
		for part := range slices.Chunk(messages, maxBatch) {
			batch := folderBatch{Class: class, Messages: part}
			if override {
				batch.Overrides = cluster.MemoRevision
			}
			changes = append(changes, folderBatches.Put(record.Site, fmt.Sprintf("%s-%04d", request, len(changes)), batch))
		}
	}
	add(bayes.Spam, spam)
	add(bayes.Ham, ham)
	return changes, nil
}

// shareOut returns up to limit of the folders' newest messages, oldest first, and adds them to
// taken. What a small folder does not use of its share goes to the larger ones.
func shareOut(v *state.View, folders []folder, limit int, taken map[uint64]bool) (messages []folderMessage, skipped int, err error) {
	slices.SortStableFunc(folders, func(a, b folder) int { return cmp.Compare(a.Messages, b.Messages) })
	for i, f := range folders {
		share := (limit - len(messages)) / (len(folders) - i)
		emails, err := f.newest(v, share)
		if err != nil {
			return nil, 0, err
		}
		skipped += max(0, int(f.Messages)-int(f.Deleted)-share)
		for _, email := range emails {
			if !taken[email] {
				taken[email] = true
				messages = append(messages, folderMessage{uint64(f.account), email})
			}
		}
	}
	return messages, skipped, nil
}

// newest returns the last n messages of a folder. It reads a growing range of UIDs from the end,
// because the folder may be huge.
func (f folder) newest(v *state.View, n int) (emails []uint64, err error) {
	for uids := uint64(n); uids > 0; uids *= 4 {
		emails = emails[:0]
		err := f.eachOfLast(v, uids, func(e *storepb.Entry) {
			emails = append(emails[max(0, len(emails)+1-n):], e.Email)
		})
		if err != nil || len(emails) == n || uids >= uint64(f.UidNext) {
			return emails, err
		}
	}
	return nil, nil
}

// eachOfLast calls do for the messages with the folder's last n UIDs, except deleted ones.
func (f folder) eachOfLast(v *state.View, n uint64, do func(*storepb.Entry)) error {
	if f.Messages == 0 {
		return nil
	}
	each := func(_ store.UID, e *storepb.Entry) bool {
		if !store.Flags(e.Flags).Has(store.FlagDeleted) {
			do(e)
		}
		return true
	}
	if n+1 >= uint64(f.UidNext) { // Entries would displace an open mailbox from the cache
		return v.ScanEntries(f.account, store.MailboxID(f.Id), each)
	}
	return v.Entries(f.account, store.MailboxID(f.Id), store.UID(uint64(f.UidNext)-n), each)
}

func waitingInFolders(v *state.View) (n int, err error) {
	err = folderBatches.Each(v, record.Site, "", func(row record.Row[folderBatch]) bool {
		n += len(row.Value.Messages)
		return true
	})
	return n, err
}

// learnFolders learns queued batches for about folderTime.
func (s *Site) learnFolders(ctx context.Context) (failed error) {
	v := s.store.View()
	rows, err := folderBatches.List(v, record.Site, "")
	v.Close()
	if err != nil {
		return err
	}
	start := time.Now()
	for _, row := range rows {
		err := s.learnBatch(ctx, row)
		switch {
		case errors.Is(err, store.ErrConflict): // the next call repeats it, before any later request
			return failed
		case err != nil: // a message that waits for its repair must not block the other batches
			failed = fmt.Errorf("train on a folder: %w", err)
		case time.Since(start) > folderTime:
			return failed
		}
		if ctx.Err() != nil || time.Since(start) > stepTime {
			break
		}
	}
	return failed
}

// learnBatch learns the readable messages of a batch, and leaves the others in the queue.
func (s *Site) learnBatch(ctx context.Context, row record.Row[folderBatch]) error {
	if _, err := s.readExamples(); err != nil {
		return err
	}
	lessons, unread, readErr := s.readBatch(ctx, row.Value)
	if len(unread) == len(row.Value.Messages) {
		return readErr
	}
	changes, err := s.exampleChanges(lessons)
	if err != nil {
		return err
	}
	row.Value.Messages = unread
	return cmp.Or(s.change(ctx, append(changes, saveBatch(row))...), readErr)
}

func (s *Site) readBatch(ctx context.Context, b folderBatch) (lessons []parsedLesson, unread []folderMessage, failed error) {
	ctx, cancel := context.WithTimeout(ctx, batchReadTime)
	defer cancel()
	learned := s.examples().byEmail
	for _, m := range b.Messages {
		if e := learned[m.Email]; e != nil && e.source == Reported && e.revision > b.Overrides {
			continue
		}
		sample, err := s.sample(ctx, m.Email)
		if err != nil {
			unread, failed = append(unread, m), fmt.Errorf("read message %d: %w", m.Email, err)
			continue
		}
		lessons = append(lessons, parsedLesson{lesson{account: m.Account, email: m.Email, class: b.Class, source: Folder}, sample})
	}
	return lessons, unread, failed
}

// saveBatch writes a batch back, or deletes it if it is empty.
func saveBatch(row record.Row[folderBatch]) record.Change {
	if len(row.Value.Messages) == 0 {
		return folderBatches.Delete(record.Site, row.Key).IfRevision(row.Revision)
	}
	return folderBatches.Save(row)
}

// unqueueFolders returns the changes that remove the queued messages of an account, or of all (0).
func unqueueFolders(v *state.View, account uint64) (changes []record.Change, err error) {
	err = folderBatches.Each(v, record.Site, "", func(row record.Row[folderBatch]) bool {
		before := len(row.Value.Messages)
		row.Value.Messages = slices.DeleteFunc(row.Value.Messages, func(m folderMessage) bool { return account == 0 || m.Account == account })
		if len(row.Value.Messages) < before {
			changes = append(changes, saveBatch(row))
		}
		return true
	})
	return changes, err
}
