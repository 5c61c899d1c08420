package contacts

import (
	"bytes"
	"encoding/json"

	"github.com/quorumail/quorumail/protocol/jmap/records"
	"github.com/quorumail/quorumail/protocol/vcard"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/calstore"
	"github.com/quorumail/quorumail/store/state"
)

// UIDs returns the UIDs of an account's cards, as vcard.UIDKey spells them. A preview uses them to
// tell what Undelete and CopyFrom would leave out.
func UIDs(v *state.View, a store.AccountID) (map[string]bool, error) {
	uids := map[string]bool{}
	return uids, cardTable.EachEncoded(v, a, func(r *records.Encoded) error {
		card, err := headOf(r)
		uids[vcard.UIDKey(card.UID)] = true
		return err
	})
}

// TrashedUID returns the UID of a deleted contact as UIDs spells it, or "" if the item is damaged.
func TrashedUID(item calstore.TrashItem) string {
	var saved savedCard
	if header, _, _ := bytes.Cut(item.Data, []byte("\n")); json.Unmarshal(header, &saved) != nil {
		return ""
	}
	return vcard.UIDKey(text(saved.Record["uid"]))
}
