package jmap

import (
	"encoding/json"
	"slices"
)

// Collations are the ways to compare texts that the session announces (RFC 4790).
var Collations = []string{"i;ascii-casemap", "i;octet", "i;unicode-casemap"}

// Comparator is one key of an order (RFC 8620 §5.5, RFC 8621 §4.4.2).
type Comparator struct {
	Property    string `json:"property"`
	IsAscending *bool  `json:"isAscending"`
	Collation   string `json:"collation"`
	Keyword     string `json:"keyword"`
}

// Descending tells whether the order is turned round.
func (c Comparator) Descending() bool { return c.IsAscending != nil && !*c.IsAscending }

// Search is what /query and /queryChanges share.
type Search struct {
	AccountID      string          `json:"accountId"`
	Filter         json.RawMessage `json:"filter"`
	Sort           []Comparator    `json:"sort"`
	CalculateTotal bool            `json:"calculateTotal"`
}

const maxComparators = 16

// Prepare implements Arguments.
func (s *Search) Prepare(func(string) string) error {
	if len(s.Sort) > maxComparators {
		return Fail("unsupportedSort", "sort can have at most %d comparators", maxComparators)
	}
	for _, c := range s.Sort {
		if c.Collation != "" && !slices.Contains(Collations, c.Collation) {
			return Fail("unsupportedSort", "unknown collation %q", c.Collation)
		}
	}
	return nil
}

// QueryArgs are the arguments of a /query (RFC 8620 §5.5).
type QueryArgs struct {
	Search
	Position     int     `json:"position"`
	Anchor       *string `json:"anchor"`
	AnchorOffset int     `json:"anchorOffset"`
	Limit        *uint   `json:"limit"`
}

// QueryResult is its answer.
type QueryResult struct {
	AccountID           string       `json:"accountId"`
	QueryState          string       `json:"queryState"`
	CanCalculateChanges bool         `json:"canCalculateChanges"`
	Position            int          `json:"position"`
	IDs                 List[string] `json:"ids"`
	Total               *int         `json:"total,omitempty"`
	Limit               int          `json:"limit,omitempty"`
}

// Answer cuts the window that was asked for out of total results, of which id names each.
func (a *QueryArgs) Answer(state string, total int, id func(i int) string) (*QueryResult, error) {
	position, err := a.start(total, id)
	if err != nil {
		return nil, err
	}
	res := &QueryResult{AccountID: a.AccountID, QueryState: state, CanCalculateChanges: true, Position: position}
	limit := MaxQuery
	if a.Limit != nil && *a.Limit <= MaxQuery {
		limit = int(*a.Limit)
	} else {
		res.Limit = limit
	}
	for i := position; i < total && len(res.IDs) < limit; i++ {
		res.IDs = append(res.IDs, id(i))
	}
	if a.CalculateTotal {
		res.Total = &total
	}
	return res, nil
}

func (a *QueryArgs) start(total int, id func(int) string) (int, error) {
	if a.Anchor == nil {
		if a.Position < 0 {
			return max(0, total+a.Position), nil
		}
		return a.Position, nil
	}
	for i := range total {
		if id(i) == *a.Anchor {
			return max(0, i+min(a.AnchorOffset, total)), nil
		}
	}
	return 0, Fail("anchorNotFound", "%q is not among the results", *a.Anchor)
}

// QueryChangesArgs are the arguments of a /queryChanges (RFC 8620 §5.6).
type QueryChangesArgs struct {
	Search
	SinceQueryState string  `json:"sinceQueryState"`
	MaxChanges      *uint   `json:"maxChanges"`
	UpToID          *string `json:"upToId"`
}

// QueryChangesResult is its answer.
type QueryChangesResult struct {
	AccountID     string          `json:"accountId"`
	OldQueryState string          `json:"oldQueryState"`
	NewQueryState string          `json:"newQueryState"`
	Total         *int            `json:"total,omitempty"`
	Removed       List[string]    `json:"removed"`
	Added         List[AddedItem] `json:"added"`
}

// AddedItem is a record and its new place among the results.
type AddedItem struct {
	ID    string `json:"id"`
	Index int    `json:"index"`
}

// Answer makes the answer of what may have left its place, and what has a new one, in ascending order.
func (a *QueryChangesArgs) Answer(state string, total int, removed []string, added []AddedItem) (*QueryChangesResult, error) {
	if n := uint(len(removed) + len(added)); a.MaxChanges != nil && n > *a.MaxChanges {
		return nil, Fail("tooManyChanges", "%d changes exceed maxChanges", n)
	}
	res := &QueryChangesResult{AccountID: a.AccountID, OldQueryState: a.SinceQueryState, NewQueryState: state, Removed: removed, Added: added}
	if a.CalculateTotal {
		res.Total = &total
	}
	return res, nil
}
