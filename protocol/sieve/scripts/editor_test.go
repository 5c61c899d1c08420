package scripts

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

func putting(name, text string) func(*Draft) error {
	return func(d *Draft) error {
		return d.Put(name, []byte(`require ["include", "variables", "enotify"];`+text))
	}
}

func TestMailClientsCannotAddDestinationsWith2FA(t *testing.T) {
	for name, test := range map[string]struct {
		active string
		change func(*Draft) error
		want   error
	}{
		"new redirect":           {"keep;", putting("other", `redirect "thief@far.test";`), ErrNeedsWebmail},
		"new notify":             {"keep;", putting("main", `notify "mailto:thief@far.test";`), ErrNeedsWebmail},
		"activate":               {"keep;", func(d *Draft) error { return d.Activate("old") }, ErrNeedsWebmail},
		"include":                {"keep;", putting("main", `include "old";`), ErrNeedsWebmail},
		"include a site script":  {"keep;", putting("main", `include :global "shared";`), ErrNeedsWebmail},
		"copy a stored address":  {"keep;", putting("main", `redirect "old@far.test";`), ErrNeedsWebmail},
		"rename into an include": {`include :optional "x";`, func(d *Draft) error { return d.Rename("old", "x") }, ErrNeedsWebmail},
		"rename for the site":    {"keep;", func(d *Draft) error { return d.Rename("old", "hook") }, ErrNeedsWebmail},
		"set a variable":         {`include :optional "x"; redirect "${global.to}";`, putting("x", `set "global.to" "thief@far.test";`), ErrNeedsWebmail},
		"setting":                {"keep;", func(d *Draft) error { return d.SetForwarding(Forwarding{Addresses: []string{"a@far.test"}}) }, ErrNeedsWebmail},
		"no destination":         {"keep;", putting("main", "discard;"), nil},
		"same destination":       {`redirect "me@far.test";`, putting("main", `redirect "me@far.test"; keep;`), nil},
		"script that never runs": {`redirect "${to}";`, putting("other", "keep;"), nil},
		"deactivate":             {`redirect "${to}";`, func(d *Draft) error { return d.Activate("") }, nil},
	} {
		t.Run(name, func(t *testing.T) {
			r, ctx := newRig(t), t.Context()
			r.want(nil, r.Edit(ctx, Site, putting("shared", `redirect "${global.to}";`)))
			r.want(nil, r.Edit(ctx, Site, putting(After, `include :optional "hook"; redirect "${archive}";`)))
			r.want(nil, r.Edit(ctx, r.an, putting("old", `redirect "old@far.test";`)))
			r.want(nil, r.Edit(ctx, r.an, putting("main", test.active)))
			r.want(nil, r.Activate(ctx, r.an, "main"))
			on := true
			r.cfg.HasSecondFactor = func(*state.View, store.AccountID) (bool, error) { return on, nil }
			r.want(test.want, r.EditAs(ctx, MailClient, r.an, test.change))
			if on = false; test.want != nil {
				r.want(nil, r.EditAs(ctx, MailClient, r.an, test.change))
			}
		})
	}
}

func TestEveryNewDestinationIsAnnouncedOrRefused(t *testing.T) {
	r, ctx := newRig(t), t.Context()
	redirect := func(i int) func(*Draft) error { return putting("main", fmt.Sprintf(`redirect "%d@far.test";`, i)) }
	for i := range MaxAnnouncementsPerDay {
		r.want(nil, r.EditAs(ctx, MailClient, r.an, redirect(i)))
	}
	r.want(ErrTooManyChanges, r.EditAs(ctx, MailClient, r.an, redirect(-1)))
	r.want(ErrTooManyChanges, r.SetForwarding(ctx, r.an, Forwarding{Addresses: []string{"a@far.test"}}))
	if len(r.told) != MaxAnnouncementsPerDay {
		t.Errorf("%d addresses were announced", len(r.told))
	}
	r.want(nil, r.Edit(ctx, r.an, redirect(-2)))
	r.want(nil, r.EditAs(ctx, MailClient, r.an, putting("main", "keep;")))
	r.state.Do(&storepb.Command{Op: &storepb.Command_Tick{Tick: &storepb.Tick{Ms: 24 * 3600 * 1000}}})
	r.want(nil, r.EditAs(ctx, MailClient, r.an, redirect(-1)))
}

func TestCancelledEditCompilesNoMoreScripts(t *testing.T) {
	r := newRig(t)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	r.want(context.Canceled, r.Edit(ctx, r.an, func(d *Draft) error {
		cancel()
		err := d.Put("a", []byte("keep;"))
		if !errors.Is(err, context.Canceled) {
			t.Errorf("Put returned %v", err)
		}
		return err
	}))
}
