package state

import (
	"encoding/binary"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/kv"
	"github.com/quorumail/quorumail/store/storepb"
)

// Placement says which members must hold a body. It is a function of the replicated state, and is
// valid as long as the View that it came from.
//
// A store node holds every body that is not tiered. A witness holds a body until it is settled: until every voting
// store node has reported that the body is on its disk.
type Placement struct {
	r      kv.Reader
	record *storepb.ClusterRecord
	// Index is the log index of the state.
	Index uint64

	servers map[string]*storepb.Server // all that are not removed
	voters  []string
	stores  []string // the store nodes among the voters and the target voters
}

// Placement reads the placement of bodies.
func (v *View) Placement() (*Placement, error) {
	pos, err := v.Position()
	if err != nil {
		return nil, err
	}
	return readPlacement(v, pos)
}

func readPlacement(r kv.Reader, pos *storepb.LogPosition) (*Placement, error) {
	p := &Placement{r: r, Index: pos.Index, record: &storepb.ClusterRecord{}, servers: map[string]*storepb.Server{}}
	if _, err := load(r, key(tabCluster), p.record); err != nil {
		return nil, err
	}
	err := each(r, key(tabServer), func(id, raw []byte) (bool, error) {
		s := &storepb.Server{}
		err := proto.Unmarshal(raw, s)
		if !s.Removed {
			p.servers[string(id)] = s
		}
		return true, err
	})
	for _, s := range pos.Servers {
		if s.Voter {
			p.voters = append(p.voters, s.Id)
		}
	}
	for _, id := range slices.Concat(p.voters, p.record.TargetVoters) {
		if p.Role(store.ServerID(id)) == store.RoleStore && !slices.Contains(p.stores, id) {
			p.stores = append(p.stores, id)
		}
	}
	return p, err
}

// Server returns a server's record, or nil if it is unknown or removed.
func (p *Placement) Server(id store.ServerID) *storepb.Server { return p.servers[string(id)] }

// Role returns a server's role. An unknown or removed server counts as a store node.
func (p *Placement) Role(id store.ServerID) store.Role { return store.Role(p.Server(id).GetRole()) }

// TargetVoters returns the voters after the membership change in progress, if there is one.
func (p *Placement) TargetVoters() (ids []store.ServerID) {
	for _, id := range p.record.TargetVoters {
		ids = append(ids, store.ServerID(id))
	}
	return ids
}

// Witnesses returns the witnesses, including those that are still joining, sorted by id.
func (p *Placement) Witnesses() (ids []store.ServerID) {
	for id, s := range p.servers {
		if store.Role(s.Role) == store.RoleWitness {
			ids = append(ids, store.ServerID(id))
		}
	}
	slices.Sort(ids)
	return ids
}

// FullCopies returns the voting store nodes that hold all mail, apart from the bodies that are
// noted as missing on them.
func (p *Placement) FullCopies() (ids []store.ServerID) {
	for _, id := range p.stores {
		if s := p.servers[id]; s != nil && !Rebuilding(s) && slices.Contains(p.voters, id) {
			ids = append(ids, store.ServerID(id))
		}
	}
	return ids
}

// NextEmail returns the id below which all existing emails are.
func (p *Placement) NextEmail() uint64 { return p.record.NextEmail + 1 }

// SettledBelow returns the id below which all emails are settled.
func (p *Placement) SettledBelow() uint64 { return p.record.SettledBelow }

// Settleable returns the value that the next report gives SettledBelow. It never falls.
func (p *Placement) Settleable() uint64 {
	// With a single store node, a voting witness holds the second copy of new mail. A witness that
	// is still joining is not responsible for older mail, which would not fit on its disk.
	witnessVotes := slices.ContainsFunc(slices.Concat(p.voters, p.record.TargetVoters), func(id string) bool {
		return p.Role(store.ServerID(id)) == store.RoleWitness
	})
	if len(p.stores) == 0 || witnessVotes && len(p.FullCopies()) < 2 {
		return p.record.SettledBelow
	}
	var synced []uint64
	for _, id := range p.stores {
		synced = append(synced, p.servers[id].GetSyncedBelow())
	}
	slices.Sort(synced)
	if !witnessVotes {
		synced = synced[max(len(synced)-2, 0):] // two copies suffice, so that a dead node does not block the join
	}
	return max(synced[0], p.record.SettledBelow)
}

// StoresLacking returns how many of the voting store nodes are noted as lacking a body, and how
// many such nodes there are. Nodes that are about to vote are included.
func (p *Placement) StoresLacking(id store.BodyID) (lacking, of int, err error) {
	for _, server := range p.stores {
		missing, err := has(p.r, missingKey(server, id[:]))
		if err != nil {
			return 0, 0, err
		}
		if missing {
			lacking++
		}
	}
	return lacking, len(p.stores), nil
}

// WitnessMayDrop reports whether the state records that every store node, and at least two, hold
// a body durably (W1).
func (p *Placement) WitnessMayDrop(id store.BodyID, email store.EmailID) (bool, error) {
	if full := len(p.FullCopies()); uint64(email) >= p.record.SettledBelow || full < 2 {
		return false, nil
	}
	lacking, _, err := p.StoresLacking(id)
	return lacking == 0, err
}

// EachWitnessBody calls f, in the order of email ids and from an id on, for the bodies that a
// witness must hold: those that are not settled, and not known to be fsynced on a quorum of store
// nodes. A settled body that a store node has lost is not among them. The store nodes repair each
// other, and after a large loss the copies would fill the witness's disk.
func (p *Placement) EachWitnessBody(witness store.ServerID, from uint64, f func(store.BodyID, store.EmailID) error) error {
	voters := len(p.voters)
	if !slices.Contains(p.voters, string(witness)) {
		voters++
	}
	table := key(tabEmail)
	it, err := p.r.Iter(key(tabEmail, max(from, p.record.SettledBelow)), after(table))
	if err != nil {
		return err
	}
	defer it.Close()
	for ok := it.First(); ok; ok = it.Next() {
		e := &storepb.Email{}
		if err := unmarshal(it.Value(), e); err != nil {
			return err
		}
		id, err := store.BodyIDFromBytes(e.BodyId)
		if err != nil {
			return err
		}
		if place, _, err := readPlace(p.r, id[:]); err != nil {
			return err
		} else if place.Tiered() {
			continue
		}
		lacking, of, err := p.StoresLacking(id)
		if err == nil && (e.Inline || of-lacking <= voters/2) {
			err = f(id, store.EmailID(binary.BigEndian.Uint64(it.Key()[len(table):])))
		}
		if err != nil {
			return err
		}
	}
	return it.Err()
}

// OnNoStoreNode lists up to limit bodies that every voting store node is noted as lacking.
func (p *Placement) OnNoStoreNode(limit int) (ids []store.BodyID, err error) {
	if len(p.stores) == 0 {
		return nil, nil
	}
	err = each(p.r, missingKey(p.stores[0], nil), func(rest, _ []byte) (bool, error) {
		id, err := store.BodyIDFromBytes(rest)
		if err != nil {
			return false, err
		}
		lacking, of, err := p.StoresLacking(id)
		if lacking == of {
			ids = append(ids, id)
		}
		return len(ids) < limit, err
	})
	return ids, err
}

// CountEmails counts the live emails that are settled and those that are not, each up to limit.
func (p *Placement) CountEmails(limit int64) (settled, unsettled int64, err error) {
	border := key(tabRefs, p.record.SettledBelow)
	if settled, err = countLive(p.r, key(tabRefs), border, limit); err != nil {
		return 0, 0, err
	}
	unsettled, err = countLive(p.r, border, after(key(tabRefs)), limit)
	return settled, unsettled, err
}

func countLive(r kv.Reader, from, end []byte, limit int64) (n int64, err error) {
	it, err := r.Iter(from, end)
	if err != nil {
		return 0, err
	}
	defer it.Close()
	for ok := it.First(); ok && n < limit; ok = it.Next() {
		refs := &storepb.EmailRefs{}
		if err := unmarshal(it.Value(), refs); err != nil {
			return 0, err
		}
		if refs.Refs > 0 {
			n++
		}
	}
	return n, it.Err()
}
