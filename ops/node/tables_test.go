package node

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/ops/directory"
	"github.com/quorumail/quorumail/ops/internal/records/orphans"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/scope"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/state/statetest"
	"github.com/quorumail/quorumail/store/storepb"
)

// filledState has a record of every declared table for every owner that the table can have.
type filledState struct {
	*statetest.Alone
	t       *testing.T
	dir     *directory.Directory
	account store.AccountID
	address string // of the account; "" while it is removed
	want    map[sampleID]sampleRecord
}

type sampleID struct {
	account   store.AccountID
	kind, key string
}

type sampleRecord struct {
	record.Declaration
	owner scope.Scope
}

const sampleGroup, sampleDomain = "team@a.test", "b.test"

func (s *filledState) ok(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func fillState(t *testing.T) *filledState {
	s := &filledState{Alone: statetest.New(t), t: t, address: "an@a.test", want: map[sampleID]sampleRecord{}}
	var err error
	s.dir, err = directory.New(directory.Config{Store: s, Tables: tables()})
	s.ok(err)
	s.account = store.AccountID(s.AddAccount(s.address))
	bystander := store.AccountID(s.AddAccount("binh@a.test"))
	s.addGroup(sampleGroup)
	s.addGroup("team2@a.test")
	s.ok(s.dir.CreateDomain(t.Context(), sampleDomain, directory.DomainChange{}))
	var changes []record.Change
	for _, table := range tables() {
		d, before := table.Declaration(), len(changes)
		for _, owner := range []scope.Scope{scope.Site, scope.Account(s.account), scope.Account(bystander),
			scope.Group(sampleGroup), scope.Group("team2@a.test"), scope.Domain(sampleDomain), scope.Domain("a.test")} {
			if id, found := placeOfSample(d, owner); found {
				s.want[id] = sampleRecord{d, owner}
				changes = append(changes, record.Strings(d.Kind, 0).Put(id.account, id.key, "null"))
			}
		}
		if len(changes) == before {
			t.Fatalf("no key of %s names an owner: add its layout to placeOfSample", d.Kind)
		}
	}
	_, err = record.Commit(t.Context(), s, changes...)
	s.ok(err)
	return s
}

// placeOfSample tries the layouts of keys until the table's Owner recognises one.
func placeOfSample(d record.Declaration, owner scope.Scope) (sampleID, bool) {
	_, name, _ := strings.Cut(string(owner), ":")
	for _, id := range []sampleID{{key: string(owner)}, {key: name}, {key: "x " + string(owner)},
		{key: fmt.Sprintf("%016x", uint64(owner.AccountID()))}, {account: owner.AccountID(), key: "c"}} {
		if id.kind = d.Kind; d.Owner(id.account, id.key) == owner {
			return id, id.account != record.Site || !d.Is(record.Charged)
		}
	}
	return sampleID{}, false
}

func (s *filledState) addGroup(address string) {
	s.ok(s.dir.CreateAlias(s.t.Context(), address, directory.AliasSpec{Group: true, Targets: []string{"binh@a.test"}}))
}

// expectEnd notes that the records of an owner must be gone, unless they have the property.
func (s *filledState) expectEnd(owner scope.Scope, unless record.Lifecycle) {
	maps.DeleteFunc(s.want, func(_ sampleID, r sampleRecord) bool { return r.owner == owner && r.Lifecycle&unless == 0 })
}

func (s *filledState) sweep() { s.ok(orphans.Service{Store: s, Tables: tables()}.Sweep(s.t.Context())) }

func (s *filledState) removeAccount() {
	if s.address != "" {
		s.Do(&storepb.Command{Op: &storepb.Command_RemoveAccount{RemoveAccount: &storepb.RemoveAccount{Account: uint64(s.account)}}})
		s.AddAccount(s.address) // a successor, who must get nothing
		s.address = ""
	}
	s.sweep()
	s.expectEnd(scope.Account(s.account), record.Undeleted)
}

func (s *filledState) undelete() {
	s.removeAccount()
	address := fmt.Sprintf("back%d@a.test", s.Position().Index)
	_, err := s.Propose(s.t.Context(), func(c *storepb.Command) {
		c.Op = &storepb.Command_UndeleteAccount{UndeleteAccount: &storepb.UndeleteAccount{Account: uint64(s.account), Address: address}}
	})
	if s.ok(store.IgnoreNotFound(err)); err == nil {
		s.address = address
	}
}

func (s *filledState) purge() {
	s.removeAccount()
	op, v := &storepb.PurgeDeleted{Account: uint64(s.account)}, s.View()
	defer v.Close()
	s.ok(v.Deletions(s.account, func(d *storepb.Deletion) { op.Parts = append(op.Parts, &storepb.DeletionPart{Deletion: d.Number}) }))
	if op.Parts != nil {
		s.Do(&storepb.Command{Op: &storepb.Command_PurgeDeleted{PurgeDeleted: op}})
	}
	s.sweep()
	s.expectEnd(scope.Account(s.account), 0)
}

func (s *filledState) rename() {
	if s.address != "" {
		s.address = "new." + s.address
		s.Do(&storepb.Command{Op: &storepb.Command_PutAccount{PutAccount: &storepb.PutAccount{Rename: true,
			Account: &storepb.Account{Id: uint64(s.account), Address: s.address}}}})
	}
	s.sweep()
}

// replaceOwners removes the group and the domain in one way, and adds new ones with their names.
func (s *filledState) replaceOwners(remove func()) {
	s.expectEnd(scope.Group(sampleGroup), 0)
	s.expectEnd(scope.Domain(sampleDomain), 0)
	remove()
	s.addGroup(sampleGroup)
	s.ok(s.dir.CreateDomain(s.t.Context(), sampleDomain, directory.DomainChange{}))
}

func (s *filledState) removeOwners() {
	s.ok(s.dir.RemoveAlias(s.t.Context(), sampleGroup, true))
	s.ok(s.dir.RemoveDomain(s.t.Context(), sampleDomain))
	s.compare()
}

// removeOwnersOnly is a removal by a node that fails at once afterwards, or runs an older release.
func (s *filledState) removeOwnersOnly() {
	s.Do(&storepb.Command{Op: &storepb.Command_RemoveAlias{RemoveAlias: &storepb.RemoveAlias{Address: sampleGroup}}})
	s.Do(&storepb.Command{Op: &storepb.Command_RemoveDomain{RemoveDomain: &storepb.RemoveDomain{Name: sampleDomain}}})
}

func (s *filledState) compare() {
	v, missing := s.View(), maps.Clone(s.want)
	defer v.Close()
	var charged int64
	s.ok(v.AllMemos(func(a store.AccountID, kind, key string, m *storepb.Memo) {
		id := sampleID{a, kind, key}
		if r, wanted := s.want[id]; !wanted {
			s.t.Errorf("%+v is stored, against its declaration; see lastingMemos in store/state", id)
		} else if a == s.account && r.Is(record.Charged) {
			charged += state.MemoCharge([]byte(key), m.Value)
		}
		delete(missing, id)
	}))
	for id := range missing {
		s.t.Errorf("%+v is gone, against its declaration; see lastingMemos in store/state", id)
	}
	if usage, err := v.Usage(s.account); s.address != "" && usage.GetRecordBytes() != charged {
		s.t.Errorf("the account pays for %d bytes (%v), but its Charged records have %d", usage.GetRecordBytes(), err, charged)
	}
}

func TestEveryTableFollowsItsLifecycle(t *testing.T) {
	events := map[string]func(*filledState){
		"remove":              (*filledState).removeAccount,
		"undelete":            (*filledState).undelete,
		"purge":               (*filledState).purge,
		"rename":              (*filledState).rename,
		"replace":             func(s *filledState) { s.replaceOwners(s.removeOwners) },
		"replace after crash": func(s *filledState) { s.replaceOwners(s.removeOwnersOnly) },
		"sweep after crash":   func(s *filledState) { s.replaceOwners(func() { s.removeOwnersOnly(); s.sweep(); s.compare() }) },
	}
	for first := range events {
		for second := range events {
			passed := t.Run(first+","+second, func(t *testing.T) {
				s := fillState(t)
				for _, name := range []string{first, second} {
					events[name](s)
					s.compare()
				}
			})
			if !passed {
				return
			}
		}
	}
}

func TestRolledBackTablesHaveAHistory(t *testing.T) {
	s, noted := fillState(t), map[string]bool{}
	v := s.View()
	defer v.Close()
	for class := range state.HistoryClass(16) {
		s.ok(v.History(s.account, class, func(*storepb.HistoryBudget) {}, func(r *storepb.HistoryRecord) { noted[r.GetMemo().GetKind()] = true }))
	}
	for _, table := range tables() {
		if d := table.Declaration(); noted[d.Kind] != d.Is(record.RolledBack) {
			t.Errorf("%s has a history: %v; its declaration disagrees with historyClassOf in store/state", d.Kind, noted[d.Kind])
		}
	}
}

func TestRecordsWaitForQueuedMailOfTheirAccount(t *testing.T) {
	s := fillState(t)
	s.Send(statetest.Queued{ID: "1", From: s.address, Origin: &storepb.Origin{Account: uint64(s.account)}, To: statetest.RemoteEntries("x@far.test")})
	before := maps.Clone(s.want)
	s.purge()
	maps.DeleteFunc(before, func(id sampleID, _ sampleRecord) bool { return id.account == s.account })
	s.want = before
	s.compare()
}
