package mail

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// proposeTimeout bounds the wait for one command. A request has much longer, but its client is better off at another node by then.
const proposeTimeout = 20 * time.Second

// setter is a call that changes an account.
type setter struct {
	*account
	result jmap.SetResult
	// condition is ifInState. It goes with the first command that is carried out, so of two calls in the same state only one does anything.
	condition *storepb.Unchanged
	changed   bool
}

// begin takes the state of the type, and the condition that it stays so.
func (a *account) begin(ifInState *string, state string, same *storepb.Unchanged) (*setter, error) {
	if a.ReadOnly() {
		return nil, jmap.Fail("accountReadOnly", "this account is shared read-only")
	}
	s := &setter{account: a, result: jmap.SetResult{AccountID: a.id(), OldState: state}}
	if ifInState != nil {
		s.condition, same.Account = same, uint64(a.Owner)
	}
	return s, (&jmap.SetArgs{IfInState: ifInState}).CheckState(state)
}

func (s *setter) propose(ctx context.Context, fill func(*storepb.Command)) (*storepb.Result, error) {
	ctx, cancel := context.WithTimeout(ctx, proposeTimeout)
	defer cancel()
	return s.outcome(s.call.Store.Propose(ctx, func(c *storepb.Command) {
		fill(c)
		c.Guest = s.guest()
	}))
}

// outcome takes note of what came of a command, and goes on to the moment after it.
func (s *setter) outcome(res *storepb.Result, err error) (*storepb.Result, error) {
	if s.condition != nil && errors.Is(err, store.ErrConflict) {
		return nil, jmap.Fail("stateMismatch", "the account state has changed")
	}
	if err == nil {
		s.condition, s.changed = nil, true
	}
	return res, errors.Join(err, s.refresh())
}

// refuse notes an error about one record. It returns any other, which ends the call.
func (s *setter) refuse(into *map[string]*jmap.SetError, id string, err error) error {
	if refusal := jmapd.AsSetError(err); refusal != nil {
		jmap.Put(into, id, refusal)
		return nil
	}
	if err != nil && s.changed {
		return errors.Join(store.ErrUnknownOutcome, err) // any other error would say that nothing was done (RFC 8620 §3.6.2)
	}
	return err
}

// createEach makes records in the order of ids.
func (s *setter) createEach(ids []string, create func(id string) (jmap.Object, error)) error {
	for _, id := range ids {
		if object, err := create(id); err == nil {
			jmap.Put(&s.result.Created, id, object)
			s.call.Created(id, object["id"].(string))
		} else if err := s.refuse(&s.result.NotCreated, id, err); err != nil {
			return err
		}
	}
	return nil
}

// reported is the set of the records that the answer names as changed.
func (s *setter) reported() jmap.Object {
	own := asSet(slices.Concat(sortedKeys(s.result.Updated), s.result.Destroyed))
	for _, object := range s.result.Created {
		own[object["id"].(string)] = true
	}
	return own
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }

// onlyChanged refuses a record in which other properties than some are not as before. A client may send back what it cannot change (RFC 8620 §5.3).
func onlyChanged(before, after jmap.Object, mutable ...string) error {
	all := slices.Compact(slices.Sorted(slices.Values(slices.Concat(sortedKeys(after), sortedKeys(before)))))
	changed := slices.DeleteFunc(all, func(p string) bool { return slices.Contains(mutable, p) || sameJSON(before[p], after[p]) })
	return jmap.InvalidProperties(changed, "only "+strings.Join(mutable, ", ")+" can be changed")
}

func sameJSON(a, b any) bool { return reflect.DeepEqual(asDecoded(a), asDecoded(b)) }

// asDecoded is a copy of a value in the types that encoding/json reads.
func asDecoded[T any](value T) (decoded T) {
	raw, _ := json.Marshal(value) // it came from a client, or could go to one
	_ = json.Unmarshal(raw, &decoded)
	return decoded
}
