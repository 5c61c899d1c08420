package scripts

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"golang.org/x/text/unicode/norm"

	"github.com/quorumail/quorumail/protocol/sieve"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state/statetest"
	"github.com/quorumail/quorumail/store/storepb"
)

type rig struct {
	*Keeper
	t     *testing.T
	state *statetest.Alone
	an    store.AccountID
	told  []string
}

func newRig(t *testing.T) *rig {
	r := &rig{t: t, state: statetest.New(t)}
	r.an = store.AccountID(r.state.AddAccount("an@example.org"))
	r.Keeper = New(Config{Store: r.state, Announce: func(_ context.Context, _ *storepb.Account, to []string, memos []*storepb.MemoChange) error {
		r.state.Do(&storepb.Command{Op: &storepb.Command_ChangeMemos{ChangeMemos: &storepb.ChangeMemos{Changes: memos}}})
		r.told = append(r.told, to...)
		return nil
	}})
	return r
}

func (r *rig) want(want, got error) {
	r.t.Helper()
	if !errors.Is(got, want) {
		r.t.Fatalf("got %v, want %v", got, want)
	}
}

func (r *rig) put(name, text string) error { return r.Put(r.t.Context(), r.an, name, []byte(text)) }

func (r *rig) lists(want string) {
	r.t.Helper()
	list, err := r.List(r.t.Context(), r.an)
	var got []string
	for _, s := range list {
		got = append(got, fmt.Sprint(s.ID, " ", s.Name, " ", s.Active))
	}
	if err != nil || strings.Join(got, ", ") != want {
		r.t.Fatalf("the scripts are %q, %v; want %s", got, err, want)
	}
}

func (r *rig) plan() Plan {
	v := r.state.View()
	defer v.Close()
	p, err := r.ToRun(v, r.an)
	r.want(nil, err)
	return p
}

func TestLifeOfAScript(t *testing.T) {
	r, ctx := newRig(t), t.Context()
	r.want(nil, r.put("lọc", "keep;"))
	r.want(nil, r.put("a", "stop;"))
	r.want(nil, r.Activate(ctx, r.an, "a"))
	r.want(nil, r.Activate(ctx, r.an, norm.NFD.String("lọc")))
	r.want(store.ErrNotFound, r.Activate(ctx, r.an, "none"))
	r.want(store.ErrExists, r.Rename(ctx, r.an, "lọc", "a"))
	r.want(nil, r.Rename(ctx, r.an, "lọc", "b"))
	r.want(nil, r.put("b", "discard;"))
	r.lists("S2 a false, S1 b true")
	if e, ok := errors.AsType[*sieve.Error](r.put("b", "keep;\nfileinto;")); !ok || e.Line != 2 {
		t.Errorf("a mistake in line 2 gives %v", e)
	}
	if text, err := r.Get(ctx, r.an, "b"); string(text) != "discard;" {
		t.Errorf("the text is %q, %v", text, err)
	}
	r.want(ErrActive, r.Delete(ctx, r.an, "b"))
	r.want(nil, r.Delete(ctx, r.an, "a"))
	r.want(nil, r.Activate(ctx, r.an, ""))
	r.want(nil, r.put("a", "stop;"))
	r.lists("S3 a false, S1 b false")
}

func TestLimits(t *testing.T) {
	r := newRig(t)
	for _, name := range []string{"", "a\nb", "a\u2028", "\xff", strings.Repeat("x", MaxNameBytes+1)} {
		r.want(ErrName, r.put(name, "keep;"))
	}
	longest := "keep;" + strings.Repeat(" ", MaxScriptBytes-5)
	r.want(store.ErrTooLarge, r.put("0", longest+" "))
	r.want(store.ErrTooLarge, r.HaveSpace(t.Context(), r.an, "0", MaxScriptBytes+1))
	for i := range MaxScripts {
		r.want(nil, r.put(fmt.Sprint(i), "keep;"))
	}
	r.want(store.ErrOverQuota, r.put("more", "keep;"))
	r.want(nil, r.put("0", longest))
}

func TestAnEditAtAnotherNodeIsNotLost(t *testing.T) {
	r := newRig(t)
	r.state.Before = func(*storepb.Command) { r.want(nil, r.put("other", "keep;")) }
	r.want(nil, r.put("mine", "keep;"))
	r.lists("S2 mine false, S1 other false")
}

func TestNothingIsSavedBeforeEveryNodeWouldObeyIt(t *testing.T) {
	r := newRig(t)
	r.want(ErrUpgrading, r.Edit(t.Context(), r.an, func(d *Draft) error {
		d.clusterVersion = store.FormatSieve - 1
		return d.Put("a", []byte("keep;"))
	}))
	r.lists("")
}

func TestThePlanFollowsChanges(t *testing.T) {
	r, ctx := newRig(t), t.Context()
	r.want(nil, r.put("vacation", "keep;"))
	r.want(nil, r.Put(ctx, Site, "shared", []byte("keep;")))
	if p := r.plan(); !p.Empty() {
		t.Fatalf("nothing is active, and the plan is %+v", p)
	}
	r.want(nil, r.Activate(ctx, r.an, "vacation"))
	own := r.plan().Own.Script
	r.want(nil, r.Put(ctx, Site, After, []byte("keep;")))
	r.want(nil, r.SetVacation(ctx, r.an, Vacation{Enabled: true}))
	if p := r.plan(); p.Own.Script != own || p.Vacation.Script == own || p.After.Name != "site/after" || p.Before != nil || p.Forward != nil {
		t.Errorf("the plan is %+v", p)
	}
	r.want(nil, r.put("vacation", "discard;"))
	r.want(nil, r.SetVacation(ctx, r.an, Vacation{Text: "kept for next time"}))
	if p := r.plan(); p.Own.Script == own || p.Vacation != nil {
		t.Errorf("the plan is stale: %+v", p)
	}
}

func TestTheCacheIsBounded(t *testing.T) {
	var c cache
	for i := range 100 {
		c.put(fmt.Sprint(i/2), compiled{weight: maxCacheWeight / 8})
	}
	if len(c.entries) != 8 || c.weight != maxCacheWeight {
		t.Errorf("%d entries weigh %d", len(c.entries), c.weight)
	}
}

func TestTheOwnerHearsOfEachNewAddress(t *testing.T) {
	r := newRig(t)
	for _, step := range []struct{ name, script, told string }{
		{"a", `if size :over 1M { redirect "x@far.test"; }`, "x@far.test"},
		{"a", `redirect "x@far.test"; keep;`, ""},
		{"b", `require "enotify"; redirect "x@far.test"; notify "mailto:y@far.test";`, "mailto:y@far.test"},
		{"a", `require "variables"; set "to" "x@far.test"; redirect "${to}";`, "${to}"},
		{"a", `require "variables"; set "to" "z@far.test"; redirect "${to}";`, "${to}"},
	} {
		r.told = nil
		if r.want(nil, r.put(step.name, step.script)); !slices.Equal(r.told, strings.Fields(step.told)) {
			t.Errorf("%s: told of %q", step.script, r.told)
		}
	}
}
