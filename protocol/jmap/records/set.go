package records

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
	"github.com/quorumail/quorumail/store/record"
)

// Set is RFC 8620 §5.3. All that it does is one command.
func (t *Type) Set(ctx context.Context, c *jmapd.Call, args *jmap.SetArgs) (res *jmap.SetResult, err error) {
	held := c.Memory().Held()
	err = record.Retry(ctx, func() (err error) {
		c.Memory().Settle(held)
		if res, err = t.trySet(ctx, c, args); err != nil {
			for creationID := range args.Create {
				c.Created(creationID, "")
			}
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	return res, nil
}

// setter is one try of a /set.
type setter struct {
	*snapshot
	tx      *Tx
	res     *jmap.SetResult
	scratch membudget.Scratch // for the copies of one record
}

// workCopies is how many decoded copies of a record exist while it is saved.
const workCopies = 4

func (t *Type) trySet(ctx context.Context, c *jmapd.Call, args *jmap.SetArgs) (*jmap.SetResult, error) {
	before, err := t.open(ctx, c)
	if err != nil {
		return nil, err
	}
	state := before.now.String()
	if err := args.CheckState(state); err != nil {
		return nil, err
	}
	s := &setter{snapshot: before, scratch: c.Memory().Scratch(), res: &jmap.SetResult{AccountID: args.AccountID, OldState: state}}
	if s.tx, err = t.Begin(s.view, c.Account); err != nil {
		return nil, err
	}
	if err := s.changeAll(ctx, args); err != nil {
		return nil, err
	}
	s.now.revision, err = s.tx.Commit(ctx, c.Store)
	s.res.NewState = s.now.String()
	return s.res, err
}

func (s *setter) changeAll(ctx context.Context, args *jmap.SetArgs) error {
	if s.Start != nil {
		if err := s.Start(s.view, s.tx); err != nil {
			return err
		}
	}
	for _, name := range slices.Sorted(maps.Keys(args.Create)) {
		if err := jmapd.Refused(&s.res.NotCreated, name, s.create(ctx, name, args.Create[name])); err != nil {
			return err
		}
	}
	for _, name := range slices.Sorted(maps.Keys(args.Update)) {
		id := s.call.Resolve(name)
		if err := jmapd.Refused(&s.res.NotUpdated, id, s.update(ctx, id, args.Update[name])); err != nil {
			return err
		}
	}
	for _, name := range args.Destroy {
		id := s.call.Resolve(name)
		if err := jmapd.Refused(&s.res.NotDestroyed, id, s.destroy(ctx, id)); err != nil {
			return err
		}
	}
	if s.Finish != nil {
		return s.Finish(s.res)
	}
	return nil
}

func (s *setter) create(ctx context.Context, creationID string, raw json.RawMessage) error {
	if err := s.reserve(membudget.MeasureJSON(raw).DecodedBytes()); err != nil {
		return err
	}
	var record jmap.Object
	if json.Unmarshal(raw, &record) != nil || record == nil {
		return jmap.Refuse("invalidProperties", "a record must be an object")
	}
	id := NewID()
	added, err := s.save(ctx, id, nil, record)
	if err == nil {
		jmap.Put(&s.res.Created, creationID, added)
		s.call.Created(creationID, id)
	}
	return err
}

func (s *setter) update(ctx context.Context, id string, patch jmap.Patch) error {
	var patchBytes int64
	for _, raw := range patch {
		patchBytes += membudget.MeasureJSON(raw).DecodedBytes()
	}
	old, err := s.existing(id, patchBytes)
	if err == nil {
		err = s.expand(old, nil)
	}
	if err != nil {
		return err
	}
	record := clone(old)
	if err := patch.Apply(record); err != nil {
		return err
	}
	added, err := s.save(ctx, id, old, record)
	if err == nil {
		jmap.Put(&s.res.Updated, id, added)
	}
	return err
}

func (s *setter) destroy(ctx context.Context, id string) error {
	record, err := s.existing(id, 0)
	if err != nil {
		return err
	}
	if find(s.given, id) != nil {
		return jmap.Refuse("forbidden", "this built-in record cannot be destroyed")
	}
	if s.CheckDestroy != nil {
		if err := s.CheckDestroy(ctx, s.call, record); err != nil {
			return err
		}
	}
	remove := s.Destroy
	if remove == nil {
		remove = s.tx.Delete
	}
	if err := remove(id); err != nil {
		return err
	}
	s.res.Destroyed = append(s.res.Destroyed, id)
	return nil
}

// reserve makes room for working on a record that takes so many bytes once it is decoded.
func (s *setter) reserve(decodedBytes int64) error { return s.scratch.Need(workCopies * decodedBytes) }

// existing reads a record, with room for it to grow by moreBytes.
func (s *setter) existing(id string, moreBytes int64) (jmap.Object, error) {
	value, _, err := s.tx.value(id)
	if err == nil {
		err = s.reserve(measure(value) + moreBytes)
	}
	if err != nil {
		return nil, err
	}
	if record, err := s.tx.Read(id); record != nil && !s.hidden(record) || err != nil {
		return record, err
	}
	if record := find(s.given, id); record != nil {
		return clone(record), nil
	}
	return nil, store.ErrNotFound
}

// save checks and stores what a client wants a record to be. It answers with the properties that are otherwise.
func (s *setter) save(ctx context.Context, id string, old, wanted jmap.Object) (added jmap.Object, err error) {
	record := clone(wanted)
	denied := slices.DeleteFunc(differing(old, wanted), func(name string) bool { return s.maySet(name, old == nil) })
	for _, name := range denied { // Check sees only changes that a client may make
		if record[name] = old[name]; old[name] == nil {
			delete(record, name)
		}
	}
	if record["id"] = id; s.Check != nil {
		err = s.Check(ctx, s.call, old, record)
	}
	if err := jmap.JoinInvalid(jmap.InvalidProperties(denied, "these properties do not exist, or cannot be set"), err); err != nil {
		return nil, err
	}
	record = clone(record)
	for _, name := range differing(wanted, record) {
		if name == "id" || s.has(name) {
			jmap.Put(&added, name, record[name])
		}
	}
	if len(differing(old, record)) == 0 {
		return added, nil
	}
	delete(record, "id")
	if err := s.keep(added, record); err != nil {
		return nil, err
	}
	if s.Save != nil {
		return added, s.Save(id, old, record)
	}
	return added, s.tx.Put(id, record)
}

// keep reserves what stays in memory of a saved record: its JSON, and the properties to report.
func (s *setter) keep(added, record jmap.Object) error {
	reported, _ := jmap.Marshal(added) // clone has encoded both
	stored, _ := jmap.Marshal(record)
	return s.call.Memory().Grow(membudget.MeasureJSON(reported).DecodedBytes() + int64(min(len(stored), s.MaxBytes)))
}

func (t *Type) has(name string) bool {
	return t.Properties == nil || slices.Contains(t.Properties, name)
}

func (t *Type) maySet(name string, isNew bool) bool {
	return name != "id" && t.has(name) && !slices.Contains(t.ServerSet, name) && (isNew || !slices.Contains(t.Immutable, name))
}

// differing are the properties that two records do not share; one that is missing is null.
func differing(a, b jmap.Object) []string {
	names := slices.AppendSeq(slices.Collect(maps.Keys(a)), maps.Keys(b))
	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool { return reflect.DeepEqual(a[name], b[name]) })
}

// clone is a deep copy, with the types that reading JSON gives.
func clone(record jmap.Object) (out jmap.Object) {
	raw, err := jmap.Marshal(record)
	if err = errors.Join(err, json.Unmarshal(raw, &out)); err != nil {
		panic(err) // a Check has put something in that is no JSON
	}
	return out
}
