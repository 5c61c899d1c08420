package contacts

import (
	"context"
	"encoding/json"
	"errors"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/protocol/jmap/records"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// Module has the types AddressBook and ContactCard.
func Module() jmapd.Module {
	books, cards := bookType(), cardType()
	cards.Expand = func(c *jmapd.Call, v *state.View, card jmap.Object, properties []string) error {
		return (&sides{view: v, account: c.Account}).expand(card, properties)
	}
	return jmapd.Module{
		Capability: jmap.Contacts,
		Methods: map[string]jmapd.Method{
			"AddressBook/get":          jmapd.Handle(books.Get),
			"AddressBook/changes":      jmapd.Handle(books.Changes),
			"AddressBook/set":          jmapd.Handle(setBooks),
			"ContactCard/get":          jmapd.Handle(cards.GetEncoded),
			"ContactCard/changes":      jmapd.Handle(cards.Changes),
			"ContactCard/query":        jmapd.Handle(cards.Query),
			"ContactCard/queryChanges": jmapd.Handle(cards.QueryChanges),
			"ContactCard/set":          jmapd.Handle(setCards),
			"ContactCard/copy":         jmapd.Handle(copyCards),
		},
		ForAccount: func(context.Context, *jmapd.Call) (jmap.Object, error) {
			return jmap.Object{"maxAddressBooksPerCard": nil, "mayCreateAddressBook": true}, nil
		},
		States: func(ctx context.Context, c *jmapd.Call) (map[string]string, error) {
			ofBooks, booksErr := books.State(ctx, c)
			ofCards, cardsErr := cards.State(ctx, c)
			return map[string]string{"AddressBook": ofBooks, "ContactCard": ofCards}, errors.Join(booksErr, cardsErr)
		},
	}
}

// excludeOthers goes with every change of books or cards, and has it refused if another came since the view. Without it one node could put a card
// into a book while another destroys that book as empty.
func excludeOthers(v *state.View, tx *records.Tx, account store.AccountID) error {
	change, err := takeTurn(v, account)
	tx.Along(change)
	return err
}

func takeTurn(v *state.View, account store.AccountID) (*storepb.MemoChange, error) {
	change := &storepb.MemoChange{Account: uint64(account), Kind: indexKind, Key: []byte("turn"), Value: []byte{1}}
	memo, err := v.Memo(account, change.Kind, change.Key)
	change.IfRevision = new(memo.GetRevision())
	return change, err
}

type copyArgs struct {
	AccountID, FromAccountID                       string
	IfInState, IfFromInState, DestroyFromIfInState *string
	Create                                         map[string]json.RawMessage
	OnSuccessDestroyOriginal                       bool
}

// copyCards is RFC 8620 §5.4, which copies between two accounts. A user has cards in one only, so all that is left is to say which error applies.
func copyCards(ctx context.Context, c *jmapd.Call, args *copyArgs) (any, error) {
	if args.FromAccountID == "" || args.FromAccountID == args.AccountID {
		return nil, jmap.InvalidArguments("fromAccountId must differ from accountId")
	}
	_, err := c.FindAccount(ctx, args.FromAccountID)
	if _, unknown := errors.AsType[*jmap.MethodError](err); unknown {
		return nil, jmap.Fail("fromAccountNotFound", "account %q not found", args.FromAccountID)
	} else if err != nil {
		return nil, err
	}
	return nil, jmap.Fail("fromAccountNotSupportedByMethod", "address books cannot be shared")
}
