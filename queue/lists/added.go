package lists

import (
	"context"
	"encoding/hex"
	"slices"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/queue"
	"github.com/quorumail/quorumail/queue/outbound"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// addition says which owner has added an external member. Posts to that member count against the
// owner's sending limits. Members without one are an administrator's.
type addition struct {
	By store.AccountID `json:"by"`
	At time.Time       `json:"at"`
}

// additions are not merged, because it is an administrator who adds the old site's members again.
var additions = record.Declare[addition]("mailing-list-added", record.OfGroup, record.Ledger|record.PerCluster)

const (
	// keepAdditions protects the record of a member whom a concurrent request is about to add.
	keepAdditions = time.Hour
	// maxAdditions bounds the records of a list, including those of former members.
	maxAdditions = 3 * state.MaxListMembers
)

func additionKey(list, address string) string {
	if a, err := smtp.ParseAddress(address); err == nil {
		address = a.Canonical()
	}
	id := idOf(keyOf(0, address))
	return list + "\x00" + hex.EncodeToString(id[:])
}

// NoteAdded records who adds members to a list: an owner, or 0 for an administrator, who also takes
// over existing members. An owner's call must precede the change of the group, so that no post finds
// a member without the record.
func NoteAdded(ctx context.Context, s record.Store, list string, by store.AccountID, now time.Time, addresses []string) error {
	for part := range slices.Chunk(addresses, state.MaxMemoChanges-maxForgotten) {
		_, err := record.Transact(ctx, s, func(v *state.View) ([]record.Change, error) {
			return planAdditions(v, list, addition{by, now.UTC()}, part)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func planAdditions(v *state.View, list string, a addition, addresses []string) (changes []record.Change, _ error) {
	group, err := v.Alias(list)
	if err != nil {
		return nil, err
	}
	members, adding := map[string]bool{}, map[string]bool{}
	for _, t := range group.Targets {
		members[additionKey(list, t)] = true
	}
	for _, address := range addresses {
		if _, err := v.Domain(smtp.DomainOf(address)); err != nil {
			adding[additionKey(list, address)] = true
		}
	}
	stored := map[string]bool{}
	err = additions.Each(v, record.Site, list+"\x00", func(row record.Row[addition]) bool {
		if !members[row.Key] && !adding[row.Key] && a.At.Sub(row.Value.At) > keepAdditions && len(changes) < maxForgotten {
			changes = append(changes, additions.Delete(record.Site, row.Key).IfRevision(row.Revision))
		} else {
			stored[row.Key] = true
		}
		return true
	})
	if a.By != 0 && len(stored)+len(adding) > maxAdditions {
		return nil, i18n.Errorf(store.ErrTooLarge, "mailing-list.too-many-additions", "too many members were added to this list recently: try again in an hour")
	}
	for key := range adding {
		if a.By == 0 && stored[key] {
			changes = append(changes, additions.Delete(record.Site, key))
		} else if a.By != 0 && (stored[key] || !members[key]) {
			changes = append(changes, additions.Put(record.Site, key, a))
		}
	}
	return changes, err
}

// additionsOf returns a list's additions by their keys.
func additionsOf(v *state.View, list string) (map[string]addition, error) {
	all := map[string]addition{}
	return all, additions.Each(v, record.Site, list+"\x00", func(row record.Row[addition]) bool {
		all[row.Key] = row.Value
		return true
	})
}

// limit counts the copies for members whom owners have added, and holds those over a limit.
func (s *Service) limit(ctx context.Context, m *queue.Message, list string, added map[string]addition, entries []*storepb.QueueEntry) error {
	if s.cfg.Limit == nil || len(added) == 0 {
		return nil
	}
	v := s.cfg.Store.View()
	arrivedUnixMs := m.Arrival(v).UnixMs
	v.Close()
	byOwner := map[store.AccountID]outbound.MemberCopies{}
	for _, e := range entries {
		a, found := added[additionKey(list, e.Address)]
		if !found || e.Account != 0 || e.Held || queue.IsBlocked(e) {
			continue
		}
		c := byOwner[a.By]
		c.List, c.AddedBy, c.Author, c.Entries = list, a.By, store.AccountID(m.Account), append(c.Entries, e)
		c.Since = time.UnixMilli(max(c.Since.UnixMilli(), arrivedUnixMs, a.At.UnixMilli()))
		byOwner[a.By] = c
	}
	for _, c := range byOwner {
		if err := s.cfg.Limit(ctx, c); err != nil {
			return err
		}
	}
	return nil
}
