package scim

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"maps"
	"strings"

	"github.com/quorumail/quorumail/ops/admin"
	fields "github.com/quorumail/quorumail/ops/internal/people/profile"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
)

// maxProfileBytes bounds the stored attributes of a user.
const maxProfileBytes = 8 << 10

// withDocument returns the profile with the attributes of a document.
func (p profile) withDocument(doc object) (profile, error) {
	stored := maps.Clone(doc)
	for _, name := range []string{"id", "meta", "active"} {
		delete(stored, name)
	}
	raw, err := json.Marshal(stored)
	p.UserName, p.ExternalID, p.Attributes = text(doc, "userName"), text(doc, "externalId"), raw
	switch {
	case strings.TrimSpace(p.UserName) == "":
		err = invalidValue("userName is required")
	case len(raw) > maxProfileBytes:
		err = invalidValue("the attributes of a user can take at most %d bytes", maxProfileBytes)
	}
	return p, err
}

// checkUserName refuses a userName that another account than self has.
func checkUserName(v *state.View, scope admin.Scope, name string, self uint64) error {
	taken := false
	err := eachUser(v, scope, func(other user) {
		taken = taken || other.account.Id != self && !other.deleted() && strings.EqualFold(other.name(), name)
	})
	if taken {
		return notUnique("the userName %.300q is already in use", name)
	}
	return err
}

func (s users) create(ctx context.Context, doc object) (id string, err error) {
	scope := admin.CallerOf(ctx).Scope
	p, err := profile{}.withDocument(doc)
	if err != nil {
		return "", err
	}
	var address string
	var u user
	err = s.read(ctx, func(v *state.View) (err error) {
		if address, err = addressOf(v, scope, doc); err != nil {
			return err
		}
		u, err = returningUser(v, scope, address, p.ExternalID)
		return cmp.Or(err, checkUserName(v, scope, p.UserName, 0))
	})
	if err != nil {
		return "", err
	}
	active := doc["active"] != false
	if u.account == nil {
		if u, err = s.addAccount(ctx, address, displayNameOf(doc), active); err != nil {
			return "", err
		}
	}
	doc["active"] = active
	return u.id(), s.update(ctx, u, doc)
}

// returningUser finds the deleted user whom a provider creates again. It requires the same
// externalId, because a newcomer with the same address must not get the former user's mail.
func returningUser(v *state.View, scope admin.Scope, address, externalID string) (user, error) {
	a, err := v.AccountByAddress(address)
	if err != nil || !isUser(scope, a) {
		return user{}, nil // account.add checks that the address is free
	}
	u, err := loadUser(v, a)
	if err != nil || !u.deleted() {
		return user{}, err
	}
	if externalID == "" || externalID != u.row.Value.ExternalID {
		return user{}, notUnique("%s holds the mail of a deleted user: an administrator must remove or reactivate the account", address)
	}
	return u, nil
}

// addAccount creates an account with a password that nobody knows.
func (s users) addAccount(ctx context.Context, address, name string, active bool) (u user, err error) {
	var password strings.Builder
	for range 5 { // longer than any minimum
		password.WriteString(rand.Text())
	}
	if err := s.invoke(ctx, "account.add", &admin.AccountRequest{Address: address, Name: name, Password: password.String(), Suspended: new(!active)}); err != nil {
		return u, err
	}
	err = s.read(ctx, func(v *state.View) error {
		a, err := v.AccountByAddress(address)
		if err == nil {
			u, err = loadUser(v, a)
		}
		return err
	})
	u.row.Value.Suspended = !active
	return u, err
}

func (s users) find(ctx context.Context, id string) (u user, err error) {
	err = s.read(ctx, func(v *state.View) error {
		u, err = userByID(v, admin.CallerOf(ctx).Scope, id)
		return err
	})
	return u, err
}

func (s users) replace(ctx context.Context, id string, doc object) error {
	u, err := s.find(ctx, id)
	if err != nil {
		return err
	}
	return s.update(ctx, u, doc)
}

// update makes an account match a document. A suspension comes first, so that it holds even if
// another part of the request is refused.
func (s users) update(ctx context.Context, u user, doc object) error {
	if doc["active"] == false {
		if err := s.suspend(ctx, &u); err != nil {
			return err
		}
	}
	if err := u.keepExternalID(doc); err != nil {
		return err
	}
	p, err := u.row.Value.withDocument(doc)
	if err != nil {
		return err
	}
	reactivate := doc["active"] == true && u.account.Suspended && p.Suspended
	address, err := s.addressFor(ctx, u, doc, !u.account.Suspended || reactivate)
	if err != nil {
		return err
	}
	if err := s.rename(ctx, u.account.Address, address); err != nil {
		return err
	}
	change := admin.AccountRequest{Address: address}
	if name := displayNameOf(doc); name != "" && name != fields.Clean(u.account.DisplayName) {
		change.NewName = &name
	}
	if reactivate {
		change.Suspended = new(false)
	}
	if change.NewName != nil || reactivate {
		if err := s.invoke(ctx, "account.set", &change); err != nil {
			return err
		}
	}
	u.account.Address = address
	p.Suspended, p.Deleted = p.Suspended && u.account.Suspended && !reactivate, false
	return s.save(ctx, &u, "scim.user.set", p)
}

// keepExternalID refuses another externalId for a suspended account. Okta matches a newcomer to a
// deactivated user by userName, and the newcomer must not get that user's mail. A document that
// omits the externalId and does not reactivate the account gets the stored one.
func (u user) keepExternalID(doc object) error {
	stored, given := u.row.Value.ExternalID, text(doc, "externalId")
	switch {
	case !u.account.Suspended || stored == "" || given == stored:
	case given == "" && doc["active"] != true:
		doc["externalId"] = stored
	default:
		return notUnique("%s holds the mail of a suspended user with another externalId: an administrator must remove or reactivate the account", u.account.Address)
	}
	return nil
}

// addressFor checks the userName, and returns the address that an account is to have. A suspended
// account keeps its address: Entra ID puts the object id in front of a deleted user's name.
func (s users) addressFor(ctx context.Context, u user, doc object, active bool) (address string, err error) {
	scope, address := admin.CallerOf(ctx).Scope, u.account.Address
	err = s.read(ctx, func(v *state.View) (err error) {
		if name := text(doc, "userName"); !strings.EqualFold(name, u.name()) {
			err = checkUserName(v, scope, name, u.account.Id)
		}
		if err == nil && active {
			address, err = addressOf(v, scope, doc)
		}
		return err
	})
	return address, err
}

// rename protects both addresses: whoever logs in at the provider under the new one gets the account.
func (s users) rename(ctx context.Context, from, to string) error {
	const action = "scim.user.rename"
	if from == to {
		return nil
	}
	return s.audited(ctx, action, from, map[string]any{"new_address": to}, func() error {
		if err := cmp.Or(s.protect(ctx, action, from), s.protect(ctx, action, to)); err != nil {
			return err
		}
		return s.cfg.Rename(ctx, from, to)
	})
}

// suspend suspends an account, which ends its sessions. The note of who did so is written first, or
// a crash could leave a suspension that the provider cannot lift.
func (s users) suspend(ctx context.Context, u *user) error {
	if u.account.Suspended {
		return nil
	}
	p := u.row.Value
	p.Suspended, p.Deleted = true, false
	if err := s.save(ctx, u, "scim.user.deactivate", p); err != nil {
		return err
	}
	ctx, err := s.coveringRoles(ctx, u.account)
	if err != nil {
		return err
	}
	err = s.invoke(ctx, "account.set", &admin.AccountRequest{Address: u.account.Address, Suspended: new(true)})
	u.account.Suspended = err == nil
	return err
}

// save writes a profile if it has changed. Providers repeat unchanged ones at every sync.
func (s users) save(ctx context.Context, u *user, action string, p profile) error {
	if old := u.row.Value; u.row.Exists() && bytes.Equal(old.Attributes, p.Attributes) && old.Suspended == p.Suspended && old.Deleted == p.Deleted {
		return nil
	}
	p.Modified = s.cfg.Now().UTC()
	return s.audited(ctx, action, u.account.Address, map[string]any{"user_name": p.UserName, "external_id": p.ExternalID}, func() error {
		if err := s.protectProfile(ctx, u.account); err != nil {
			return err
		}
		u.row.Value = p
		return s.commit(ctx, u.records()...)
	})
}

// records returns the changes that store the profile and the records that follow from it.
func (u user) records() []record.Change {
	id, p := u.row.Account, u.row.Value
	changes := []record.Change{profiles.Put(id, "", p), fields.Provisioned.Put(id, "", directoryFields(u.document()))}
	if p.Suspended || p.Deleted {
		changes = append(changes, suspensions.Put(id, "", "scim"))
	}
	return changes
}

// remove suspends an account and hides it. It stays in its groups, whose retention rules and
// restrictions must go on covering its mail. It is hidden last, because the provider could not repeat
// an interrupted request for a hidden user.
func (s users) remove(ctx context.Context, id string) error {
	u, err := s.find(ctx, id)
	if err != nil {
		return err
	}
	if err := s.suspend(ctx, &u); err != nil {
		return err
	}
	p := u.row.Value
	p.Deleted = true
	return s.save(ctx, &u, "scim.user.delete", p)
}
