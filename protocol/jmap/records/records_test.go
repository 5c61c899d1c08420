package records_test

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/protocol/jmap/jmaptest"
	"github.com/quorumail/quorumail/protocol/jmap/records"
)

func title(note jmap.Object) string { return note["title"].(string) }

// notes serves a type with one given record, "first".
func notes(t *testing.T, limit int) (*jmaptest.Rig, *jmaptest.Client) {
	note := &records.Type{Table: records.Table{Kind: "note", Max: limit, MaxBytes: 1000},
		Properties: []string{"title", "tags", "length", "author"}, ServerSet: []string{"length"}, Immutable: []string{"author"},
		Given: func(context.Context, *jmapd.Call) ([]jmap.Object, error) {
			return []jmap.Object{{"id": "first", "title": "First", "length": 5, "tags": map[string]bool{}}}, nil
		},
		Check: func(_ context.Context, _ *jmapd.Call, _, note jmap.Object) error {
			if _, ok := note["title"].(string); !ok {
				return jmap.InvalidProperty("title", "a note has a title")
			}
			note["length"], note["hidden"] = len(title(note)), true
			return nil
		},
		Condition: func(name string, value json.RawMessage) (func(jmap.Object) bool, error) {
			var text string
			if err := jmap.Decode(value, &text); err != nil || name != "title" {
				return nil, err
			}
			return func(note jmap.Object) bool { return strings.Contains(title(note), text) }, nil
		},
		SortKeys: map[string]func(jmap.Object) string{"title": title}}
	rig := jmaptest.New(t).Serve(jmapd.Module{Capability: jmap.Own, Methods: map[string]jmapd.Method{"Note/get": jmapd.Handle(note.Get),
		"Note/changes": jmapd.Handle(note.Changes), "Note/set": jmapd.Handle(note.Set), "Note/query": jmapd.Handle(note.Query),
		"Note/queryChanges": jmapd.Handle(note.QueryChanges)}})
	return rig, rig.Client("an@example.test")
}

func create(c *jmaptest.Client, titles ...string) (ids []string) {
	all := jmap.Object{}
	for i, text := range titles {
		all[fmt.Sprint("n", i)] = jmap.Object{"title": text}
	}
	res := c.Call("Note/set", `{"create": $1}`, all)
	for i := range titles {
		ids = append(ids, res.Text(fmt.Sprint("created/n", i, "/id")))
	}
	return ids
}

// RFC 8620 §5.1.
func TestGetShowsWhatWasAskedFor(t *testing.T) {
	rig, c := notes(t, 10)
	id := create(c, "Tết")[0]
	c.Call("Note/get", `{"ids": [$1, "none", $1]}`, id).Is("notFound", `["none"]`).
		Is("list", `[{"id": $1, "title": "Tết", "length": 5, "tags": null, "author": null}]`, id)
	c.Call("Note/get", `{"properties": ["title"]}`).Is("list", `[{"id": "first", "title": "First"}, {"id": $1, "title": "Tết"}]`, id)
	c.Call("Note/get", `{"ids": []}`).Is("list", `[]`).Is("notFound", `[]`)
	c.Call("Note/get", `{"properties": ["hidden"]}`).Is("list/*/hidden", `[null, null]`)
	c.Fails("requestTooLarge", "Note/get", `{"ids": $1}`, make([]string, jmap.MaxGet+1))
	rig.Client("binh@example.test").Call("Note/get", `{"ids": [$1]}`, id).Is("list", `[]`)
}

// RFC 8620 §5.3.
func TestSetRefusesEachRecordByItself(t *testing.T) {
	_, c := notes(t, 2)
	res := c.Call("Note/set", `{"create": {"a": {"title": "a", "author": "An"}, "b": {}, "c": {"title": "c", "length": 1, "id": "x", "color": 1}, "d": 4,
		"e": {"title": $1}, "f": {"title": "f"}, "g": {"title": "g"}}, "update": {"#a": {"title": "aa"}, "none": {}}, "destroy": ["#f", "first", "none"]}`,
		strings.Repeat("e", 1000))
	id := res.Text("created/a/id")
	res.Is("created/a", `{"id": $1, "length": 1}`, id).Is("updated", `{$1: {"length": 2}}`, id).Is("destroyed", `[$1]`, res.Text("created/f/id"))
	res.Is("notCreated/c/properties", `["color", "id", "length"]`)
	for path, kind := range map[string]string{"notCreated/b": "invalidProperties", "notCreated/d": "invalidProperties", "notCreated/e": "tooLarge",
		"notCreated/g": "overQuota", "notUpdated/none": "notFound", "notDestroyed/none": "notFound", "notDestroyed/first": "forbidden"} {
		res.Is(path+"/type", "$1", kind)
	}
	for patch, kind := range map[string]any{`{"author": "Bình"}`: "invalidProperties", `{"hidden": null}`: "invalidProperties", `{"tags/a/b": 1}`: "invalidPatch",
		`{"tags": {}, "tags/a": 1}`: "invalidPatch", `{"id": $1, "length": 2, "author": "An"}`: nil} {
		c.Call("Note/set", `{"update": {$1: `+patch+`}}`, id).Is("notUpdated/"+id+"/type", "$1", kind).Is("newState", "$1", res.Text("newState"))
	}
	c.Fails("stateMismatch", "Note/set", `{"ifInState": $1}`, res.Text("oldState"))
	c.Fails("requestTooLarge", "Note/set", `{"destroy": $1}`, make([]string, jmap.MaxSet+1))
}

func TestChangesAtTheSameTimeAreAllKept(t *testing.T) {
	_, c := notes(t, 10)
	var clients sync.WaitGroup
	want := jmap.Object{}
	for i := range 10 {
		want[fmt.Sprint(i)] = true
		clients.Go(func() { c.Call("Note/set", `{"update": {"first": {$1: true}}}`, fmt.Sprint("tags/", i)) })
	}
	clients.Wait()
	c.Call("Note/get", `{}`).Is("list/*/tags", "[$1]", want)
}

// RFC 8620 §5.5.
func TestQueryFiltersSortsAndCuts(t *testing.T) {
	_, c := notes(t, 10)
	ids := create(c, "an", "Đức", "Yến")
	for args, want := range map[string]string{
		`"limit": null`: `[$1, $2, "first", $3]`, `"position": -2, "limit": 1`: `["first"]`, `"position": 9`: `[]`,
		`"anchor": "first", "anchorOffset": -1, "limit": 2`: `[$2, "first"]`, `"filter": {"title": "n"}`: `[$1, $3]`,
		`"filter": {"operator": "NOT", "conditions": [{"title": "a"}, {"operator": "OR", "conditions": [{"title": "F"}, {"title": "Y"}]}]}`: `[$2]`,
	} {
		c.Call("Note/query", `{"sort": [{"property": "title"}], `+args+`}`).Is("ids", want, ids[0], ids[1], ids[2])
	}
	c.Call("Note/query", `{"sort": [{"property": "title", "collation": "i;octet", "isAscending": false}], "calculateTotal": true}`).
		Is("ids", `[$2, $1, $3, "first"]`, ids[0], ids[1], ids[2]).Is("total", "4")
	for args, kind := range map[string]string{`{"anchor": "none"}`: "anchorNotFound", `{"limit": -1}`: "invalidArguments",
		`{"sort": [{"property": "tags"}]}`: "unsupportedSort", `{"sort": [{"property": "title", "collation": "x"}]}`: "unsupportedSort",
		`{"filter": {"color": "red"}}`: "unsupportedFilter", `{"filter": {"title": 1}}`: "invalidArguments",
		`{"filter": {"operator": "XOR", "conditions": []}}`: "invalidArguments"} {
		c.Fails(kind, "Note/query", args)
	}
}

// RFC 8620 §5.2, §5.6: a client that is told of changes alone, a few at a time and while more come, ends with what the server has.
func TestChangesLeadToTheSameRecords(t *testing.T) {
	_, c := notes(t, 1000)
	r, state := rand.New(rand.NewPCG(1, 2)), c.Call("Note/get", `{}`).Text("state")
	const search = `"sort": [{"property": "title"}], "filter": {"title": "1"}`
	want, got, queryState, listed := map[string]any{"first": "First"}, map[string]any{"first": "First"}, state, []string{}
	for round, more := 0, true; round < 60 || more; round++ {
		if round < 60 {
			changeSome(c, r, want)
		}
		res := c.Call("Note/changes", `{"sinceState": $1, "maxChanges": $2}`, state, 1+r.IntN(3))
		state, more = res.Text("newState"), res.At("hasMoreChanges").Any == true
		for _, id := range slices.Concat(res.Texts("created"), res.Texts("updated")) {
			if _, known := got[id]; known == slices.Contains(res.Texts("created"), id) {
				t.Fatalf("%s is known (%v): %v", id, known, res)
			}
			got[id] = want[id]
		}
		maps.DeleteFunc(got, func(id string, _ any) bool { return slices.Contains(res.Texts("destroyed"), id) })

		res = c.Call("Note/queryChanges", `{`+search+`, "sinceQueryState": $1}`, queryState)
		queryState, listed = res.Text("newQueryState"), slices.DeleteFunc(listed, func(id string) bool { return slices.Contains(res.Texts("removed"), id) })
		for _, item := range res.At("added").Items() {
			listed = slices.Insert(listed, int(item.At("index").Any.(float64)), item.Text("id"))
		}
		c.Call("Note/query", `{`+search+`}`).Is("ids", "$1", listed)
	}
	if !maps.Equal(got, want) {
		t.Errorf("the client has %v, the server %v", got, want)
	}
}

func changeSome(c *jmaptest.Client, r *rand.Rand, titles map[string]any) {
	text := fmt.Sprint(r.IntN(1000))
	for _, id := range create(c, slices.Repeat([]string{text}, r.IntN(4))...) {
		titles[id] = text
	}
	ids := slices.Sorted(maps.Keys(titles))
	updated := ids[r.IntN(len(ids))]
	titles[updated] = text + "!"
	for _, id := range c.Call("Note/set", `{"update": {$1: {"title": $2}}, "destroy": [$3]}`, updated, text+"!", ids[r.IntN(len(ids))]).Texts("destroyed") {
		delete(titles, id)
	}
}

func TestOldestDestroyedRecordsAreForgotten(t *testing.T) {
	_, c := notes(t, 1000)
	var states []string
	for range 4 {
		states = append(states, c.Call("Note/set", `{"destroy": $1}`, create(c, make([]string, 700)...)).Text("oldState"))
	}
	for _, state := range []string{states[0], states[1], "rubbish", states[3] + "ff"} {
		c.Fails("cannotCalculateChanges", "Note/changes", `{"sinceState": $1}`, state)
	}
	if n := len(c.Call("Note/changes", `{"sinceState": $1}`, states[2]).Texts("destroyed")); n != 700 {
		t.Errorf("%d are destroyed", n)
	}
	c.Fails("tooManyChanges", "Note/queryChanges", `{"sinceQueryState": $1, "maxChanges": 5}`, states[2])
	c.Fails("invalidArguments", "Note/changes", `{"sinceState": $1, "maxChanges": 0}`, states[2])
}

func TestTinyObjectsFillATableSooner(t *testing.T) {
	rig := jmaptest.New(t)
	account := rig.Account("an@example.test")
	v := rig.Store.View()
	defer v.Close()
	tx, err := (&records.Table{Kind: "dense", Max: 20, MaxBytes: 200_000}).Begin(v, account)
	for err == nil {
		err = tx.Put(records.NewID(), json.RawMessage(`{"a":[`+strings.Repeat("{},", 50_000)+`0]}`))
	}
	if tx.Len() != 10 {
		t.Errorf("%d records of 50,000 objects, then: %v", tx.Len(), err)
	}
}
