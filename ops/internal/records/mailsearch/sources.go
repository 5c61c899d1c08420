package mailsearch

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
	"github.com/quorumail/quorumail/store/textindex"
)

func (s *scan) searchArchive(ctx context.Context, start position) (failed error) {
	var previous []byte
	err := s.v.ArchiveEntries(max(start.number, 1)-1, func(e *storepb.ArchiveEntry) bool {
		if at := (position{source: admin.SourceArchive, number: e.Number}); e.Number >= start.number {
			if !s.reach(at) {
				return false
			}
			failed = s.considerEntry(ctx, at, e, previous)
		}
		previous = e.Hash
		return failed == nil
	})
	return errors.Join(err, failed)
}

func (s *scan) considerEntry(ctx context.Context, at position, e *storepb.ArchiveEntry, previous []byte) error {
	c, received := e.Content, time.UnixMilli(e.UnixMs).UTC()
	if !s.filter.inPeriod(received) {
		return nil
	}
	hit := &Hit{Entry: e, Previous: previous, FoundMail: admin.FoundMail{Ref: at.String(), Source: at.source, Time: received,
		MessageID: c.GetMessageId(), Bytes: c.GetRawBytes(), EnvelopeFrom: c.GetEnvelopeFrom(), Recipients: c.GetRecipients()}}
	if len(c.GetBodySha256()) == 0 {
		if s.query.WholeChain {
			s.page.Hits = append(s.page.Hits, hit)
		}
		return nil
	}
	parties := s.partiesOf(c)
	if !s.query.Scope.Site && !slices.ContainsFunc(parties, s.query.Scope.Manages) || !s.filter.hasAccount(parties...) {
		return nil
	}
	return s.consider(ctx, hit, store.EmailID(e.Email), parties, mustRead)
}

// partiesOf lists the addresses that decide whose message an entry is. The envelope sender counts
// only if it is authenticated: anybody can claim to write from any domain.
func (s *scan) partiesOf(c *storepb.ArchiveContent) []string {
	parties := slices.Clone(c.Recipients)
	if c.SenderAccount != 0 {
		parties = append(parties, c.EnvelopeFrom, s.accounts[c.SenderAccount])
	}
	for _, id := range c.Accounts {
		parties = append(parties, s.accounts[id])
	}
	return parties
}

// selects reports whether the query covers an account.
func (s *scan) selects(account uint64) bool {
	address := s.accounts[account]
	return s.query.Scope.Manages(address) && s.filter.hasAccount(address)
}

// eachAccount calls f for the accounts that the query selects, until the page ends.
func (s *scan) eachAccount(from uint64, f func(store.AccountID) error) error {
	for _, id := range slices.Sorted(maps.Keys(s.accounts)) {
		if id >= from && s.selects(id) {
			if err := f(store.AccountID(id)); err != nil || s.ended() {
				return err
			}
		}
	}
	return nil
}

func (s *scan) searchMailboxes(ctx context.Context, start position) error {
	return s.eachAccount(start.account, func(account store.AccountID) error {
		mailboxes, err := s.v.Mailboxes(account)
		if err != nil {
			return err
		}
		slices.SortFunc(mailboxes, func(a, b *storepb.Mailbox) int { return cmp.Compare(a.Id, b.Id) })
		for _, mb := range mailboxes {
			if from, ok := start.firstUID(uint64(account), mb.Id); ok {
				if err := s.searchMailbox(ctx, account, mb, store.UID(from)); err != nil || s.ended() {
					return err
				}
			}
		}
		return nil
	})
}

func (s *scan) searchMailbox(ctx context.Context, account store.AccountID, mb *storepb.Mailbox, from store.UID) (failed error) {
	var found textindex.Found
	if s.filter.text != nil && s.texts != nil {
		// An index that fails knows no message, so all are read.
		if f, err := s.texts.Find(ctx, account, store.MailboxID(mb.Id), textindex.Query{Pattern: s.filter.text, Headers: true}); err == nil {
			found = f
		}
	}
	err := s.v.ScanEntriesFrom(account, store.MailboxID(mb.Id), from, func(uid store.UID, e *storepb.Entry) bool {
		at := position{source: admin.SourceMailbox, account: uint64(account), number: mb.Id, uid: uint32(uid)}
		if !s.reach(at) {
			return false
		}
		failed = s.considerFiled(ctx, at, mb.Name, e, lookUp(found, uid))
		return failed == nil
	})
	return errors.Join(err, failed)
}

func (s *scan) searchDeleted(ctx context.Context, start position) error {
	if !start.recalled {
		if err := s.searchDeletions(ctx, start); err != nil || s.ended() {
			return err
		}
		start = position{}
	}
	return s.searchRecalled(ctx, start)
}

// searchRecalled searches the copies that recalls have taken from mailboxes. A recalled copy that
// was deleted before is still in its deletion.
func (s *scan) searchRecalled(ctx context.Context, start position) (failed error) {
	order := func(p position) []uint64 { return []uint64{p.recall, p.account, p.number, uint64(p.uid)} }
	err := s.v.AllRecalledCopies(func(c *storepb.RecalledCopy) bool {
		at := position{source: admin.SourceDeleted, account: c.Ref.Account, number: c.Ref.Container, uid: c.Ref.Number, recalled: true, recall: c.Recall}
		if c.Entry == nil || slices.Compare(order(at), order(start)) < 0 || !s.selects(at.account) {
			return true
		}
		if !s.reach(at) {
			return false
		}
		failed = s.considerFiled(ctx, at, c.Folder, c.Entry, mustRead)
		return failed == nil
	})
	return errors.Join(err, failed)
}

func (s *scan) searchDeletions(ctx context.Context, start position) error {
	return s.eachAccount(start.account, func(account store.AccountID) (failed error) {
		err := s.v.Deletions(account, func(d *storepb.Deletion) {
			if from, ok := start.firstUID(uint64(account), d.Number); ok && failed == nil && !s.ended() {
				failed = s.searchDeletion(ctx, account, d, from)
			}
		})
		return errors.Join(err, failed)
	})
}

func (s *scan) searchDeletion(ctx context.Context, account store.AccountID, d *storepb.Deletion, from uint32) error {
	slices.SortFunc(d.Messages, func(a, b *storepb.DeletedMessage) int { return cmp.Compare(a.Uid, b.Uid) })
	for _, m := range d.Messages {
		if m.Uid < from {
			continue
		}
		at := position{source: admin.SourceDeleted, account: uint64(account), number: d.Number, uid: m.Uid}
		if !s.reach(at) {
			return nil
		}
		if err := s.considerFiled(ctx, at, d.Name, m.Entry, mustRead); err != nil {
			return err
		}
	}
	return nil
}

// considerFiled examines a message that is or was in a folder.
func (s *scan) considerFiled(ctx context.Context, at position, folder string, e *storepb.Entry, text indexed) error {
	received := time.Unix(e.GetInternalDateUnix(), 0).UTC()
	if text == lacksText || !s.filter.inPeriod(received) {
		return nil
	}
	owner := s.accounts[at.account]
	hit := &Hit{FoundMail: admin.FoundMail{Ref: at.String(), Source: at.source, Time: received, Account: owner, Folder: folder, Bytes: e.GetRawBytes()}}
	return s.consider(ctx, hit, store.EmailID(e.GetEmail()), []string{owner}, text)
}

// hasAccount reports whether one of the addresses is the account that the filter asks for.
func (f *filter) hasAccount(addresses ...string) bool {
	return f.account == "" || slices.ContainsFunc(addresses, func(a string) bool { return strings.EqualFold(a, f.account) })
}

// indexed is what the text index knows about a message.
type indexed int

const (
	mustRead indexed = iota
	hasText
	lacksText
)

func lookUp(found textindex.Found, uid store.UID) indexed {
	if _, has := slices.BinarySearch(found.Has, uid); has {
		return hasText
	}
	if _, may := slices.BinarySearch(found.May, uid); may || uid >= found.Below {
		return mustRead
	}
	return lacksText
}
