package learn

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"io"
	"net/netip"
	"strings"

	"github.com/quorumail/quorumail/internal/ratelimit"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/queue/filter/bayes"
	"github.com/quorumail/quorumail/queue/filter/score"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// Sent mail and trap mail may be in no folder. The node that receives such a message captures its
// beginning in a record, and the leader's next batch learns it and deletes the record.

const (
	// MaxCaptureBytes is how much of a sent or trapped message is learned.
	MaxCaptureBytes = 64 << 10

	// sentPerDay bounds the sent messages of an account that each node captures.
	sentPerDay = 10
	// maxCaptures bounds the waiting records of each source. Nodes that save at the same moment
	// can exceed it, so it is also the number that one batch takes.
	maxCaptures = 25
	// capturesPerCommand keeps a command well below state.MaxCommandBytes.
	capturesPerCommand = 8
	// maxSearchedAccounts bounds the accounts whose correspondents a trapped message is checked against.
	maxSearchedAccounts = 5000

	// unstoredEmail marks the id of an example that has no stored message.
	unstoredEmail = 1 << 63
)

// captures is keyed by source (1 byte), account and email id (8 bytes each). The value is a line
// with the client's address, which is empty for sent mail, and then the message.
var captures = record.DeclareStrings("spam-capture", record.OfSite, record.Transient).Expiring(day)

type capture struct {
	lesson
	client  string
	message []byte
}

// newCapture derives the id from the content, so that a repeated message is learned once.
func newCapture(source Source, account store.AccountID, client string, message []byte) capture {
	message = message[:min(len(message), MaxCaptureBytes)]
	sum := sha256.Sum256(message)
	return capture{lesson{account: uint64(account), email: binary.BigEndian.Uint64(sum[:]) | unstoredEmail, source: source}, client, message}
}

func captureKey(l lesson) string {
	return string(binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64([]byte{byte(l.source)}, l.account), l.email))
}

func captureLesson(key string) lesson {
	l := lesson{source: Source(key[0]), account: binary.BigEndian.Uint64([]byte(key[1:])), email: binary.BigEndian.Uint64([]byte(key[9:])), class: bayes.Ham}
	if l.source == Trap {
		l.class = bayes.Spam
	}
	return l
}

// CaptureSent offers a message that a user has submitted and that filtering has accepted. Only a
// few messages of each account are opened.
func (a *Auto) CaptureSent(account store.AccountID, open func() (io.ReadCloser, error)) {
	if !a.cfg.LearnsHam() || !a.sentPerAccount.Allow(account, a.cfg.Now()) {
		return
	}
	r, err := open()
	if err != nil {
		return // the submission reports it
	}
	defer r.Close()
	if message, err := io.ReadAll(io.LimitReader(r, MaxCaptureBytes)); err == nil {
		a.capture(newCapture(Sent, account, "", message))
	}
}

// CaptureTrapped offers a message that a spam trap has received. It keeps message.
func (a *Auto) CaptureTrapped(client netip.Addr, sender smtp.Address, message []byte) {
	if sender.IsNull() { // a bounce of spam that forged the trap's address
		return
	}
	if now := a.cfg.Now(); a.trapPerNetwork.Allow(ratelimit.Network(client), now) && a.trapPerNode.AllowN(now, 1) {
		a.capture(newCapture(Trap, record.Site, client.String(), message))
	}
}

// capture never waits. A message that is lost in a crash or a flood is simply not learned.
func (a *Auto) capture(c capture) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if len(a.unsaved) < 2*maxCaptures {
		a.unsaved = append(a.unsaved, c)
	}
}

// SaveCaptures passes some of the captured messages on to the leader. Every node calls it
// periodically.
func (a *Auto) SaveCaptures(ctx context.Context) error {
	a.mu.Lock()
	n := min(len(a.unsaved), capturesPerCommand)
	list := a.unsaved[:n]
	a.unsaved = append([]capture(nil), a.unsaved[n:]...)
	a.mu.Unlock()
	if len(list) == 0 {
		return nil
	}
	changes, err := a.captureChanges(list)
	if err == nil {
		err = a.site.change(ctx, changes...)
	}
	if err != nil {
		return fmt.Errorf("save mail for automatic training: %w", err)
	}
	return nil
}

func (a *Auto) captureChanges(list []capture) (changes []record.Change, err error) {
	v := a.site.store.View()
	defer v.Close()
	saved, waiting := map[string]bool{}, map[Source]int{}
	err = captures.Each(v, record.Site, "", func(row record.Row[string]) bool {
		saved[row.Key] = true
		waiting[captureLesson(row.Key).source]++
		return true
	})
	for _, c := range list {
		if key := captureKey(c.lesson); !saved[key] && waiting[c.source] < maxCaptures {
			saved[key] = true
			waiting[c.source]++
			changes = append(changes, captures.Put(record.Site, key, c.client+"\n"+string(c.message)))
		}
	}
	return changes, err
}

// addCaptures adds the captured messages that qualify to the batch, and deletes their records.
func (b *autoBatch) addCaptures() error {
	for _, source := range []Source{Trap, Sent} {
		rows, err := captures.List(b.view, record.Site, string([]byte{byte(source)}))
		if err != nil {
			return err
		}
		for _, row := range rows[:min(len(rows), maxCaptures)] {
			b.changes = append(b.changes, captures.Delete(record.Site, row.Key))
			client, message, _ := strings.Cut(row.Value, "\n")
			if err := b.addCapture(parsedLesson{captureLesson(row.Key), parseCapture(message)}, client); err != nil {
				return err
			}
		}
	}
	return nil
}

// parseCapture returns nil after a panic. The record is replicated, so it would crash every leader.
func parseCapture(message string) *score.Sample {
	defer func() { _ = recover() }()
	return score.Parse([]byte(message))
}

func (b *autoBatch) addCapture(l parsedLesson, client string) error {
	if l.sample == nil || l.sample.IsAutomatic() || b.has(l.email) {
		return nil
	}
	qualifies := b.checkSent
	if l.source == Trap {
		qualifies = b.checkTrapped
	}
	ok, err := qualifies(l)
	if ok {
		b.captured = append(b.captured, l)
		if address, err := netip.ParseAddr(client); err == nil {
			b.changes = append(b.changes, b.site.trapReport(l, address))
		}
	}
	return err
}

// checkSent reports whether a sent message is ham, and adds the message that it answers to the
// batch. A forward or a reply to discarded mail may quote spam.
func (b *autoBatch) checkSent(l parsedLesson) (bool, error) {
	account := store.AccountID(l.account)
	if ok, err := b.isTrusted(account); !ok || !b.cfg.LearnsHam() || l.sample.IsForward() {
		return false, err
	}
	id := l.sample.InReplyTo()
	if id == "" {
		return true, nil
	}
	answered, err := b.findMessage(account, id)
	if answered == nil {
		return err == nil, err
	}
	return !answered.discarded, b.take(account, []storedMessage{*answered}, Answered, storedPerDay)
}

// checkTrapped reports whether a trapped message is spam. Mail from a local domain, or from an
// address that a user has written to, may have been sent to the trap by mistake.
func (b *autoBatch) checkTrapped(l parsedLesson) (bool, error) {
	if l.sample.IsFrom(b.site.People()) {
		return false, nil
	}
	sender, known, searched := newCorrespondent(0, l.sample.From()), false, 0
	err := b.view.Accounts(0, func(a *storepb.Account) bool {
		sender.account = store.AccountID(a.Id)
		known, searched = sender.knownUntil(b.view) != 0, searched+1
		return !known && searched < maxSearchedAccounts
	})
	return !known && err == nil, err
}

// dropCaptures returns the changes that delete the captures of an account, or all captures (0).
func dropCaptures(v *state.View, account uint64) (changes []record.Change, err error) {
	err = captures.Each(v, record.Site, "", func(row record.Row[string]) bool {
		if account == 0 || captureLesson(row.Key).account == account {
			changes = append(changes, captures.Delete(record.Site, row.Key))
		}
		return true
	})
	return changes, err
}
