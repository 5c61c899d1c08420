package rspamd

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/queue/filter"
)

// answer is what /checkv2 says. Its tables come from Lua, which writes an empty one as a list: those are read only where they are needed.
type answer struct {
	Action   string        `json:"action"`
	Score    float64       `json:"score"`
	Required float64       `json:"required_score"`
	Subject  string        `json:"subject"`
	Error    string        `json:"error"`
	Symbols  lua[symbol]   `json:"symbols"`
	Messages lua[any]      `json:"messages"`
	Milter   milterChanges `json:"milter"`
}

type symbol struct {
	Score float64 `json:"score"`
}

// lua is a table by names.
type lua[T any] map[string]T

// UnmarshalJSON implements json.Unmarshaler.
func (l *lua[T]) UnmarshalJSON(raw []byte) error {
	if strings.HasPrefix(string(raw), "[") {
		return nil
	}
	return json.Unmarshal(raw, (*map[string]T)(l))
}

// milterChanges are the fields that rspamd would have a milter change.
type milterChanges struct {
	Add    lua[added]     `json:"add_headers"`
	Remove lua[positions] `json:"remove_headers"` // the how-manieth; 0: all
}

// UnmarshalJSON implements json.Unmarshaler.
func (c *milterChanges) UnmarshalJSON(raw []byte) error {
	type plain milterChanges
	if strings.HasPrefix(string(raw), "[") {
		return nil
	}
	return json.Unmarshal(raw, (*plain)(c))
}

// positions are a number, or a list of them.
type positions []int

// UnmarshalJSON implements json.Unmarshaler.
func (p *positions) UnmarshalJSON(raw []byte) error {
	return json.Unmarshal([]byte("["+strings.Trim(string(raw), "[]")+"]"), (*[]int)(p))
}

// added are the values of a new field: a text, or a table with it, or a list of such.
type added []string

// UnmarshalJSON implements json.Unmarshaler.
func (a *added) UnmarshalJSON(raw []byte) error {
	var text string
	if json.Unmarshal(raw, &text) == nil {
		*a = append(*a, text)
		return nil
	}
	var list []added
	if json.Unmarshal(raw, &list) == nil {
		for _, one := range list {
			*a = append(*a, one...)
		}
		return nil
	}
	var table struct {
		Value string `json:"value"`
	}
	if err := json.Unmarshal(raw, &table); err != nil {
		return err
	}
	*a = append(*a, table.Value)
	return nil
}

// verdict is what follows from the answer.
func (a *answer) verdict() (filter.Verdict, error) {
	if a.Error != "" || a.Action == "" {
		return filter.Verdict{}, fmt.Errorf("rspamd failed to scan the message: %s", cmp.Or(a.Error, "the response has no action"))
	}
	v := filter.Verdict{Notes: []string{a.note()}}
	for _, name := range slices.Sorted(maps.Keys(a.Milter.Remove)) {
		for _, nth := range a.Milter.Remove[name] {
			v.Changes = append(v.Changes, mime.HeaderChange{Name: name, Nth: max(0, nth)})
		}
	}
	for _, name := range slices.Sorted(maps.Keys(a.Milter.Add)) {
		for _, value := range a.Milter.Add[name] {
			field, err := filter.Field(name, value)
			if err != nil {
				return filter.Verdict{}, err
			}
			v.Headers = append(v.Headers, field)
		}
	}
	if len(v.Headers) > 0 {
		v.Action = filter.Tag
	}
	reply, _ := a.Messages["smtp_message"].(string)
	switch a.Action {
	case "no action", "greylist", "accept": // it says "soft reject" when the client is to come again
	case "soft reject":
		v.Action, v.Reply = filter.Tempfail, cmp.Or(reply, "Try again later")
	case "reject":
		v.Action, v.Reply = filter.Reject, cmp.Or(reply, "Message rejected as spam")
	case "discard", "quarantine":
		v.Action = filter.Quarantine
	default: // "add header", "rewrite subject", and actions of the site's own, which stand between accepting and refusing
		v.Action = filter.Junk
	}
	if a.Subject != "" && a.Action == "rewrite subject" {
		field, err := filter.Field("Subject", a.Subject)
		if err != nil {
			return filter.Verdict{}, err
		}
		v.Changes = append(v.Changes, mime.HeaderChange{Name: "Subject", Nth: 1, Field: field})
	}
	return v, nil
}

// notedSymbols is how many symbols the trace has.
const notedSymbols = 6

// note is the answer in the message's trace: the score, and what counted most.
func (a *answer) note() string {
	names := slices.SortedFunc(maps.Keys(a.Symbols), func(x, y string) int {
		return cmp.Or(cmp.Compare(abs(a.Symbols[y].Score), abs(a.Symbols[x].Score)), cmp.Compare(x, y))
	})
	names = slices.DeleteFunc(names, func(s string) bool { return a.Symbols[s].Score == 0 })
	return strings.TrimSpace(fmt.Sprintf("rspamd: %s, %s of %s %s", a.Action, number(a.Score), number(a.Required), strings.Join(names[:min(len(names), notedSymbols)], " ")))
}

func abs(f float64) float64 { return max(f, -f) }
