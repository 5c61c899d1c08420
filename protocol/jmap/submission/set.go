package submission

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/protocol/jmap/records"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

type setArgs struct {
	jmap.SetArgs
	OnSuccessUpdateEmail  map[string]jmap.Patch `json:"onSuccessUpdateEmail"`
	OnSuccessDestroyEmail []string              `json:"onSuccessDestroyEmail"`
}

// setter is one call of EmailSubmission/set.
type setter struct {
	*Service
	call   *jmapd.Call
	res    *jmap.SetResult
	emails map[string]string // of the submissions whose change succeeded, by their ids and by "#" and their creation ids
}

// set is RFC 8621 §7.5. Each submission is a command of its own.
func (s *Service) set(ctx context.Context, c *jmapd.Call, args *setArgs) (*jmap.SetResult, error) {
	old, err := s.submissions.State(ctx, c)
	if err = cmp.Or(err, args.CheckState(old)); err != nil {
		return nil, err
	}
	defer s.followed.soon(c.Account)
	x := &setter{Service: s, call: c, res: &jmap.SetResult{AccountID: args.AccountID, OldState: old}, emails: map[string]string{}}
	if err = x.changeAll(ctx, args); err == nil {
		x.res.NewState, err = s.submissions.State(ctx, c)
	}
	if err != nil && len(x.emails) > 0 { // any other error would say that nothing was sent
		return nil, fmt.Errorf("%w: %v", store.ErrUnknownOutcome, err)
	}
	x.changeEmails(args)
	return x.res, err
}

func (x *setter) changeAll(ctx context.Context, args *setArgs) (err error) {
	step := func(refusals *map[string]*jmap.SetError, id string, do func() error) {
		if err == nil {
			err = jmapd.Refused(refusals, id, do())
		}
	}
	for _, name := range slices.Sorted(maps.Keys(args.Create)) {
		step(&x.res.NotCreated, name, func() error { return x.create(ctx, name, args.Create[name]) })
	}
	for name, patch := range args.Update {
		id := x.call.Resolve(name)
		step(&x.res.NotUpdated, id, func() error { return x.update(ctx, id, patch) })
	}
	for _, name := range args.Destroy {
		id := x.call.Resolve(name)
		step(&x.res.NotDestroyed, id, func() error { return x.destroy(ctx, id) })
	}
	return err
}

// changeEmails asks for the implicit Email/set.
func (x *setter) changeEmails(args *setArgs) {
	emailOf := func(name string) string { return cmp.Or(x.emails[name], x.emails[x.call.Resolve(name)]) }
	then := jmap.SetArgs{AccountID: args.AccountID}
	for _, name := range slices.Sorted(maps.Keys(args.OnSuccessUpdateEmail)) {
		if id := emailOf(name); id != "" {
			patch := jmap.Patch{}
			maps.Copy(patch, then.Update[id])
			maps.Copy(patch, args.OnSuccessUpdateEmail[name])
			jmap.Put(&then.Update, id, patch)
		}
	}
	for _, name := range args.OnSuccessDestroyEmail {
		if id := emailOf(name); id != "" {
			then.Destroy = append(then.Destroy, id)
		}
	}
	if len(then.Update)+len(then.Destroy) > 0 {
		x.call.Then("Email/set", then)
	}
}

func (x *setter) create(ctx context.Context, creationID string, raw json.RawMessage) error {
	var given map[string]json.RawMessage
	if json.Unmarshal(raw, &given) != nil {
		return jmap.Refuse("invalidProperties", "a submission must be an object")
	}
	sending := &sending{Service: x.Service, call: x.call}
	if err := sending.setProperties(given); err != nil {
		return sending.withAllInvalid(ctx, err)
	}
	done, err := sending.sendOnce(ctx)
	if err != nil {
		return sending.withAllInvalid(ctx, err)
	}
	x.emails[done.ID], x.emails["#"+creationID] = sending.EmailID, sending.EmailID
	x.call.Created(creationID, done.ID)
	jmap.Put(&x.res.Created, creationID, jmap.Object{"id": done.ID, "threadId": done.ThreadID, "sendAt": done.SendAt, "undoStatus": done.UndoStatus})
	return nil
}

// change calls f with a submission as the queues have left it.
func (x *setter) change(ctx context.Context, id string, f func(*records.Tx, *record) error) error {
	return x.transact(ctx, x.call.Account, func(v *state.View, tx *records.Tx) error {
		r, err := x.read(v, x.call.Account, id)
		if err != nil {
			return err
		}
		if _, err := r.catchUp(v, x.call.Account); err != nil {
			return err
		}
		if err = f(tx, r); err == nil {
			x.emails[id] = r.EmailID
		}
		return err
	})
}

func (x *setter) update(ctx context.Context, id string, patch jmap.Patch) error {
	err := x.change(ctx, id, func(tx *records.Tx, r *record) error {
		if cancel, err := x.cancels(r, patch); err != nil || !cancel {
			return err
		}
		return x.recall(ctx, tx, r)
	})
	if err == nil {
		jmap.Put(&x.res.Updated, id, nil)
	}
	return err
}

// cancels tells whether a patch makes the one change that is allowed. It may repeat what the record says (RFC 8620 §5.3).
func (x *setter) cancels(r *record, patch jmap.Patch) (bool, error) {
	old, oldErr := convert[jmap.Object](r)
	wanted, err := convert[jmap.Object](r)
	if err := cmp.Or(oldErr, err); err != nil {
		return false, err
	}
	var invalid []string
	known := jmap.Patch{}
	for _, path := range slices.Sorted(maps.Keys(patch)) {
		if name, _, _ := strings.Cut(path, "/"); name == "id" || slices.Contains(x.submissions.Properties, name) {
			known[path] = patch[path]
		} else {
			invalid = append(invalid, name)
		}
	}
	if err := known.Apply(wanted); err != nil {
		return false, err
	}
	for _, name := range slices.Sorted(maps.Keys(old)) {
		if !reflect.DeepEqual(old[name], wanted[name]) && (name != "undoStatus" || wanted[name] != canceled) {
			invalid = append(invalid, name)
		}
	}
	return wanted["undoStatus"] != r.UndoStatus, jmap.InvalidProperties(slices.Compact(invalid), `only undoStatus can be changed, to "canceled"`)
}

func (x *setter) recall(ctx context.Context, tx *records.Tx, r *record) error {
	tooLate := jmap.Refuse("cannotUnsend", "the message has already been sent")
	if r.UndoStatus != pending {
		return tooLate
	}
	r.cancel()
	if err := put(tx, r); err != nil {
		return err
	}
	memos, err := tx.Memos()
	if err != nil {
		return err
	}
	account := x.call.Account
	op := &storepb.QueueRecall{QueueId: r.queueID(), Account: uint64(account), Entries: uint32(r.Unrouted), Memos: append(memos, r.clearMarks(account)...)}
	_, err = x.cfg.Store.Propose(ctx, func(c *storepb.Command) { c.Op = &storepb.Command_QueueRecall{QueueRecall: op} })
	if errors.Is(err, store.ErrNotFound) {
		return tooLate
	}
	return err
}

// destroy leaves the message on its way. RFC 8621 §7.5 lets it refuse, as it does where the record is all that shows and counts mail that is to go out later.
func (x *setter) destroy(ctx context.Context, id string) error {
	err := x.change(ctx, id, func(tx *records.Tx, r *record) error {
		if r.HeldBytes > 0 {
			return jmap.Refuse("forbidden", "the message is scheduled to be sent: cancel it first")
		}
		if err := tx.Delete(id); err != nil {
			return err
		}
		return x.commit(ctx, tx)
	})
	if err == nil {
		x.res.Destroyed = append(x.res.Destroyed, id)
	}
	return err
}
