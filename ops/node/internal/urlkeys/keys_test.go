package urlkeys

import (
	"bytes"
	"errors"
	"fmt"
	"testing"

	"github.com/quorumail/quorumail/protocol/sasl"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/state/statetest"
	"github.com/quorumail/quorumail/store/storepb"
)

type rig struct {
	Keeper
	t     *testing.T
	state *statetest.Alone
	user  store.AccountID
}

func newRig(t *testing.T) *rig {
	s := statetest.New(t)
	r := &rig{Keeper{s, func() ([]byte, error) { return []byte("secret"), nil }}, t, s, store.AccountID(s.AddAccount("an@example.test"))}
	r.putCredential("password", "password")
	return r
}

func (r *rig) putCredential(id, kind string) {
	c := &storepb.Credential{Id: id, Kind: kind, Argon2: sasl.HashRandom(sasl.NewAppPassword())}
	r.state.Do(&storepb.Command{Op: &storepb.Command_PutCredential{PutCredential: &storepb.PutCredential{Account: uint64(r.user), Credential: c}}})
}

func (r *rig) putAccount(a *storepb.Account) {
	a.Id, a.Address = uint64(r.user), "an@example.test"
	r.state.Do(&storepb.Command{Op: &storepb.Command_PutAccount{PutAccount: &storepb.PutAccount{Account: a}}})
}

func (r *rig) newMailbox(name string) state.MailboxRef {
	r.state.Do(&storepb.Command{Op: &storepb.Command_CreateMailbox{CreateMailbox: &storepb.CreateMailbox{Account: uint64(r.user), Name: name}}})
	v := r.state.View()
	defer v.Close()
	mb, err := v.MailboxByName(r.user, name)
	if err != nil {
		r.t.Fatal(err)
	}
	return state.MailboxRef{Account: r.user, Mailbox: store.MailboxID(mb.Id)}
}

func (r *rig) ensure(mailbox state.MailboxRef) []byte {
	key, err := r.EnsureKey(r.t.Context(), r.user, mailbox)
	if err != nil {
		r.t.Fatal(err)
	}
	return key
}

func TestWhatEndsAKey(t *testing.T) {
	for name, tt := range map[string]struct {
		event func(r *rig, mailbox state.MailboxRef)
		ends  bool
	}{
		"a new quota":              {func(r *rig, _ state.MailboxRef) { r.putAccount(&storepb.Account{QuotaBytes: 5}) }, false},
		"a new app password":       {func(r *rig, m state.MailboxRef) { r.putCredential("phone", "app"); r.ensure(m) }, false},
		"RESETKEY of another":      {func(r *rig, _ state.MailboxRef) { _ = r.RemoveKey(r.t.Context(), r.user, r.newMailbox("b")) }, false},
		"RESETKEY of the mailbox":  {func(r *rig, m state.MailboxRef) { _ = r.RemoveKey(r.t.Context(), r.user, m); r.ensure(m) }, true},
		"RESETKEY":                 {func(r *rig, _ state.MailboxRef) { _ = r.RemoveKey(r.t.Context(), r.user, state.MailboxRef{}) }, true},
		"a new password":           {func(r *rig, _ state.MailboxRef) { r.putCredential("password", "password") }, true},
		"a new password, then use": {func(r *rig, m state.MailboxRef) { r.putCredential("password", "password"); r.ensure(m) }, true},
		"suspension":               {func(r *rig, _ state.MailboxRef) { r.putAccount(&storepb.Account{Suspended: true}) }, true},
		"another secrets key":      {func(r *rig, _ state.MailboxRef) { r.Secret = func() ([]byte, error) { return []byte("other"), nil } }, true},
		"revoking an app password that is newer than the key": {func(r *rig, m state.MailboxRef) {
			r.putCredential("phone", "app")
			r.ensure(m)
			r.state.Do(&storepb.Command{Op: &storepb.Command_RemoveCredential{RemoveCredential: &storepb.RemoveCredential{Account: uint64(r.user), Id: "phone"}}})
		}, true},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			mailbox := r.newMailbox("a")
			before := r.ensure(mailbox)
			tt.event(r, mailbox)
			after, err := r.Key(r.user, mailbox)
			if err != nil && !errors.Is(err, store.ErrNotFound) || bytes.Equal(before, after) == tt.ends {
				t.Errorf("the key was %x, and is %x, %v", before, after, err)
			}
		})
	}
}

func TestKeysAreBounded(t *testing.T) {
	r := newRig(t)
	for i := range maxKeys {
		r.ensure(r.newMailbox(fmt.Sprint("m", i)))
	}
	extra := r.newMailbox("extra")
	if _, err := r.EnsureKey(t.Context(), r.user, extra); !errors.Is(err, store.ErrTooLarge) {
		t.Fatalf("one key too many: %v", err)
	}
	r.state.Do(&storepb.Command{Op: &storepb.Command_DeleteMailbox{DeleteMailbox: &storepb.DeleteMailbox{Account: uint64(r.user), Mailbox: uint64(extra.Mailbox - 1)}}})
	r.ensure(extra)
}
