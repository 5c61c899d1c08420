package node

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/scope"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

type modelKey struct {
	account   store.AccountID
	kind, key string
}

func (k modelKey) String() string {
	return fmt.Sprintf("%s %q under account %d", k.kind, k.key, k.account)
}

type modelRecords map[modelKey]*storepb.Memo

func (m *model) records() modelRecords {
	v := m.node.machine.View()
	defer v.Close()
	return m.recordsIn(v)
}

func (m *model) recordsIn(v *state.View) modelRecords {
	all := modelRecords{}
	m.ok(v.AllMemos(func(a store.AccountID, kind, key string, memo *storepb.Memo) { all[modelKey{a, kind, key}] = memo }))
	return all
}

func (m *model) ownerOf(k modelKey) scope.Scope {
	d, ok := m.declared[k.kind]
	if !ok {
		m.t.Fatalf("no feature declares the kind of %v", k)
	}
	return d.Owner(k.account, k.key)
}

// owners returns the site and the domains, groups and accounts that exist, by name.
func (m *model) owners() map[string]scope.Scope {
	v := m.node.machine.View()
	defer v.Close()
	all := map[string]scope.Scope{scope.KindSite: scope.Site}
	for _, d := range sure(v.Domains()) {
		all[d.Name] = scope.Domain(d.Name)
	}
	m.ok(v.Aliases("", func(a *storepb.Alias) bool { all[a.Address] = scope.Group(a.Address); return true }))
	m.ok(v.Accounts(0, func(a *storepb.Account) bool { all[a.Address] = scope.Account(store.AccountID(a.Id)); return true }))
	return all
}

func (m *model) accountID(address string) store.AccountID { return m.owners()[address].AccountID() }

func (m *model) namesOf(kind string) (names []string) {
	for name, owner := range m.owners() {
		if owner.Kind() == kind {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

func (m *model) removedAccounts() []*storepb.RemovedAccount {
	v := m.node.machine.View()
	defer v.Close()
	return sure(v.RemovedAccounts())
}

// check sweeps the records of removed accounts, and ends the test if an invariant does not hold.
func (m *model) check() {
	before := m.records()
	m.ok(tables().Sweep(m.t.Context(), m.node.replica, func(s scope.Scope) bool { return s.Kind() == scope.KindAccount }))
	v := m.node.machine.View()
	defer v.Close()
	after := m.recordsIn(v)
	m.checkOwners(before, after)
	m.checkPayers(v, after)
	m.checkAccess(v)
	m.checkGrants()
	if m.t.Failed() {
		m.t.FailNow()
	}
}

// checkOwners takes the records before and after a sweep.
func (m *model) checkOwners(before, after modelRecords) {
	exists, mayReturn := map[scope.Scope]bool{}, map[scope.Scope]bool{}
	for _, owner := range m.owners() {
		exists[owner], m.existed[owner] = true, true
	}
	for _, r := range m.removedAccounts() {
		mayReturn[scope.Account(store.AccountID(r.Account.Id))] = true
	}
	for k, memo := range before {
		m.filled[k.kind] = true
		switch owner := m.ownerOf(k); {
		case k.account != record.Site && owner != scope.Account(k.account):
			m.t.Errorf("%v is declared to belong to %q", k, owner)
		case !m.existed[owner]:
			m.t.Errorf("%v is declared to belong to %q, which never existed", k, owner)
		case exists[owner], mayReturn[owner] && m.declared[k.kind].Is(record.Undeleted):
		case after[k].GetRevision() == memo.Revision: // a job's later write is left to the next sweep
			m.t.Errorf("%v outlives its owner %s", k, owner)
		}
	}
}

func (m *model) checkPayers(v *state.View, records modelRecords) {
	charged := map[store.AccountID]int64{}
	for k, memo := range records {
		if m.declared[k.kind].Is(record.Charged) {
			charged[k.account] += state.MemoCharge([]byte(k.key), memo.Value)
		}
	}
	m.ok(v.Accounts(0, func(a *storepb.Account) bool {
		charged[store.AccountID(a.Id)] -= sure(v.Usage(store.AccountID(a.Id))).GetRecordBytes()
		return true
	}))
	for _, r := range sure(v.RemovedAccounts()) {
		charged[store.AccountID(r.Account.Id)] -= r.RecordBytes
	}
	for account, unpaid := range charged {
		if unpaid != 0 {
			m.t.Errorf("the Charged records of account %d differ from its usage by %d bytes", account, unpaid)
		}
	}
}

// mayKeepNames says why a table may name a former holder of a domain name or an address.
var mayKeepNames = map[string]string{
	"admin-role":       "the manual says that a role applies again if its domain is added back",
	"helpdesk-role":    "as admin-role",
	"auditor-role":     "as admin-role",
	"admin-token":      "as admin-role",
	"sieve":            "a user forwards to an address, whoever holds it",
	"sieve-text":       "as sieve",
	"jmap-identity":    "the permission to send is checked for each message",
	"send-grant":       "it needs an ACL entry, which checkGrants verifies",
	"legal-hold-group": "removing a group and adding it back must not evade a hold",
	"scim-group":       "the identity provider still has the group",
	"approval":         "it describes a queued message, and names its approvers by id",
	"migration":        "the login at the old server",
	"alerts":           "history",
	"audit":            "history",
	"backup-jobs":      "history",
	"erasure":          "history",
	"jmap-submission":  "history",
	"recall":           "history",
}

// checkInheritance fails if a record from before the creation of an owner still names it.
func (m *model) checkInheritance(name string, before modelRecords) {
	owner, existing := m.owners()[name], slices.Collect(maps.Values(m.owners()))
	m.existed[owner] = true
	// A domain is not meant where it is part of an address.
	mention := regexp.MustCompile(`(^|[^@])` + regexp.QuoteMeta(name))
	for k, memo := range m.records() {
		// The records of a removed account cannot be changed. checkGrants sees what returns with it.
		isCache := memo.UntilTick != 0 && m.declared[k.kind].Lifecycle == record.Transient
		exempt := isCache || mayKeepNames[k.kind] != "" || !slices.Contains(existing, m.ownerOf(k))
		names := func(memo *storepb.Memo) bool {
			text := k.key + " " + string(memo.Value)
			return strings.Contains(text, name) && mention.MatchString(text)
		}
		if before[k] != nil && (m.ownerOf(k) == owner || !exempt && names(before[k]) && names(memo)) {
			m.t.Errorf("the new %s %s inherits %v: %.300q", owner.Kind(), name, k, memo.Value)
		}
	}
	v := m.node.machine.View()
	defer v.Close()
	if inherited := slices.Concat(sure(v.Grantors(name)), sure(v.GroupsOf(name))); len(inherited) > 0 {
		m.t.Errorf("the new %s %s inherits shares or memberships of %v", owner.Kind(), name, inherited)
	}
}
