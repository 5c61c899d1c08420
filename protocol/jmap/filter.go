package jmap

import (
	"encoding/json"
	"maps"
	"slices"
)

// Filter is a tree of conditions (RFC 8620 §5.5). A FilterCondition with several properties is an AND of one leaf for each.
type Filter struct {
	Operator   string // AND, OR, NOT; "" for a leaf
	Conditions []*Filter
	Name       string
	Value      json.RawMessage
}

// Every node is tried on every record.
const (
	maxFilterNodes = 256
	maxFilterBytes = 64 << 10
)

// ParseFilter reads a filter; none is an AND of nothing. Its error is a *MethodError.
func ParseFilter(raw json.RawMessage) (*Filter, error) {
	if IsNull(raw) {
		return &Filter{Operator: "AND"}, nil
	}
	room := maxFilterNodes
	return parseFilter(raw, &room)
}

func parseFilter(raw json.RawMessage, room *int) (*Filter, error) {
	var fields map[string]json.RawMessage
	if json.Unmarshal(raw, &fields) != nil || fields == nil {
		return nil, InvalidArguments("filter must be an object")
	}
	if *room -= max(1, len(fields)); *room < 0 || len(raw) > maxFilterBytes {
		return nil, Fail("unsupportedFilter", "a filter can have at most %d conditions and %d bytes", maxFilterNodes, maxFilterBytes)
	}
	if fields["operator"] != nil {
		return parseOperator(raw, room)
	}
	f := &Filter{Operator: "AND"}
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		f.Conditions = append(f.Conditions, &Filter{Name: name, Value: fields[name]})
	}
	return f, nil
}

func parseOperator(raw json.RawMessage, room *int) (*Filter, error) {
	var op struct {
		Operator   string
		Conditions []json.RawMessage
	}
	if Decode(raw, &op) != nil || op.Conditions == nil || !slices.Contains([]string{"AND", "OR", "NOT"}, op.Operator) {
		return nil, InvalidArguments("operator must be AND, OR or NOT, with a list of conditions")
	}
	f := &Filter{Operator: op.Operator}
	for _, condition := range op.Conditions {
		child, err := parseFilter(condition, room)
		if err != nil {
			return nil, err
		}
		f.Conditions = append(f.Conditions, child)
	}
	return f, nil
}

// CompileFilter makes a test for records. leaf makes that of one condition; nil: it knows none of that name.
func CompileFilter[T any](f *Filter, leaf func(name string, value json.RawMessage) (func(T) bool, error)) (func(T) bool, error) {
	if f.Operator == "" {
		test, err := leaf(f.Name, f.Value)
		if test == nil && err == nil {
			err = Fail("unsupportedFilter", "unknown filter condition %q", f.Name)
		}
		return test, err
	}
	tests := make([]func(T) bool, len(f.Conditions))
	for i, child := range f.Conditions {
		var err error
		if tests[i], err = CompileFilter(child, leaf); err != nil {
			return nil, err
		}
	}
	// The first test that says "decisive" ends the matter.
	decisive, then := f.Operator != "AND", f.Operator == "OR"
	return func(record T) bool {
		for _, test := range tests {
			if test(record) == decisive {
				return then
			}
		}
		return !then
	}, nil
}
