package calendars

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"reflect"
	"slices"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/protocol/membudget"
	"github.com/quorumail/quorumail/store"
)

// batch is one /set. Its changes are one command, unless they are too many for one.
type batch struct {
	*service
	call     *jmapd.Call
	typeName string
	args     *jmap.SetArgs
	res      *jmap.SetResult

	// create and update return the properties that the client does not know.
	create  func(x *session, record jmap.Object) (jmap.Object, error)
	change  func(x *session, id string, patch jmap.Patch) (jmap.Object, error)
	destroy func(x *session, id string) error // nil: the caller does that

	granted    []grant // by the current attempt
	announced  map[grant]bool
	hasChanged bool // a command has been committed
}

// step is the change of one record.
type step struct {
	name     string // a creation id or an id
	do       func(*session) (jmap.Object, error)
	succeed  func(jmap.Object)
	refusals *map[string]*jmap.SetError
}

// outcome is the result of a step in a transaction that is not committed yet.
type outcome struct {
	changed jmap.Object
	refusal *jmap.SetError
}

var errUnannounced = errors.New("a share has not been announced")

func (s *service) newBatch(c *jmapd.Call, typeName string, args *jmap.SetArgs) *batch {
	return &batch{service: s, call: c, typeName: typeName, args: args, res: &jmap.SetResult{AccountID: args.AccountID}, announced: map[grant]bool{}}
}

func (b *batch) steps() (steps []step) {
	res, resolve := b.res, b.call.Resolve
	for _, name := range slices.Sorted(maps.Keys(b.args.Create)) {
		steps = append(steps, step{name, func(x *session) (jmap.Object, error) { return b.createRecord(x, name) },
			func(o jmap.Object) { jmap.Put(&res.Created, name, o) }, &res.NotCreated})
	}
	for _, id := range slices.Sorted(maps.Keys(b.args.Update)) {
		steps = append(steps, step{id, func(x *session) (jmap.Object, error) { return b.change(x, resolve(id), b.args.Update[id]) },
			func(o jmap.Object) { jmap.Put(&res.Updated, resolve(id), o) }, &res.NotUpdated})
	}
	for _, id := range b.args.Destroy {
		if b.destroy != nil {
			steps = append(steps, step{id, func(x *session) (jmap.Object, error) { return nil, b.destroy(x, resolve(id)) },
				func(jmap.Object) { res.Destroyed = append(res.Destroyed, resolve(id)) }, &res.NotDestroyed})
		}
	}
	return steps
}

func (b *batch) createRecord(x *session, name string) (jmap.Object, error) {
	raw := b.args.Create[name]
	if err := x.scratch.Need(4 * membudget.MeasureJSON(raw).DecodedBytes()); err != nil {
		return nil, err
	}
	var record jmap.Object
	if json.Unmarshal(raw, &record) != nil || record == nil {
		return nil, jmap.Refuse("invalidProperties", "a record must be an object")
	}
	changed, err := b.create(x, record)
	if id, _ := changed["id"].(string); err == nil {
		b.call.Created(name, id)
	}
	return changed, err
}

// run carries out the steps.
func (b *batch) run(ctx context.Context) error {
	steps := b.steps()
	for most, isFirst := len(steps), true; len(steps) > 0 || isFirst; {
		outcomes, err := b.commit(ctx, steps[:min(most, len(steps))], isFirst)
		switch refusal := asSetError(err); {
		case errors.Is(err, errUnannounced):
			if err := b.announce(ctx); err != nil {
				return b.failed(err)
			}
			continue
		case refusal != nil && min(most, len(steps)) > 1: // the command as a whole was refused: find out for which step
			most = 1
			continue
		case refusal != nil && len(outcomes) == 1:
			outcomes[0].refusal = refusal
		case err != nil:
			return b.failed(err)
		}
		for i, o := range outcomes {
			if o.refusal != nil {
				jmap.Put(steps[i].refusals, b.call.Resolve(steps[i].name), o.refusal)
			} else {
				steps[i].succeed(o.changed)
				b.hasChanged = true
			}
		}
		steps, isFirst = steps[len(outcomes):], false
	}
	return nil
}

// commit carries out as many steps as fit into one command.
func (b *batch) commit(ctx context.Context, steps []step, isFirst bool) (outcomes []outcome, err error) {
	err = b.update(ctx, b.call, func(x *session) (err error) {
		b.forget(steps[:len(outcomes)])
		if outcomes, b.granted = nil, nil; isFirst {
			if b.res.OldState, err = x.state(b.typeName); err != nil {
				return err
			} else if err := b.args.CheckState(b.res.OldState); err != nil {
				return err
			}
		}
		for len(outcomes) < len(steps) && !x.tx.IsFull() {
			o, err := b.try(ctx, x, steps[len(outcomes)])
			if err != nil {
				return err
			}
			outcomes = append(outcomes, o)
		}
		if slices.ContainsFunc(b.granted, func(g grant) bool { return !b.announced[g] }) {
			return errUnannounced
		}
		return nil
	})
	if err != nil {
		b.forget(steps[:len(outcomes)])
	}
	return outcomes, err
}

func (b *batch) try(ctx context.Context, x *session, s step) (o outcome, err error) {
	err = x.tx.Atomically(func() (err error) {
		o.changed, err = s.do(x)
		return err
	})
	x.patches.Release()
	if o.refusal = asSetError(err); o.refusal == nil && err != nil {
		return o, err
	}
	reported, err := jmap.Marshal(o.changed)
	return o, errors.Join(err, ctx.Err(), b.call.Memory().Grow(membudget.MeasureJSON(reported).DecodedBytes()))
}

// forget takes back the creation ids of steps that were not committed.
func (b *batch) forget(steps []step) {
	for _, s := range steps {
		if s.refusals == &b.res.NotCreated {
			b.call.Created(s.name, "")
		}
	}
}

// failed returns the error of the method (RFC 8620 §3.6.2).
func (b *batch) failed(err error) error {
	if b.hasChanged {
		return errors.Join(store.ErrUnknownOutcome, errors.New(err.Error()))
	}
	return err
}

func (b *batch) finish() (*jmap.SetResult, error) {
	x, err := b.open(b.call)
	if err == nil {
		b.res.NewState, err = x.state(b.typeName)
	}
	if err != nil {
		return nil, b.failed(err)
	}
	return b.res, nil
}

// differences returns the properties of a record that are not as the client wanted them, or nil.
func differences(want, got jmap.Object) (changed jmap.Object) {
	for _, o := range []jmap.Object{want, got} {
		for name := range o {
			if !reflect.DeepEqual(want[name], got[name]) {
				jmap.Put(&changed, name, got[name])
			}
		}
	}
	return changed
}
