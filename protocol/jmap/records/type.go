package records

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/protocol/membudget"
	"github.com/quorumail/quorumail/store/state"
)

// Type is a JMAP data type whose records lie in a Table. Get, Changes, Set, Query and QueryChanges fit jmapd.Handle. Every function may be nil.
type Type struct {
	Table
	// Properties are all that a record can have besides "id"; nil: any. What else Check leaves in a record is kept and not shown.
	Properties []string
	// ServerSet cannot be given or changed by clients, Immutable only not changed.
	ServerSet, Immutable []string

	// Given are records that an account has without having made them, each with its "id". They can be updated, and not destroyed.
	Given func(context.Context, *jmapd.Call) ([]jmap.Object, error)
	// Hides keeps a record from a call, as if there were none. Changes does not heed it.
	Hides func(c *jmapd.Call, record jmap.Object) bool
	// Check looks at a record before it is stored, and completes it; old is nil for a new one. It may run again, so it has no other effect. It
	// refuses with a *jmap.SetError.
	Check func(ctx context.Context, c *jmapd.Call, old, record jmap.Object) error
	// CheckDestroy is the same for a record that is to go.
	CheckDestroy func(ctx context.Context, c *jmapd.Call, record jmap.Object) error
	// Start begins each try of a /set, and Finish ends it. They are for rules that span several records.
	Start  func(*state.View, *Tx) error
	Finish func(*jmap.SetResult) error

	// Expand, Save and Destroy are for types that keep a part of a record outside the table. Expand
	// adds that part to a record that is about to be shown or updated; it may leave out what is not
	// among the properties (nil: all). Save and Destroy take the place of Tx.Put and Tx.Delete.
	Expand  func(c *jmapd.Call, v *state.View, record jmap.Object, properties []string) error
	Save    func(id string, old, record jmap.Object) error
	Destroy func(id string) error

	// Condition makes the test of a filter's condition, as jmap.CompileFilter wants it.
	Condition func(name string, value json.RawMessage) (func(jmap.Object) bool, error)
	// SortKeys give the text by which records are ordered, for each property that they can be sorted by.
	SortKeys map[string]func(jmap.Object) string
}

// snapshot is an account's records at one moment.
type snapshot struct {
	*Type
	call  *jmapd.Call
	view  *state.View
	given []jmap.Object
	now   position
}

func (t *Type) open(ctx context.Context, c *jmapd.Call) (s *snapshot, err error) {
	s = &snapshot{Type: t, call: c, view: c.View()}
	if t.Given != nil {
		if s.given, err = t.Given(ctx, c); err != nil {
			return nil, err
		}
	}
	cluster, err := s.view.Cluster()
	if err != nil {
		return nil, err
	}
	// A cluster that was restored from a backup has a new id, and gives out revisions again that clients have seen.
	s.now.epoch = jmap.Digest(cluster.ClusterId, s.given)
	s.now.revision, err = t.Revision(s.view, c.Account)
	return s, err
}

func find(list []jmap.Object, id any) jmap.Object {
	if i := slices.IndexFunc(list, func(record jmap.Object) bool { return record["id"] == id }); i >= 0 {
		return list[i]
	}
	return nil
}

// each calls f for all records that the call may see, the given ones first.
func (s *snapshot) each(ctx context.Context, f func(jmap.Object) error) error {
	show := func(record jmap.Object) error {
		if s.hidden(record) {
			return nil
		}
		return f(record)
	}
	for _, record := range s.given {
		stored, err := s.view.Memo(s.call.Account, s.Kind, []byte(keyRecord+record["id"].(string)))
		if stored == nil && err == nil {
			err = show(record)
		}
		if err != nil {
			return err
		}
	}
	return s.Each(ctx, s.view, s.call.Account, show)
}

// one returns the record of an id, or nil if the call sees none.
func (s *snapshot) one(scratch *membudget.Scratch, id string) (jmap.Object, error) {
	stored, err := s.view.Memo(s.call.Account, s.Kind, []byte(keyRecord+id))
	record := find(s.given, id)
	if stored != nil {
		record, err = decodeWithin(scratch, id, stored.Value)
	}
	if record == nil || err != nil || s.hidden(record) {
		return nil, err
	}
	return record, nil
}

func (s *snapshot) expand(record jmap.Object, properties []string) error {
	if s.Expand == nil {
		return nil
	}
	return s.Expand(s.call, s.view, record, properties)
}

func (s *snapshot) hidden(record jmap.Object) bool { return s.Hides != nil && s.Hides(s.call, record) }

// State is that of the type in the call's account.
func (t *Type) State(ctx context.Context, c *jmapd.Call) (string, error) {
	s, err := t.open(ctx, c)
	if err != nil {
		return "", err
	}
	return s.now.String(), nil
}

// List is all records of the call's account, the given ones too.
func (t *Type) List(ctx context.Context, c *jmapd.Call) ([]jmap.Object, error) {
	s, err := t.open(ctx, c)
	if err != nil {
		return nil, err
	}
	var list []jmap.Object
	err = s.each(ctx, func(record jmap.Object) error { list = append(list, record); return nil })
	return list, err
}

// Get is RFC 8620 §5.1. Each item of the result's list is a jmap.Object.
func (t *Type) Get(ctx context.Context, c *jmapd.Call, args *jmap.GetArgs) (*jmap.GetResult, error) {
	return t.get(ctx, c, args, func(record any, raw json.RawMessage) (any, int64) {
		return record, membudget.MeasureJSON(raw).DecodedBytes()
	})
}

// GetEncoded is Get with a json.RawMessage for each record, which can take a hundredth of the
// memory. It is for types whose records clients can shape freely.
func (t *Type) GetEncoded(ctx context.Context, c *jmapd.Call, args *jmap.GetArgs) (*jmap.GetResult, error) {
	return t.get(ctx, c, args, func(_ any, raw json.RawMessage) (any, int64) { return raw, 0 })
}

// listItem chooses between a record and its JSON, and returns the memory that the choice takes
// besides the JSON.
type listItem func(record any, raw json.RawMessage) (item any, sizeBytes int64)

func (t *Type) get(ctx context.Context, c *jmapd.Call, args *jmap.GetArgs, item listItem) (*jmap.GetResult, error) {
	s, err := t.open(ctx, c)
	if err != nil {
		return nil, err
	}
	res, err := args.Answer(s.now.String(), nil, t.Properties)
	if err != nil {
		return nil, err
	}
	res.NotFound = nil
	add := func(record jmap.Object) error {
		if err := s.expand(record, args.Properties); err != nil {
			return err
		}
		return t.addTo(res, c.Memory(), args.Properties, record, item)
	}
	if args.IDs == nil {
		return res, s.each(ctx, add)
	}
	scratch := c.Memory().Scratch()
	for _, id := range args.IDs {
		record, err := s.one(&scratch, id)
		if record != nil {
			err = add(record)
		} else {
			res.NotFound = append(res.NotFound, id)
		}
		if err != nil {
			return nil, err
		}
	}
	return res, nil
}

// addTo adds some properties of a record to a result.
func (t *Type) addTo(res *jmap.GetResult, lease *membudget.Lease, properties []string, record jmap.Object, item listItem) error {
	if len(res.List) == jmap.MaxGet {
		return jmap.Fail("requestTooLarge", "there are more than %d records: request them by id", jmap.MaxGet)
	}
	one, err := (&jmap.GetArgs{Properties: properties}).Answer("", []jmap.Object{record}, t.Properties)
	if err != nil {
		return err
	}
	raw, err := jmap.Marshal(one.List[0])
	if err != nil {
		return err
	}
	listed, sizeBytes := item(one.List[0], raw)
	res.List = append(res.List, listed)
	return lease.Grow(sizeBytes + 2*int64(len(raw))) // the answer is a copy
}
