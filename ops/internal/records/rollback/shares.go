package rollback

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// rights is an ACL entry, as storepb.MailboxRights has it.
type rights struct{ granted, denied, domainOnly, userGranted uint32 }

// within returns what is left of e if it may give no more than limit does.
func (e rights) within(limit rights) rights {
	granted := e.granted & limit.granted
	return rights{granted, e.denied, (e.domainOnly | limit.domainOnly) & granted, (e.userGranted | limit.userGranted) & granted}
}

func (e rights) String() string {
	if e.denied == 0 {
		return store.Rights(e.granted).String()
	}
	return strings.TrimSpace(store.Rights(e.granted).String() + " -" + store.Rights(e.denied).String())
}

// acl has the entries by their grantees' present names.
type acl map[string]rights

// isSuccessor reports whether a group or domain was created since the time. What was granted to its
// name before was meant for an earlier one. If that cannot be read, nothing is granted.
func (r *run) isSuccessor(v *state.View, who string) bool {
	group, groupErr := v.Alias(who)
	domain, domainErr := v.Domain(who)
	return store.IgnoreNotFound(groupErr) != nil || store.IgnoreNotFound(domainErr) != nil ||
		max(group.GetCreatedUnixMs(), domain.GetCreatedUnixMs()) > r.past.sinceMs
}

// mayGrant reports whether the caller may give somebody access again. If not, the report says so.
func (r *run) mayGrant(who string) bool {
	if !r.caller.Manages(who) {
		r.warn(i18n.New("rollback.foreign-share", "Access that was taken from users outside your domains is not restored: ask a site administrator."))
	}
	return r.caller.Manages(who)
}

func (r *run) planFolderShares(v *state.View) (actions []action, _ error) {
	fs, err := r.readFolders(v)
	owner, ownerErr := v.Account(r.account)
	if err := errors.Join(err, ownerErr); err != nil {
		return nil, err
	}
	wanted := map[string]acl{}         // by the folder's present name
	byName := func(a, b *folder) int { // a shared account's folders inherit from INBOX
		return cmp.Compare(strings.TrimPrefix(a.name, inbox), strings.TrimPrefix(b.name, inbox))
	}
	for _, f := range slices.SortedFunc(slices.Values(fs.all), byName) {
		now, err := r.presentACL(v, f)
		if err != nil {
			return nil, err
		}
		before := now
		if f.before == "" {
			before = inherited(now, wanted[parentOf(f.name, owner)])
		} else if f.earlier != nil {
			if before, err = r.earlierACL(v, f.earlier, now); err != nil {
				return nil, err
			}
		}
		wanted[f.name] = before
		actions = append(actions, r.changeACL(f, now, before)...)
	}
	return actions, nil
}

// parentOf names the folder from which a new one inherits its ACL, or returns "/", which names none.
func parentOf(name string, owner *storepb.Account) string {
	if i := strings.LastIndex(name, state.Separator); i > 0 {
		return name[:i]
	}
	if owner.Shared != "" {
		return inbox
	}
	return state.Separator
}

// inherited returns the ACL of a folder that was created since the time: it keeps only what its parent gives.
func inherited(now, parent acl) acl {
	before := acl{}
	for who, e := range now {
		before[who] = e.within(parent[who])
	}
	return before
}

func (r *run) presentACL(v *state.View, f *folder) (acl, error) {
	list, err := v.FolderRights(r.account, store.MailboxID(f.id))
	now := acl{}
	for _, e := range list {
		now[e.Who] = rights{e.Granted, e.Denied, e.DomainOnly, e.UserGranted}
	}
	return now, err
}

// earlierACL returns the ACL at the time, as far as it can and may be restored.
func (r *run) earlierACL(v *state.View, f *storepb.EarlierFolder, now acl) (acl, error) {
	before := acl{}
	for _, e := range f.Rights {
		who, removed, err := v.PresentGrantee(e)
		if err != nil {
			return nil, err
		}
		if was := (rights{e.Granted, e.Denied, e.DomainOnly, e.UserGranted}); removed {
			before[who] = now[who].within(was)
		} else if who != "" {
			before[who] = was
		}
	}
	for _, who := range granteesOf(now, before) {
		is, was := now[who], before[who]
		widens := was.granted&^is.granted != 0 || is.denied&^was.denied != 0 || is.domainOnly&was.granted&^was.domainOnly != 0
		inDomain := who == state.Anyone && was.granted&^was.domainOnly == 0
		if widens && (r.isSuccessor(v, who) || !inDomain && !r.caller.Site && !r.mayGrant(who)) {
			is = is.within(was)
			is.denied |= was.denied
			before[who] = is
		}
	}
	return before, nil
}

func granteesOf(a, b acl) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.AppendSeq(slices.Collect(maps.Keys(a)), maps.Keys(b)))))
}

func (r *run) changeACL(f *folder, now, before acl) (actions []action) {
	for _, who := range granteesOf(now, before) {
		if is, was := now[who], before[who]; is != was {
			actions = append(actions, action{admin.RollbackChange{Kind: admin.RollbackFolderShare, Name: f.label(), Who: who, Now: is.String(), Before: was.String()},
				r.proposing(r.setRights(f.id, who, is, was)...)})
		}
	}
	return actions
}

// setRights first takes rights away, and then grants each part as the one who gave it did. So the
// entry never gives more than it did either now or at the time.
func (r *run) setRights(mailbox uint64, who string, is, was rights) (commands []*storepb.Command) {
	add := func(op *storepb.SetRights) {
		op.Account, op.Mailbox, op.Who = uint64(r.account), mailbox, who
		if op.Rights != 0 {
			commands = append(commands, &storepb.Command{Op: &storepb.Command_SetRights{SetRights: op}})
		}
	}
	same := is.granted & was.granted &^ (is.userGranted ^ was.userGranted) &^ (is.domainOnly ^ was.domainOnly)
	missing, siteWide := was.granted&^same, uint32(0)
	if who == state.Anyone {
		siteWide = missing &^ was.domainOnly
	}
	add(&storepb.SetRights{Mode: state.RightsAdd, Negative: true, Rights: was.denied &^ is.denied})
	add(&storepb.SetRights{Mode: state.RightsRemove, Rights: is.granted &^ same})
	add(&storepb.SetRights{Mode: state.RightsRemove, Negative: true, Rights: is.denied &^ was.denied})
	add(&storepb.SetRights{Mode: state.RightsAdd, Rights: missing & was.userGranted &^ siteWide})
	add(&storepb.SetRights{Mode: state.RightsAdd, Rights: missing &^ was.userGranted &^ siteWide, ByAdmin: true})
	add(&storepb.SetRights{Mode: state.RightsAdd, Rights: siteWide, SiteWide: true})
	return commands
}

// maxNamedOwners bounds the accounts that warnOfSharedFolders names.
const maxNamedOwners = 50

// warnOfSharedFolders names the accounts in which the intruder could do damage. Those changes are
// in the histories of the owners.
func (r *run) warnOfSharedFolders(v *state.View) error {
	const harmful = store.RightDeleteMailbox | store.RightDeleteMessages | store.RightExpunge | store.RightAdminister
	accesses, err := v.GuestAccesses(r.account)
	if err != nil {
		return err
	}
	var owners []string
	for _, access := range accesses {
		if access.Any&harmful == 0 {
			continue
		}
		owner, err := v.Account(access.Owner)
		if err != nil {
			return err
		}
		owners = append(owners, owner.Address)
	}
	if slices.Sort(owners); len(owners) > maxNamedOwners {
		owners = append(owners[:maxNamedOwners], "…")
	}
	if len(owners) > 0 {
		r.warn(i18n.New("rollback.shared-folders", "The user may delete mail or change access in the shared folders of %s. Changes there are not reversed: preview a rollback of each of these accounts.",
			strings.Join(owners, ", ")))
	}
	return nil
}

// kindDelegation has the grants of package delegation, under "a" and an account's id or "g" and a group.
const kindDelegation = "send-grant"

func (r *run) planDelegation(v *state.View) (actions []action, _ error) {
	keys, err := r.keysOf(v, kindDelegation)
	if err != nil {
		return nil, err
	}
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		now, err := v.Memo(r.account, kindDelegation, []byte(key))
		before, beforeErr := r.earlierValue(v, state.HistoryOfSettings, kindDelegation, key)
		who, whoErr := delegateOf(v, key)
		if err := errors.Join(err, beforeErr, whoErr); err != nil {
			return nil, err
		}
		if string(before) != string(now.GetValue()) && before != nil && (who == "" || r.isSuccessor(v, who) || !r.mayGrant(who)) {
			before = nil
		}
		if is, was := strings.Trim(string(now.GetValue()), `"`), strings.Trim(string(before), `"`); is != was {
			change := &storepb.MemoChange{Account: uint64(r.account), Kind: kindDelegation, Key: []byte(key), Value: before, Remove: before == nil}
			actions = append(actions, action{admin.RollbackChange{Kind: admin.RollbackDelegation, Who: who, Now: is, Before: was}, r.committing(record.FromMemo(change))})
		}
	}
	return actions, nil
}

// delegateOf returns "" if the account or group no longer exists.
func delegateOf(v *state.View, key string) (string, error) {
	if id, err := strconv.ParseUint(strings.TrimPrefix(key, "a"), 10, 64); err == nil {
		a, err := v.Account(store.AccountID(id))
		return a.GetAddress(), store.IgnoreNotFound(err)
	}
	group, err := v.Alias(strings.TrimPrefix(key, "g"))
	return group.GetAddress(), store.IgnoreNotFound(err)
}
