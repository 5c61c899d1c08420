package filters

import (
	"context"
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/sieve/scripts"
)

// RFC 9661 §2.5.
func queryScripts(_ context.Context, c *jmapd.Call, a *jmap.QueryArgs) (*jmap.QueryResult, error) {
	filter, err := jmap.ParseFilter(a.Filter)
	if err != nil {
		return nil, err
	}
	fits, err := jmap.CompileFilter(filter, condition)
	if err != nil {
		return nil, err
	}
	x, err := scripts.ReadIndex(c.View(), c.Account)
	if err != nil {
		return nil, err
	}
	list := slices.DeleteFunc(slices.Clone(x.Scripts), func(s scripts.Script) bool { return !fits(s) })
	if err := sortScripts(list, a.Sort); err != nil {
		return nil, err
	}
	res, err := a.Answer(stateOf(x), len(list), func(i int) string { return list[i].ID })
	if err == nil {
		res.CanCalculateChanges = false
	}
	return res, err
}

func condition(name string, value json.RawMessage) (func(scripts.Script) bool, error) {
	switch name {
	case "name":
		var part string
		return func(s scripts.Script) bool { return strings.Contains(mime.CaseMap(s.Name), mime.CaseMap(part)) }, jmap.Decode(value, &part)
	case "isActive":
		var active bool
		return func(s scripts.Script) bool { return s.Active == active }, jmap.Decode(value, &active)
	}
	return nil, nil
}

func sortScripts(list []scripts.Script, order []jmap.Comparator) error {
	for _, by := range slices.Backward(order) {
		if by.Property != "name" && by.Property != "isActive" {
			return jmap.Fail("unsupportedSort", "scripts can be sorted only by name or isActive")
		}
		slices.SortStableFunc(list, func(a, b scripts.Script) int {
			if by.Descending() {
				a, b = b, a
			}
			return strings.Compare(sortKey(a, by), sortKey(b, by))
		})
	}
	return nil
}

func sortKey(s scripts.Script, by jmap.Comparator) string {
	switch {
	case by.Property == "isActive":
		return strconv.FormatBool(s.Active)
	case by.Collation == "i;octet":
		return s.Name
	}
	return mime.CaseMap(s.Name)
}
