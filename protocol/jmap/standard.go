package jmap

import (
	"encoding/json"
	"slices"
)

// List is written as [] when it is nil.
type List[T any] []T

// MarshalJSON implements json.Marshaler.
func (l List[T]) MarshalJSON() ([]byte, error) {
	if l == nil {
		return []byte("[]"), nil
	}
	return Marshal([]T(l))
}

// GetArgs are the arguments of a /get (RFC 8620 §5.1). A type that has more embeds them, as with all arguments here.
type GetArgs struct {
	AccountID  string   `json:"accountId"`
	IDs        []string `json:"ids"`        // nil: all
	Properties []string `json:"properties"` // nil: the type's usual ones
}

// GetResult is its answer.
type GetResult struct {
	AccountID string       `json:"accountId,omitempty"`
	State     string       `json:"state,omitempty"`
	List      List[any]    `json:"list"`
	NotFound  List[string] `json:"notFound"`
}

// Prepare implements Arguments.
func (a *GetArgs) Prepare(resolve func(string) string) error {
	if len(a.IDs) > MaxGet || len(a.Properties) > MaxGet {
		return Fail("requestTooLarge", "at most %d records and properties can be requested at once", MaxGet)
	}
	for i, id := range a.IDs {
		a.IDs[i] = resolve(id)
	}
	a.IDs, a.Properties = once(a.IDs), once(a.Properties)
	return nil
}

// Arguments are checked against the limits before a method sees them; ids that are there twice are dropped, and those that stand for a record which an
// earlier call has created are resolved.
type Arguments interface {
	Prepare(resolve func(id string) string) error
}

func once(list []string) []string {
	seen := make(map[string]bool, len(list))
	return slices.DeleteFunc(list, func(s string) bool {
		again := seen[s]
		seen[s] = true
		return again
	})
}

// Answer selects the requested records among all records of a type, each of which has an "id".
// known are the type's properties; nil: it can have any. Unknown properties are left out, although
// RFC 8620 §5.1 requires an error: clients ask every server for the extensions of their own.
func (a *GetArgs) Answer(state string, all []Object, known []string) (*GetResult, error) {
	res, byID, ids := &GetResult{AccountID: a.AccountID, State: state}, map[string]Object{}, a.IDs
	for _, record := range all {
		id, _ := record["id"].(string)
		if byID[id] = record; a.IDs == nil {
			ids = append(ids, id)
		}
	}
	if len(ids) > MaxGet {
		return nil, Fail("requestTooLarge", "there are more than %d records: request them by id", MaxGet)
	}
	for _, id := range ids {
		if record := byID[id]; record != nil {
			res.List = append(res.List, a.pick(record, known))
		} else {
			res.NotFound = append(res.NotFound, id)
		}
	}
	return res, nil
}

func (a *GetArgs) pick(record Object, known []string) Object {
	wanted := a.Properties
	if wanted == nil {
		if wanted = known; known == nil {
			return record
		}
	}
	out := Object{"id": record["id"]}
	for _, p := range wanted {
		if value, ok := record[p]; ok && known == nil || slices.Contains(known, p) {
			out[p] = value
		}
	}
	return out
}

// ChangesArgs are the arguments of a /changes (RFC 8620 §5.2).
type ChangesArgs struct {
	AccountID  string `json:"accountId"`
	SinceState string `json:"sinceState"`
	MaxChanges *int   `json:"maxChanges"`
}

// ChangesResult is its answer.
type ChangesResult struct {
	AccountID      string       `json:"accountId"`
	OldState       string       `json:"oldState"`
	NewState       string       `json:"newState"`
	HasMoreChanges bool         `json:"hasMoreChanges"`
	Created        List[string] `json:"created"`
	Updated        List[string] `json:"updated"`
	Destroyed      List[string] `json:"destroyed"`
}

// Prepare implements Arguments.
func (a *ChangesArgs) Prepare(func(string) string) error {
	if a.SinceState == "" || a.Max() <= 0 {
		return InvalidArguments("sinceState is required, and maxChanges must be positive")
	}
	return nil
}

// Max is how many ids the answer may have: no more than a /get takes.
func (a *ChangesArgs) Max() int {
	if a.MaxChanges == nil {
		return MaxGet
	}
	return min(*a.MaxChanges, MaxGet)
}

// SetArgs are the arguments of a /set (RFC 8620 §5.3). Ids in Update and Destroy may stand for records that the same call creates.
type SetArgs struct {
	AccountID string                     `json:"accountId"`
	IfInState *string                    `json:"ifInState"`
	Create    map[string]json.RawMessage `json:"create"`
	Update    map[string]Patch           `json:"update"`
	Destroy   []string                   `json:"destroy"`
}

// SetResult is its answer. Maps without entries are null: fill them with Put.
type SetResult struct {
	AccountID    string               `json:"accountId,omitempty"`
	OldState     string               `json:"oldState,omitempty"`
	NewState     string               `json:"newState,omitempty"`
	Created      map[string]Object    `json:"created"`
	Updated      map[string]Object    `json:"updated"`
	Destroyed    []string             `json:"destroyed"`
	NotCreated   map[string]*SetError `json:"notCreated"`
	NotUpdated   map[string]*SetError `json:"notUpdated"`
	NotDestroyed map[string]*SetError `json:"notDestroyed"`
}

// Put enters a value into a map, which it makes if need be.
func Put[V any](m *map[string]V, key string, value V) {
	if *m == nil {
		*m = map[string]V{}
	}
	(*m)[key] = value
}

// Prepare implements Arguments.
func (a *SetArgs) Prepare(func(string) string) error {
	if len(a.Create)+len(a.Update)+len(a.Destroy) > MaxSet {
		return Fail("requestTooLarge", "at most %d records can be changed at once", MaxSet)
	}
	a.Destroy = once(a.Destroy)
	return nil
}

// CheckState answers "stateMismatch" if the client expects another state.
func (a *SetArgs) CheckState(state string) error {
	if a.IfInState != nil && *a.IfInState != state {
		return Fail("stateMismatch", "the current state is %q", state)
	}
	return nil
}

// StateChange tells a client which types of which accounts have new states (RFC 8620 §7.1, RFC 8887 §4.3.5.1).
type StateChange struct {
	Type      string                       `json:"@type"`
	Changed   map[string]map[string]string `json:"changed"`
	PushState string                       `json:"pushState,omitempty"`
}
