package jmap

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
)

// Filter is a tree of conditions (RFC 8620 §5.5). A FilterCondition with several properties is an AND of one leaf for each.
type Filter struct {
	Operator   string // AND, OR, NOT; "" for a leaf
	Conditions []*Filter
	Name       string
	Value      json.RawMessage

	optional bool // the leaf is ignored if the type has no such condition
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
	f, isOperator := &Filter{Operator: "AND"}, !IsNull(fields["operator"])
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		if value := fields[name]; !isUnset(name, value) && (!isOperator || name != "operator" && name != "conditions") {
			// Ignoring an unknown condition that has a value would select too many records, which
			// the client might then delete. The extra fields of an operator are not conditions.
			f.Conditions = append(f.Conditions, &Filter{Name: name, Value: value, optional: isOperator || isEmpty(value) || name == "@type"})
		}
	}
	if !isOperator {
		return f, nil
	}
	operator, err := parseOperator(raw, room)
	if err != nil || f.Conditions == nil {
		return operator, err
	}
	f.Conditions = append(f.Conditions, operator)
	return f, nil
}

// isUnset reports whether a condition is null, which is how client libraries write a field that is
// not set. Null is a value to match only for two conditions of Mailbox (RFC 8621 §2.3).
func isUnset(name string, value json.RawMessage) bool {
	return IsNull(value) && name != "parentId" && name != "role"
}

func isEmpty(value json.RawMessage) bool {
	return slices.Contains([]string{"null", `""`, "[]", "{}"}, string(value))
}

func parseOperator(raw json.RawMessage, room *int) (*Filter, error) {
	var op struct {
		Operator   string
		Conditions []json.RawMessage
	}
	err := json.Unmarshal(raw, &op)
	f := &Filter{Operator: strings.ToUpper(op.Operator)}
	if err != nil || op.Conditions == nil || !slices.Contains([]string{"AND", "OR", "NOT"}, f.Operator) {
		return nil, InvalidArguments("operator must be AND, OR or NOT, with a list of conditions")
	}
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
		if test == nil && err == nil && f.optional {
			test = func(T) bool { return true }
		} else if test == nil && err == nil {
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
