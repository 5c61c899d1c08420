package scim

import (
	"maps"
	"net/http"
	"reflect"
	"slices"
	"strings"

	filter "github.com/scim2/filter-parser/v2"
)

// These bound the work of a request.
const (
	maxOperations = 1000
	maxElements   = 2000 // of a multi-valued attribute
	maxPathBytes  = 300
)

// target is where an operation applies.
type target struct {
	steps []*attribute      // nil: the attribute is not supported, so the operation is ignored
	where filter.Expression // selects values of the multi-valued step
}

func (k *kind) parseTarget(path string) (target, error) {
	root := k.root()
	if a := find(path, root.sub); a != nil { // also the URN of an extension
		return target{steps: []*attribute{a}}, nil
	}
	invalid := failure(http.StatusBadRequest, "invalidPath", "cannot parse the path %.300q", path)
	if len(path) > maxPathBytes {
		return target{}, invalid
	}
	p, err := filter.ParsePath([]byte(upperEscapes(path)))
	if err != nil {
		return target{}, invalid
	}
	if p.SubAttribute != nil {
		p.AttributePath.SubAttribute = p.SubAttribute
	}
	t := target{root.resolve(p.AttributePath), p.ValueExpression}
	if t.steps != nil && t.where != nil && !t.steps[0].multi {
		return target{}, invalid
	}
	return t, nil
}

// field returns a member of a message, whose name may be in any letter case.
func field(o object, name string) any {
	for key, value := range o {
		if strings.EqualFold(key, name) {
			return value
		}
	}
	return nil
}

// patch applies a PatchOp to a document (RFC 7644 §3.5.2).
func (k *kind) patch(doc, body object) error {
	operations, _ := field(body, "Operations").([]any)
	if len(operations) == 0 || len(operations) > maxOperations {
		return failure(http.StatusBadRequest, "invalidSyntax", "a PATCH request must have 1 to %d Operations", maxOperations)
	}
	for _, operation := range operations {
		o, _ := operation.(object)
		if err := k.patchOne(doc, o); err != nil {
			return err
		}
	}
	return nil
}

func (k *kind) patchOne(doc, operation object) error {
	op, _ := field(operation, "op").(string)
	path, _ := field(operation, "path").(string)
	value := field(operation, "value")
	values, isObject := value.(object)
	switch op = strings.ToLower(op); { // Entra ID sends "Replace"
	case op != "add" && op != "replace" && op != "remove":
		return failure(http.StatusBadRequest, "invalidSyntax", "op must be add, replace or remove")
	case path == "" && op == "remove":
		return failure(http.StatusBadRequest, "noTarget", "remove requires a path")
	case path == "" && !isObject:
		return invalidValue("without a path, the value must be an object")
	case path == "":
		return k.merge(doc, op, values)
	}
	t, err := k.parseTarget(path)
	if err != nil || t.steps == nil {
		return err
	} else if t.steps[0].readOnly {
		return failure(http.StatusBadRequest, "mutability", "%s is read-only", t.steps[0].name)
	}
	return t.apply(doc, op, value)
}

// merge applies an operation to each attribute of values. Entra ID uses paths as their names, and
// Okta and Authentik include read-only attributes, which are ignored.
func (k *kind) merge(doc object, op string, values object) error {
	if len(values) > maxSelected*2 {
		return invalidValue("an object can have at most %d attributes", maxSelected*2)
	}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if t, err := k.parseTarget(name); err == nil && t.steps != nil && !t.steps[0].readOnly {
			if err := t.apply(doc, op, values[name]); err != nil {
				return err
			}
		}
	}
	return nil
}

// apply performs an operation on the part of o at the target.
func (t target) apply(o object, op string, value any) (err error) {
	a, below := t.steps[0], target{steps: t.steps[1:]}
	switch inner, _ := o[a.name].(object); {
	case a.multi && (t.where != nil || len(below.steps) > 0):
		o[a.name], err = t.applyToSelected(elements(o[a.name]), op, value)
	case a.multi:
		o[a.name], err = a.applyToList(elements(o[a.name]), op, value)
	case len(below.steps) > 0:
		if inner == nil {
			inner = object{}
		}
		o[a.name], err = inner, below.apply(inner, op, value)
	case op == "remove":
		o[a.name] = nil
	default:
		o[a.name], err = a.overlay(inner, value)
	}
	if len(elements(o[a.name])) > maxElements {
		return invalidValue("%s can have at most %d values", a.name, maxElements)
	}
	if isEmpty(o[a.name]) { // RFC 7643 §2.5
		delete(o, a.name)
	}
	return err
}

func isEmpty(value any) bool {
	o, isObject := value.(object)
	return len(elements(value)) == 0 || isObject && len(o) == 0
}

// overlay returns one new value. A complex value keeps the sub-attributes that are not given.
func (a *attribute) overlay(old object, value any) (any, error) {
	value, err := a.normalizeOne(value)
	if given, ok := value.(object); ok && old != nil {
		maps.Copy(old, given)
		return old, nil
	}
	return value, err
}

// applyToList performs an operation on a multi-valued attribute as a whole.
func (a *attribute) applyToList(list []any, op string, value any) ([]any, error) {
	normalized, err := a.normalize(value)
	given := elements(normalized)
	if err != nil || op == "replace" || op == "remove" && value == nil {
		return given, err
	}
	if len(given) > maxElements {
		return given, nil // the caller refuses it
	}
	// Entra ID and Authentik name the members to remove in the value.
	list = slices.DeleteFunc(list, func(old any) bool {
		return slices.ContainsFunc(given, func(v any) bool { return isSame(old.(object), v.(object)) })
	})
	if op == "add" {
		list = append(list, given...)
	}
	return list, nil
}

// isSame reports whether two values of a multi-valued attribute stand for the same thing.
func isSame(old, given object) bool {
	if value := text(given, "value"); value != "" {
		return value == text(old, "value") && (given["type"] == nil || strings.EqualFold(text(given, "type"), text(old, "type")))
	}
	return len(old) == len(given) && reflect.DeepEqual(old, given)
}

// applyToSelected performs an operation on the values that the target's filter selects.
func (t target) applyToSelected(list []any, op string, value any) (_ []any, err error) {
	a, below := t.steps[0], target{steps: t.steps[1:]}
	selected := func(element any) bool { return t.where == nil || a.matches(t.where, element) }
	if op == "remove" && len(below.steps) == 0 {
		return slices.DeleteFunc(list, selected), nil
	}
	if op != "remove" && !slices.ContainsFunc(list, selected) {
		element, err := t.newElement()
		if err != nil {
			return nil, err
		}
		list = append(list, element)
	}
	for _, element := range list {
		switch {
		case err != nil || !selected(element):
		case len(below.steps) > 0:
			err = below.apply(element.(object), op, value)
		default:
			_, err = a.overlay(element.(object), value)
		}
	}
	return list, err
}

// newElement returns the value that a filter such as `type eq "work"` describes. Entra ID expects
// that an operation creates it.
func (t target) newElement() (any, error) {
	if t.where == nil {
		return object{}, nil
	}
	e, ok := t.where.(*filter.AttributeExpression)
	if !ok || e.Operator != filter.EQ || find(e.AttributePath.AttributeName, t.steps[0].sub) == nil {
		return nil, failure(http.StatusBadRequest, "noTarget", "no value of %s matches the filter", t.steps[0].name)
	}
	return t.steps[0].normalizeObject(object{e.AttributePath.AttributeName: operand(e)})
}
