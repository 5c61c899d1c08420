package main

import (
	"maps"
	"slices"
	"testing"

	"github.com/quorumail/quorumail/protocol/jmap/jmaptest"
)

// jmapFollower is a client that reads an account once, and from then on only what /changes and /queryChanges name.
type jmapFollower struct {
	t       *testing.T
	states  map[string]string            // by type, and by query
	records map[string]map[string]string // as JSON, by type and id
	results map[string][]string          // by query
}

var (
	followedTypes   = map[string][]string{"Mailbox": nil, "Thread": nil, "Email": {"mailboxIds", "keywords", "threadId", "receivedAt"}}
	followedQueries = map[string]string{
		`"collapseThreads": true`:                                                                                      "Email",
		`"filter": {"inMailbox": $2}, "collapseThreads": true`:                                                         "Email",
		`"filter": {"notKeyword": "$seen", "text": "viec"}, "sort": [{"property": "subject"}]`:                         "Email",
		`"filter": {"inMailboxOtherThan": [$2]}, "sort": [{"property": "someInThreadHaveKeyword", "keyword": "work"}]`: "Email",
		`"filter": {"isSubscribed": true}, "sort": [{"property": "name"}], "sortAsTree": true, "filterAsTree": true`:   "Mailbox",
	}
)

func readRecords(c *jmaptest.Client, kind string, ids []string) (records map[string]string, state string) {
	res, records := c.Call(kind+"/get", `{"ids": $1, "properties": $2}`, ids, followedTypes[kind]), map[string]string{}
	for _, r := range res.At("list").Items() {
		records[r.Text("id")] = r.String()
	}
	return records, res.Text("state")
}

// catchUp follows at one node, and must then know what another one shows.
func (f *jmapFollower) catchUp(c, other *jmaptest.Client, inbox string, maxChanges int) {
	for kind := range followedTypes {
		want, state := readRecords(other, kind, nil)
		if f.states[kind] == "" {
			f.records[kind], f.states[kind] = maps.Clone(want), state
		}
		if f.followRecords(c, kind, maxChanges); !maps.Equal(f.records[kind], want) || f.states[kind] != state {
			f.t.Fatalf("%s: by its changes %s %v\nbut it is %s %v", kind, f.states[kind], f.records[kind], state, want)
		}
	}
	for query, kind := range followedQueries {
		want := other.Call(kind+"/query", "{"+query+"}", nil, inbox)
		if f.states[query] == "" {
			f.results[query], f.states[query] = want.Texts("ids"), want.Text("queryState")
		}
		res := c.Call(kind+"/queryChanges", `{"sinceQueryState": $1, `+query+"}", f.states[query], inbox)
		removed := res.Texts("removed")
		ids := slices.DeleteFunc(f.results[query], func(id string) bool { return slices.Contains(removed, id) })
		for _, added := range res.At("added").Items() {
			ids = slices.Insert(ids, int(added.At("index").Any.(float64)), added.Text("id"))
		}
		if f.results[query], f.states[query] = ids, res.Text("newQueryState"); !slices.Equal(ids, want.Texts("ids")) {
			f.t.Fatalf("%s: by its changes %v, but it is %v", query, ids, want)
		}
	}
}

func (f *jmapFollower) followRecords(c *jmaptest.Client, kind string, maxChanges int) {
	known := f.records[kind]
	for more := true; more; {
		res := c.Call(kind+"/changes", `{"sinceState": $1, "maxChanges": $2}`, f.states[kind], maxChanges)
		named := []string{}
		for _, how := range []string{"created", "updated", "destroyed"} {
			for _, id := range res.Texts(how) {
				if _, had := known[id]; had == (how == "created") || len(named) == maxChanges {
					f.t.Fatalf("%s, which the client has: %v; at most %d changes: %v", id, had, maxChanges, res)
				}
				known[id], named = "", append(named, id)
			}
		}
		fresh, _ := readRecords(c, kind, named)
		maps.Copy(known, fresh)
		for _, id := range res.Texts("destroyed") {
			delete(known, id)
		}
		f.states[kind], more = res.Text("newState"), res.At("hasMoreChanges").Any == true
	}
}
