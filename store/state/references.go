package state

import (
	"bytes"
	"errors"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/kv"
	"github.com/quorumail/quorumail/store/storepb"
)

// Groups, aliases, catch-alls, send-as lists and some settings name an account by its address. From
// format 9 on these references belong to the account: its removal takes them away and records them,
// undelete puts them back, and a rename takes them along. A new account at the address has none.

// accountSettings are the settings that give the addresses in their comma-separated lists a right or
// the site's mail. The list is a part of the format of commands.
var accountSettings = []string{"address_book.site_readers", "health.mail_to", "health.report_to", "outbound.bulk_senders", "site.postmaster"}

// detach takes away the references to a removed account, and records them in r.
func (b *batch) detach(r *storepb.RemovedAccount) (err error) {
	if r.Detached, err = b.guardsRights(); err != nil || !r.Detached {
		return err
	}
	m, err := b.matcherOf(r.Account.Address)
	if err != nil {
		return err
	}
	if err := errors.Join(b.detachFromAliases(r, m), b.detachFromCatchAlls(r, m)); err != nil {
		return err
	}
	if r.Senders, err = b.removeSendAs(r.Account.Id, m.address); err != nil {
		return err
	}
	b.removeOwnSendAs(r.Account, m.address)
	r.Settings, err = b.removeFromSettings(m)
	return err
}

// attach makes the references that detach recorded name an address.
func (b *batch) attach(r *storepb.RemovedAccount, address string) (err error) {
	for _, t := range r.MemberOf {
		err = errors.Join(err, b.attachTarget(t, withDetail(address, t.Detail)))
	}
	for _, sender := range r.Senders {
		err = errors.Join(err, b.addSendAs(sender, address))
	}
	for _, name := range r.Settings {
		err = errors.Join(err, b.addToSetting(name, address))
	}
	return err
}

// moveReferences gives the references that still name a renamed account its new address.
func (b *batch) moveReferences(account uint64, from, to string) error {
	r := &storepb.RemovedAccount{Account: &storepb.Account{Id: account, Address: from}}
	if err := b.detach(r); err != nil {
		return err
	}
	return b.attach(r, to)
}

// clearAddress removes what an account would inherit at a free address: the denials of a removed
// group, and the references to an account that was removed before format 9.
func (b *batch) clearAddress(address string) error {
	if guarded, err := b.guardsRights(); err != nil || !guarded {
		return err
	}
	list, err := recordsWith[storepb.RemovedAccount](b, tabRemoved, address)
	if err != nil {
		return err
	}
	var last *storepb.RemovedAccount
	for _, r := range list {
		if r.Account.Address == address && (last == nil || r.UnixMs >= last.UnixMs) {
			last = r
		}
	}
	if last != nil && !last.Detached {
		if err := errors.Join(b.detach(last), b.save(key(tabRemoved, last.Account.Id), last)); err != nil {
			return err
		}
	}
	return b.dropGrants(whoGroup, address)
}

// reattach gives a removed account its references and ACL entries back, under a free address.
func (b *batch) reattach(r *storepb.RemovedAccount, address string) error {
	taken, err := has(b, key(tabAddress, r.Account.Address))
	if err == nil && !r.Detached && !taken { // it was removed before format 9
		err = b.detach(r)
	}
	return errors.Join(err, b.clearAddress(address), b.attach(r, address), b.moveGrants(removedGrantee(r.Account.Id), grantee{whoAccount, address}))
}

// forgetSource keeps removed accounts from returning to a later group, alias or domain of the same name.
func (b *batch) forgetSource(source string) error {
	list, err := recordsWith[storepb.RemovedAccount](b, tabRemoved, source)
	for _, r := range list {
		n := len(r.MemberOf)
		if r.MemberOf = slices.DeleteFunc(r.MemberOf, func(t *storepb.RemovedTarget) bool { return t.Source == source }); len(r.MemberOf) < n {
			err = errors.Join(err, b.save(key(tabRemoved, r.Account.Id), r))
		}
	}
	return err
}

// recordsWith decodes the records of a table whose bytes contain a text.
func recordsWith[T any, P interface {
	*T
	proto.Message
}](r kv.Reader, table byte, text string) (list []P, err error) {
	err = each(r, key(table), func(_, raw []byte) (bool, error) {
		if !bytes.Contains(raw, []byte(text)) {
			return true, nil
		}
		record := P(new(T))
		list = append(list, record)
		return true, unmarshal(raw, record)
	})
	return list, err
}

// addressMatcher recognizes the targets that View.Resolve leads to one account.
type addressMatcher struct {
	r                  kv.Reader
	address, separator string
}

func (b *batch) matcherOf(address string) (addressMatcher, error) {
	separator, err := b.Get(key(tabSetting, store.SettingPlusSeparator))
	if errors.Is(err, kv.ErrNotFound) {
		separator, err = []byte("+"), nil
	}
	return addressMatcher{b, address, string(separator)}, err
}

// match reports whether target is the account's address, and returns its "+detail" (RFC 5233).
func (m addressMatcher) match(target string) (detail string, ok bool, err error) {
	if target = lower15(target); target == m.address {
		return "", true, nil
	}
	from, at := strings.Index(target, m.separator), strings.LastIndexByte(target, '@')
	if from <= 0 || from >= at || target[:from]+target[at:] != m.address {
		return "", false, nil
	}
	taken, err := has(m.r, key(tabAddress, target))
	return target[from:at], !taken, err
}

// split separates the targets that lead to the account from the others.
func (m addressMatcher) split(targets []string) (details, others []string, err error) {
	for _, target := range targets {
		switch detail, ok, err := m.match(target); {
		case err != nil:
			return nil, nil, err
		case ok:
			details = append(details, detail)
		default:
			others = append(others, target)
		}
	}
	return details, others, nil
}

func withDetail(address, detail string) string {
	at := strings.LastIndexByte(address, '@')
	if target := address[:at] + detail + address[at:]; validAddress(target) {
		return target
	}
	return address
}

// detachFromAliases may leave a group or an alias without targets. It then keeps its address and its
// ACL entries, and its mail is rejected.
func (b *batch) detachFromAliases(r *storepb.RemovedAccount, m addressMatcher) error {
	var changed []*storepb.Alias
	err := each(b, key(tabAddress), func(_, raw []byte) (bool, error) {
		if raw[0] != 'l' {
			return true, nil
		}
		a := &storepb.Alias{}
		if err := unmarshal(raw[1:], a); err != nil {
			return false, err
		}
		details, others, err := m.split(a.Targets)
		for _, detail := range details {
			r.MemberOf = append(r.MemberOf, &storepb.RemovedTarget{Source: a.Address, Detail: detail, Sole: len(a.Targets) == 1 && !a.Group})
		}
		if a.Targets = others; len(details) > 0 {
			changed = append(changed, a)
		}
		return true, err
	})
	for _, a := range changed {
		err = errors.Join(err, b.saveAlias(a))
	}
	return err
}

func (b *batch) detachFromCatchAlls(r *storepb.RemovedAccount, m addressMatcher) error {
	domains, err := recordsWith[storepb.Domain](b, tabDomain, "@")
	if err != nil {
		return err
	}
	for _, d := range domains {
		detail, ok, err := m.match(d.CatchAll)
		if err == nil && ok {
			r.MemberOf, d.CatchAll = append(r.MemberOf, &storepb.RemovedTarget{Source: "@" + d.Name, Detail: detail}), ""
			err = b.save(key(tabDomain, d.Name), d)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// attachTarget adds a target to a group, an alias or a catch-all. A catch-all, or an alias of this
// account alone, that has been pointed elsewhere meanwhile stays as it is.
func (b *batch) attachTarget(t *storepb.RemovedTarget, target string) error {
	if name, ok := strings.CutPrefix(t.Source, "@"); ok {
		d := &storepb.Domain{}
		if found, err := load(b, key(tabDomain, name), d); err != nil || !found || d.CatchAll != "" {
			return err
		}
		d.CatchAll = target
		return b.save(key(tabDomain, name), d)
	}
	a := &storepb.Alias{}
	if found, err := loadAlias(b, t.Source, a); err != nil || !found {
		return err
	}
	if t.Sole && len(a.Targets) > 0 || slices.Contains(a.Targets, target) || len(a.Targets) >= maxAliasTargets {
		return nil
	}
	a.Targets = append(a.Targets, target)
	return b.saveAlias(a)
}

// removeSendAs removes an account's address from the send-as lists of other accounts, removed ones included. It
// returns the accounts that had it.
func (b *batch) removeSendAs(owner uint64, address string) (senders []uint64, err error) {
	remove := func(a *storepb.Account) bool {
		i := slices.Index(a.MaySendAs, address)
		own := a.Address == address
		if b.cmd.Version >= store.FormatLifecycles { // a removed account can have the same address
			own = a.Id == owner
		}
		if i < 0 || own {
			return false
		}
		a.MaySendAs, senders = slices.Delete(a.MaySendAs, i, i+1), append(senders, a.Id)
		return true
	}
	accounts, err := recordsWith[storepb.Account](b, tabAccount, address)
	for _, a := range accounts {
		if remove(a) {
			err = errors.Join(err, b.saveSendAs(a))
		}
	}
	removed, failed := recordsWith[storepb.RemovedAccount](b, tabRemoved, address)
	for _, r := range removed {
		if remove(r.Account) {
			err = errors.Join(err, b.save(key(tabRemoved, r.Account.Id), r))
		}
	}
	return senders, errors.Join(err, failed)
}

// removeOwnSendAs removes an account's former address from its own send-as list, where it would apply
// to the next holder of the address. The caller saves the account.
func (b *batch) removeOwnSendAs(a *storepb.Account, former string) {
	if b.cmd.Version >= store.FormatLifecycles {
		a.MaySendAs = slices.DeleteFunc(slices.Clone(a.MaySendAs), func(address string) bool { return address == former })
	}
}

// addSendAs lets an account, which may be a removed one, send as an address.
func (b *batch) addSendAs(sender uint64, address string) error {
	add := func(a *storepb.Account) {
		if len(a.MaySendAs) < maxSendAs {
			a.MaySendAs = slices.Compact(slices.Sorted(slices.Values(append(a.MaySendAs, address))))
		}
	}
	a, r := &storepb.Account{}, &storepb.RemovedAccount{}
	if found, err := load(b, key(tabAccount, sender), a); err != nil {
		return err
	} else if found {
		add(a)
		return b.saveSendAs(a)
	}
	if found, err := load(b, key(tabRemoved, sender), r); err != nil || !found {
		return err
	}
	add(r.Account)
	return b.save(key(tabRemoved, sender), r)
}

// saveSendAs raises the account's generation, so that a PutAccount that read the old list is refused.
func (b *batch) saveSendAs(a *storepb.Account) error {
	a.CredentialGeneration++
	b.applied.Credentials = append(b.applied.Credentials, store.AccountID(a.Id))
	return b.save(key(tabAccount, a.Id), a)
}

// removeFromSettings removes an account from accountSettings, and returns the names of those that had it.
func (b *batch) removeFromSettings(m addressMatcher) (names []string, err error) {
	for _, name := range accountSettings {
		list, err := b.settingList(name)
		if err != nil {
			return nil, err
		}
		details, others, err := m.split(list)
		if err != nil {
			return nil, err
		}
		if len(details) == 0 {
			continue
		}
		if err := b.saveSettingList(name, others); err != nil {
			return nil, err
		}
		names = append(names, name)
	}
	return names, nil
}

func (b *batch) addToSetting(name, address string) error {
	list, err := b.settingList(name)
	if err != nil || slices.Contains(list, address) {
		return err
	}
	return b.saveSettingList(name, append(list, address))
}

func (b *batch) settingList(name string) ([]string, error) {
	raw, err := b.Get(key(tabSetting, name))
	if errors.Is(err, kv.ErrNotFound) {
		return nil, nil
	}
	return strings.FieldsFunc(string(raw), func(r rune) bool { return r == ',' || r == ' ' }), err
}

// saveSettingList resets a setting whose list is empty, and leaves one that would become too long.
func (b *batch) saveSettingList(name string, list []string) error {
	_, err := b.putSetting(&storepb.PutSetting{Name: name, Value: strings.Join(list, ", "), Reset_: len(list) == 0})
	return err
}
