package contacts

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"slices"
	"strconv"
	"time"

	"github.com/google/uuid"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/vcard"
	"github.com/quorumail/quorumail/store"
)

// Outcome counts what an import or a restore did with its cards.
type Outcome struct {
	Created, Updated, Unchanged int
	Failed                      []Failure
}

// Failure is a card that was refused.
type Failure struct {
	Title string // the contact's name, or else its number in the file
	Err   error
}

type effect int

const (
	notReached effect = iota
	created
	updated
	unchanged
)

// step is what was done with one card.
type step struct {
	effect effect
	title  string
}

// transfer calls f for the numbers below n, and goes on after a card that is refused. After an error
// the outcome is empty, although some cards may have been stored. Repeating a transfer is harmless.
func (b *Books) transfer(ctx context.Context, a store.AccountID, n int, f func(c *change, i int) (step, error)) (o Outcome, err error) {
	if err := b.ensureIndex(ctx, a); err != nil {
		return o, err
	}
	steps, refusals := make([]step, n), make([]error, n)
	err = b.updateEach(ctx, a, n, func(c *change, i int) (err error) {
		steps[i], err = f(c, i)
		refusals[i], err = nil, fromSetError(err)
		if slices.ContainsFunc([]error{ErrInvalidCard, store.ErrTooLarge, store.ErrOverQuota}, func(class error) bool { return errors.Is(err, class) }) {
			refusals[i], err = err, nil
		}
		return err
	})
	if err != nil {
		return o, err
	}
	for i, s := range steps {
		switch {
		case refusals[i] != nil:
			o.Failed = append(o.Failed, Failure{cmp.Or(s.title, "#"+strconv.Itoa(i+1)), refusals[i]})
		case s.effect == created:
			o.Created++
		case s.effect == updated:
			o.Updated++
		case s.effect == unchanged:
			o.Unchanged++
		}
	}
	return o, nil
}

// Import stores the cards of a vCard or CSV file in a book. A card replaces the one that has its UID,
// unless that is newer, so importing a file twice adds nothing.
func (b *Books) Import(ctx context.Context, a store.AccountID, book string, file []byte) (Outcome, error) {
	cards, err := vcard.Split(file)
	if problem, ok := errors.AsType[*vcard.Problem](err); ok && problem.Code == "tooLarge" {
		return Outcome{}, i18n.Errorf(store.ErrTooLarge, "contacts.file-too-large", "the file is too large; split it into files of at most %d contacts", vcard.MaxCards)
	} else if err != nil {
		return Outcome{}, i18n.Errorf(store.ErrInvalid, "contacts.invalid-file", "the file is neither a vCard file nor a CSV file of contacts")
	}
	return b.ImportCards(ctx, a, book, cards)
}

// ImportCards is Import for vCards that are already split.
func (b *Books) ImportCards(ctx context.Context, a store.AccountID, book string, cards [][]byte) (Outcome, error) {
	var last *change
	var target jmap.Object
	return b.transfer(ctx, a, len(cards), func(c *change, i int) (s step, err error) {
		if c != last {
			if target, err = findBook(c.view, a, book); err != nil {
				return s, err
			}
			last = c
		}
		return c.importCard(text(target["id"]), cards[i])
	})
}

func (c *change) importCard(book string, data []byte) (s step, err error) {
	u, err := newUpload(data, uuid.NewHash(sha256.New(), uuid.Nil, bytes.TrimSpace(data), 8).String())
	if err != nil {
		return s, err
	}
	s = step{created, titleOf(u.card)}
	old, err := c.withUID(u.uid)
	if err != nil {
		return s, err
	}
	if booksOf(old)[book] != nil {
		stored, _, err := c.vCard(old, "")
		if s.effect = updated; err != nil || isOlder(u.card, old) || bytes.Equal(bytes.TrimSpace(stored), bytes.TrimSpace(u.vCard)) {
			return step{effect: unchanged}, err
		}
	}
	return s, c.store(u, old, book, "")
}

// isOlder reports whether a card has a REV that lies before the last change of another.
func isOlder(card, other jmap.Object) bool {
	revised, err := time.Parse(time.RFC3339, text(card["updated"]))
	changed, otherErr := time.Parse(time.RFC3339, text(other["updated"]))
	return err == nil && otherErr == nil && revised.Before(changed)
}

// Export writes all cards of a book as one vCard file. The version is as for Card.
func (h *Home) Export(w io.Writer, b *Book, version string) error {
	list, err := h.Cards(b)
	if err != nil {
		return err
	}
	for _, info := range list {
		card, err := h.Card(b, info.Name, version)
		if err != nil {
			return err
		}
		if !bytes.HasSuffix(card.Data, []byte("\n")) {
			card.Data = append(slices.Clip(card.Data), "\r\n"...)
		}
		if _, err := w.Write(card.Data); err != nil {
			return err
		}
	}
	return nil
}
