package adminapi

import (
	"context"
	"fmt"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/protocol/sieve/scripts"
	"github.com/quorumail/quorumail/queue/rules"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

type sieveAPI struct {
	*API
	scripts *scripts.Keeper
	sorter  *rules.Sorter
}

// RegisterSieve makes the methods about scripts, vacation notices and forwarding known.
func (a *API) RegisterSieve(s *admin.Server, k *scripts.Keeper, sorter *rules.Sorter) {
	api := sieveAPI{a, k, sorter}
	admin.HandleUpload(s, "sieve.test", api.try)
	admin.Handle(s, "sieve.list", api.list)
	admin.Handle(s, "sieve.get", api.get)
	admin.Handle(s, "sieve.put", api.editing("put", putScript))
	admin.Handle(s, "sieve.activate", api.editing("activate", func(d *scripts.Draft, r admin.SieveRequest) error { return d.Activate(r.Name) }))
	admin.Handle(s, "sieve.remove", api.editing("remove", func(d *scripts.Draft, r admin.SieveRequest) error { return d.Delete(r.Name) }))
	admin.Handle(s, "vacation.list", api.listVacations)
	admin.Handle(s, "vacation.set", api.setVacation)
	admin.Handle(s, "forward.list", api.listForwarding)
	admin.Handle(s, "forward.destinations", api.listDestinations)
	s.Describe(admin.Method{Name: "forward.destinations", Summary: "List the addresses to which accounts forward mail, also by their scripts", Effect: admin.Reads, Who: admin.DomainAdmins})
	admin.Handle(s, "forward.set", api.setForwarding)
}

func scriptOwner(v *state.View, name string) (store.AccountID, error) {
	if name == admin.SieveSite {
		return scripts.Site, nil
	}
	return accountNamed(v, name)
}

func shownScript(owner string, s scripts.Script) admin.SieveScript {
	always := owner == admin.SieveSite && (s.Name == scripts.Before || s.Name == scripts.After)
	return admin.SieveScript{Name: s.Name, Active: s.Active || always, SizeBytes: s.SizeBytes, Forwards: s.Sends}
}

func (a sieveAPI) readIndex(ctx context.Context, owner string, f func(*state.View, store.AccountID, scripts.Index) error) error {
	return a.read(ctx, func(v *state.View) error {
		id, err := scriptOwner(v, owner)
		if err != nil {
			return err
		}
		x, err := scripts.ReadIndex(v, id)
		if err != nil {
			return err
		}
		return f(v, id, x)
	})
}

func (a sieveAPI) list(ctx context.Context, r admin.SieveRequest) ([]admin.SieveScript, error) {
	out := []admin.SieveScript{}
	err := a.readIndex(ctx, r.Account, func(_ *state.View, _ store.AccountID, x scripts.Index) error {
		for _, s := range x.Scripts {
			out = append(out, shownScript(r.Account, s))
		}
		return nil
	})
	return out, err
}

func (a sieveAPI) get(ctx context.Context, r admin.SieveRequest) (out admin.SieveScript, err error) {
	err = a.readIndex(ctx, r.Account, func(v *state.View, id store.AccountID, x scripts.Index) (err error) {
		s := x.Active()
		if r.Name != "" {
			s, err = x.Named(r.Name)
		} else if s == nil {
			err = i18n.Errorf(store.ErrNotFound, "api.no-active-script", "%s has no active Sieve script: give a script name", r.Account)
		}
		if err != nil {
			return err
		}
		text, err := scripts.ReadText(v, id, s.ID)
		out = shownScript(r.Account, *s)
		out.Text = string(text)
		return err
	})
	return out, err
}

func putScript(d *scripts.Draft, r admin.SieveRequest) error {
	if err := d.Put(r.Name, r.Text); err != nil || !r.Activate {
		return err
	}
	return d.Activate(r.Name)
}

// editing makes a method of a change. It answers with the script that was named, if that is still there.
func (a sieveAPI) editing(verb string, change func(*scripts.Draft, admin.SieveRequest) error) func(context.Context, admin.SieveRequest) (admin.SieveScript, error) {
	return func(ctx context.Context, r admin.SieveRequest) (out admin.SieveScript, err error) {
		err = a.edit(ctx, r.Account, r.Who, fmt.Sprintf("%s script %q", verb, r.Name), func(d *scripts.Draft) error {
			err := change(d, r)
			if s, _ := d.Named(r.Name); s != nil {
				out = shownScript(r.Account, *s)
			}
			return err
		})
		return out, err
	}
}

// editTimeout is how long an administrator waits for a change.
const editTimeout = 30 * time.Second

func (a sieveAPI) edit(ctx context.Context, owner, who, what string, change func(*scripts.Draft) error) error {
	ctx, cancel := context.WithTimeout(ctx, editTimeout)
	defer cancel()
	err := a.readIndex(ctx, owner, func(_ *state.View, id store.AccountID, _ scripts.Index) error { return a.scripts.Edit(ctx, id, change) })
	if err == nil {
		a.cfg.Logger.Info("an administrator changed an account's filters", "pkg", "adminapi", "account", owner, "who", who, "what", what)
	}
	return err
}
