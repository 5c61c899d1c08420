package contacts

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"time"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/protocol/jmap/records"
	"github.com/quorumail/quorumail/store/state"
)

var cardTable = records.Table{Kind: "jmap-contact-card", Max: 10_000, MaxBytes: state.MaxMemoBytes}

// cardType lists no properties: RFC 9553 §1.7.4 wants those kept that are not known.
func cardType() *records.Type {
	return &records.Type{Table: cardTable, Condition: condition, SortKeys: sortKeys()}
}

func booksOf(card jmap.Object) jmap.Object { return object(card["addressBookIds"]) }

// cardSetter is one ContactCard/set (RFC 9610 §3.5). What follows call is of its present try.
type cardSetter struct {
	call *jmapd.Call

	*edit
	byUID map[string]string // the card that asked for each uid last; nil until one is looked for
}

// setCardsOnce does as much of a /set as fits into one command, and refuses the rest with errFull.
func setCardsOnce(ctx context.Context, c *jmapd.Call, args *jmap.SetArgs) (*jmap.SetResult, error) {
	cards, s := cardType(), &cardSetter{call: c}
	cards.Start = func(v *state.View, tx *records.Tx) (err error) {
		s.byUID = nil
		s.edit, err = newEdit(v, c.Account, tx)
		return err
	}
	cards.Expand = func(_ *jmapd.Call, _ *state.View, card jmap.Object, _ []string) error {
		if s.full {
			return errFull
		}
		return s.expand(card, nil)
	}
	cards.Check = s.check
	cards.Save = func(id string, old, card jmap.Object) error { return s.save(id, old, card, nil) }
	cards.Destroy = func(id string) error { return s.destroy(id) }
	cards.Finish = func(*jmap.SetResult) error {
		changes, err := s.sideChanges()
		if s.cards.Along(changes...); s.hasSides {
			s.cards.Pack()
		}
		return err
	}
	return cards.Set(ctx, c, args)
}

func (s *cardSetter) check(ctx context.Context, c *jmapd.Call, old, card jmap.Object) error {
	now := time.Now().UTC().Format(time.RFC3339)
	if old == nil {
		setDefaults(card, jmap.Object{"@type": "Card", "version": "1.0", "uid": newUID(), "created": now, "updated": now})
	}
	if err := jmap.JoinInvalid(checkShape(card), s.checkBooks(card), embedMedia(ctx, c, card)); err != nil {
		return err
	}
	if err := s.keepNameParts(old, card); err != nil {
		return err
	}
	if card["updated"] == old["updated"] && !reflect.DeepEqual(old, card) {
		card["updated"] = now
	}
	if card["uid"] == old["uid"] {
		return nil
	}
	return s.claimUID(ctx, card)
}

// newUID is a random UUID (RFC 9562 §5.4), as RFC 9553 §2.1.9 recommends.
func newUID() string {
	b := make([]byte, 16)
	rand.Read(b)
	b[6], b[8] = b[6]&0x0f|0x40, b[8]&0x3f|0x80
	return fmt.Sprintf("urn:uuid:%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
}

func (s *cardSetter) checkBooks(card jmap.Object) error {
	resolved := jmap.Object{}
	for id := range booksOf(card) {
		id = s.call.Resolve(id)
		book, err := bookType().Read(s.view, s.call.Account, id)
		if err != nil {
			return err
		}
		if book == nil && id != firstBookID {
			return jmap.InvalidProperty("addressBookIds", "address book %.80q not found", id)
		}
		resolved[id] = true
	}
	if card["addressBookIds"] = resolved; len(resolved) == 0 {
		return jmap.InvalidProperty("addressBookIds", "a card must be in at least one address book")
	}
	return nil
}

// claimUID holds RFC 9610 §3: no two cards have one uid. That also lets a client repeat a creation whose answer it has lost.
func (s *cardSetter) claimUID(ctx context.Context, card jmap.Object) error {
	if s.byUID == nil {
		byUID := map[string]string{}
		err := cardType().Each(ctx, s.view, s.call.Account, func(other jmap.Object) error {
			byUID[text(other["uid"])] = text(other["id"])
			return s.call.Memory().Grow(int64(100 + len(text(other["uid"]))))
		})
		if err != nil {
			return err
		}
		s.byUID = byUID
	}
	uid := text(card["uid"])
	// The card that asked for it may have been refused after all, or have taken another since.
	other, err := s.cards.Read(s.byUID[uid])
	if other["uid"] == uid {
		return &jmap.SetError{Type: "alreadyExists", Description: "another card has this uid", ExistingID: s.byUID[uid]}
	}
	s.byUID[uid] = text(card["id"])
	return err
}

// emptyBooks takes all cards out of the books that can be destroyed, and destroys the cards that are then in none.
func emptyBooks(ctx context.Context, c *jmapd.Call, ids []string) error {
	going := map[string]bool{}
	for _, id := range ids {
		going[c.Resolve(id)] = id != firstBookID
	}
	now, err := cardType().State(ctx, c)
	if err != nil {
		return err
	}
	var all []jmap.Object // the cards in those books, with only what takeOut looks at
	err = cardType().Each(ctx, c.View(), c.Account, func(card jmap.Object) error {
		books := booksOf(card)
		if !slices.ContainsFunc(slices.Collect(maps.Keys(books)), func(book string) bool { return going[book] }) {
			return nil
		}
		all = append(all, jmap.Object{"id": card["id"], "addressBookIds": books})
		return c.Memory().Grow(int64(800 + 80*len(books)))
	})
	if err != nil {
		return err
	}
	for cards := range slices.Chunk(all, jmap.MaxSet) {
		// A card that another client has moved to safety meanwhile must not go.
		args := &jmap.SetArgs{IfInState: &now}
		for _, card := range cards {
			takeOut(args, card, going)
		}
		held := c.Memory().Held()
		res, err := setCards(ctx, c, args)
		c.Memory().Settle(held)
		if err != nil {
			return jmap.Fail("serverPartialFail", "the address book may have been partly emptied; try again: %v", err)
		}
		now = res.NewState
	}
	return nil
}

func takeOut(args *jmap.SetArgs, card jmap.Object, going map[string]bool) {
	patch := jmap.Patch{}
	for book := range booksOf(card) {
		if going[book] {
			patch["addressBookIds/"+book] = json.RawMessage("null")
		}
	}
	if id := text(card["id"]); len(patch) == len(booksOf(card)) {
		args.Destroy = append(args.Destroy, id)
	} else if len(patch) > 0 {
		jmap.Put(&args.Update, id, patch)
	}
}
