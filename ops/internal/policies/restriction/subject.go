package restriction

import (
	"errors"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/delegation"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/scope"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// subject is an account that rules can cover. It may have been removed, because its mail can still
// be in the queue.
type subject struct {
	*storepb.Account // only the id, if the account is no longer retained
	removed          *storepb.RemovedAccount
}

func subjectOf(v *state.View, id store.AccountID) (subject, error) {
	account, err := v.Account(id)
	if !errors.Is(err, store.ErrNotFound) {
		return subject{Account: account}, err
	}
	removed, err := v.RemovedAccount(id)
	if err != nil {
		return subject{Account: &storepb.Account{Id: uint64(id)}}, store.IgnoreNotFound(err)
	}
	return subject{removed.Account, removed}, nil
}

// forgotten reports whether the account's domain and groups are no longer known.
func (s subject) forgotten() bool { return s.Address == "" }

// scopes is scope.Of. A removed account counts as a member of the groups that it was removed from.
func (s subject) scopes(v *state.View) ([]scope.Scope, error) {
	if !s.removed.GetDetached() {
		return scope.Of(v, s.Account)
	}
	var sources []string
	for _, t := range s.removed.MemberOf {
		if t.Detail != "" || strings.HasPrefix(t.Source, "@") { // neither makes a member
			continue
		}
		outer, err := v.GroupsOf(t.Source)
		if err != nil {
			return nil, err
		}
		sources = append(append(sources, t.Source), outer...)
	}
	scopes := []scope.Scope{scope.Account(store.AccountID(s.Id))}
	for _, address := range slices.Compact(slices.Sorted(slices.Values(sources))) {
		scopes = append(scopes, scope.Group(address))
	}
	return append(scopes, scope.Domain(smtp.DomainOf(s.Address)), scope.Site), nil
}

// limitsSomeSenders reports whether any rule below the site's restricts external mail.
func limitsSomeSenders(v *state.View) (found bool, err error) {
	err = rules.Each(v, record.Site, "", func(row record.Row[Rule]) bool {
		found = scope.Scope(row.Key) != scope.Site && (row.Value.SendInternalOnly || len(row.Value.Approvers) > 0)
		return !found
	})
	return found, err
}

// writesAs returns the mailbox that an author's address belongs to, or 0 unless the subject may use
// that address. A resent message keeps its first author, whose rules have no say about it.
func (s subject) writesAs(v *state.View, author smtp.Address) (store.AccountID, error) {
	spellings, err := spellingsOf(v, author.Canonical())
	if err != nil || slices.Contains(spellings, s.Address) {
		return 0, err
	}
	grant, err := delegation.Find(v, store.AccountID(s.Id), author.Canonical())
	if err = store.IgnoreNotFound(err); err != nil || grant.Mailbox != nil {
		return store.AccountID(grant.Mailbox.GetId()), err
	}
	permitted := slices.ContainsFunc(spellings, func(address string) bool {
		return slices.Contains(s.MaySendAs, address) || slices.Contains(s.MaySendAs, "@"+smtp.DomainOf(address))
	})
	if !permitted && s.removed == nil { // the grants of a removed account can no longer be checked
		return 0, nil
	}
	for _, address := range spellings {
		if id, err := ownerOf(v, address); !errors.Is(err, store.ErrNotFound) {
			return id, err
		}
	}
	return 0, nil
}

// spellingsOf returns an address with and without its "+detail", also in its primary domain.
func spellingsOf(v *state.View, address string) ([]string, error) {
	primary, err := v.PrimaryAddress(address)
	if err != nil {
		return nil, err
	}
	separator, err := v.Setting(store.SettingPlusSeparator)
	if errors.Is(err, store.ErrNotFound) {
		separator, err = "+", nil
	}
	spellings := []string{address, primary}
	for _, whole := range []string{address, primary} {
		if from, at := strings.Index(whole, separator), strings.LastIndexByte(whole, '@'); from > 0 && from < at {
			spellings = append(spellings, whole[:from]+whole[at:])
		}
	}
	return spellings, err
}

// ownerOf returns the account that has an address, or that alone has it as an alias. It returns 0
// for a group and for any other alias, and store.ErrNotFound for an unknown address.
func ownerOf(v *state.View, address string) (store.AccountID, error) {
	account, err := v.AccountByAddress(address)
	if !errors.Is(err, store.ErrNotFound) {
		return store.AccountID(account.GetId()), err
	}
	alias, err := v.Alias(address)
	if err != nil || alias.Group || len(alias.Targets) != 1 {
		return 0, err
	}
	boxes, err := v.Resolve(address)
	if len(boxes) != 1 {
		return 0, store.IgnoreNotFound(err)
	}
	return boxes[0].Account, nil
}
