package scim

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	filter "github.com/scim2/filter-parser/v2"

	"github.com/quorumail/quorumail/store/state"
)

const (
	defaultPage = 100
	maxPage     = 200
	// maxSelected bounds the names in "attributes" and "excludedAttributes".
	maxSelected = 50
)

// query has the parameters of RFC 7644 §3.4.2.
type query struct {
	filter               filter.Expression // nil: all
	start, count         int
	attributes, excluded []string
}

func queryOf(values url.Values) (q *query, err error) {
	names := func(parameter string) []string {
		return strings.Fields(strings.ReplaceAll(values.Get(parameter), ",", " "))
	}
	q = &query{start: 1, count: defaultPage, attributes: names("attributes"), excluded: names("excludedAttributes")}
	if len(q.attributes)+len(q.excluded) > maxSelected {
		return nil, invalidValue("at most %d attributes can be selected", maxSelected)
	}
	for name, into := range map[string]*int{"startIndex": &q.start, "count": &q.count} {
		if values.Has(name) {
			if *into, err = strconv.Atoi(values.Get(name)); err != nil {
				return nil, invalidValue("%s must be an integer", name)
			}
		}
	}
	q.start, q.count = max(q.start, 1), min(max(q.count, 0), maxPage) // RFC 7644 §3.4.2.4
	if raw := values.Get("filter"); raw != "" {
		q.filter, err = parseFilter(raw)
	}
	return q, err
}

// rulesOut reports whether the filter asks for another value of an attribute. Providers look up
// each resource by one attribute, and this spares building the documents of all the others.
func (q *query) rulesOut(name, value string) bool {
	e, ok := q.filter.(*filter.AttributeExpression)
	if !ok || e.Operator != filter.EQ || !strings.EqualFold(e.AttributePath.AttributeName, name) {
		return false
	}
	wanted, ok := operand(e).(string)
	return ok && !strings.EqualFold(wanted, value)
}

// search implements RFC 7644 §3.4.3.
func (x *exchange) search(ctx context.Context, res resources) error {
	body, err := x.body()
	if err != nil {
		return err
	}
	values := url.Values{}
	for name, value := range body {
		var parts []string
		for _, element := range elements(value) {
			parts = append(parts, fmt.Sprint(element))
		}
		if len(parts) > 0 {
			values.Set(name, strings.Join(parts, ","))
		}
	}
	q, err := queryOf(values)
	if err != nil {
		return err
	}
	return x.list(ctx, res, q)
}

func (x *exchange) list(ctx context.Context, res resources, q *query) error {
	page, total, root := []object{}, 0, res.kind().root()
	err := x.read(ctx, func(v *state.View) error {
		return res.each(v, x.scope, q, func(doc object) {
			if q.filter != nil && !root.matches(q.filter, doc) {
				return
			}
			if total++; total >= q.start && len(page) < q.count {
				page = append(page, x.present(res.kind(), q, doc))
			}
		})
	})
	if err == nil {
		reply(x.w, http.StatusOK, listResponse(page, total, q.start))
	}
	return err
}

func listResponse(page []object, total, start int) object {
	return object{"schemas": []string{"urn:ietf:params:scim:api:messages:2.0:ListResponse"},
		"totalResults": total, "startIndex": start, "itemsPerPage": len(page), "Resources": page}
}

// project applies "attributes" and "excludedAttributes" (RFC 7644 §3.9). The id is always returned.
func (q *query) project(k *kind, doc object) object {
	id := doc["id"]
	if len(q.attributes) > 0 {
		prune(doc, k.paths(q.attributes), true)
	} else {
		prune(doc, k.paths(q.excluded), false)
	}
	doc["id"] = id
	return doc
}

func (k *kind) paths(names []string) (paths [][]*attribute) {
	for _, name := range names {
		if t, err := k.parseTarget(name); err == nil && t.steps != nil {
			paths = append(paths, t.steps)
		}
	}
	return paths
}

// prune deletes the attributes at the paths, or with keep all others.
func prune(o object, paths [][]*attribute, keep bool) {
	maps.DeleteFunc(o, func(name string, value any) bool {
		var below [][]*attribute
		for _, p := range paths {
			if p[0].name == name {
				below = append(below, p[1:])
			}
		}
		if len(below) == 0 {
			return keep
		} else if slices.ContainsFunc(below, func(p []*attribute) bool { return len(p) == 0 }) {
			return !keep
		}
		for _, element := range elements(value) {
			inner, _ := element.(object)
			prune(inner, below, keep)
		}
		return false
	})
}
