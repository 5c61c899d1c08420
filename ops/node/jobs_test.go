package node

import (
	"context"
	"errors"
	"slices"
	"testing"

	"github.com/quorumail/quorumail/internal/pause"
	"github.com/quorumail/quorumail/ops/node/internal/outside"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/state/statetest"
)

func declaredJobs() (all []job) {
	for _, f := range features() {
		all = append(all, f.jobs...)
	}
	return all
}

func TestEveryJobDeclaresItsEffect(t *testing.T) {
	pauses := map[string]bool{}
	for _, j := range declaredJobs() {
		p := j.effect.pause
		if j.name == "" || j.where == 0 || j.runner == nil || p == nil && j.effect.whyItRuns == "" {
			t.Errorf("job %q needs a name, a placement, an effect and a runner", j.name)
		}
		if p == nil {
			continue
		}
		if pauses[p.Name] = true; !slices.Contains(outside.Jobs(), p) {
			t.Errorf("a restore would not pause job %q: add it to outside.Jobs", j.name)
		}
		if own := p.Waits != nil; own == (p.HasWork != nil) || own != (p.Command != "" || p.Release != nil) {
			t.Errorf("job %q needs either HasWork, or Waits with a way to resume", j.name)
		}
	}
	if len(pauses) != len(outside.Jobs()) {
		t.Errorf("outside.Jobs has %d jobs, but the features declare these: %v", len(outside.Jobs()), pauses)
	}
}

func TestJobsWithInheritedWorkWaitUntilResumed(t *testing.T) {
	s := statetest.New(t)
	ended, cancel := context.WithCancel(t.Context())
	cancel() // so that a job that waits returns at once
	expect := func(j job, when string, waits bool, err error) {
		t.Helper()
		started := false
		err = errors.Join(err, j.effect.guard(s.Machine, func(context.Context) error { started = true; return nil })(ended))
		refusal := j.effect.pause.CheckLocal(s)
		if err != nil || errors.Is(refusal, store.ErrInvalid) != waits || started == (waits && j.effect.whole) {
			t.Errorf("%s %s: started %v, refusal %v, error %v", j.name, when, started, refusal, err)
		}
	}
	for _, j := range declaredJobs() {
		p := j.effect.pause
		if p == nil {
			continue
		}
		if expect(j, "without work", false, pause.Inherited(s.Machine, outside.Jobs())); p.HasWork == nil {
			continue
		}
		for when, hasWork := range map[string]func(*state.View) (bool, error){
			"with work":         func(*state.View) (bool, error) { return true, nil },
			"with damaged data": func(*state.View) (bool, error) { return false, errors.New("damaged") },
		} {
			expect(j, when, true, pause.Inherited(s.Machine, []*pause.Job{{Name: p.Name, HasWork: hasWork}}))
			expect(j, "after its resumption", false, p.Resume(t.Context(), s))
		}
	}
}
