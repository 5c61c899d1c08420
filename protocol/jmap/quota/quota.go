// Package quota shows an account's limits to JMAP clients (RFC 9425). It only reads, and keeps nothing: a state names the figures themselves.
package quota

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/protocol/jmap/records"
)

// Module has the type Quota.
func Module() jmapd.Module {
	return jmapd.Module{Capability: jmap.Quota,
		Methods: map[string]jmapd.Method{"Quota/get": jmapd.Handle(get), "Quota/changes": jmapd.Handle(changes), "Quota/query": jmapd.Handle(query),
			"Quota/queryChanges": jmapd.Handle(queryChanges)},
		States: func(_ context.Context, c *jmapd.Call) (map[string]string, error) {
			f, err := read(c)
			return map[string]string{"Quota": f.state()}, err
		}}
}

// resources are what can be limited, in the order of figures. They are the quotas' ids, too.
var resources = [2]string{"octets", "count"}

// figures are zero for what has no limit, and so no quota.
type figures [len(resources)]struct{ used, limit int64 }

const stateFormat = "%x.%x.%x.%x"

func (f figures) state() string {
	return fmt.Sprintf(stateFormat, f[0].used, f[0].limit, f[1].used, f[1].limit)
}

func parseState(state string) (f figures, err error) {
	if _, err := fmt.Sscanf(state, stateFormat, &f[0].used, &f[0].limit, &f[1].used, &f[1].limit); err != nil {
		return f, jmap.Fail("cannotCalculateChanges", "%q is not a Quota state", state)
	}
	return f, nil
}

func read(c *jmapd.Call) (f figures, err error) {
	v := c.View()
	account, err := v.Account(c.Account)
	if err != nil {
		return f, err
	}
	usage, err := v.Usage(c.Account)
	if err != nil {
		return f, err
	}
	maxBytes, maxMessages, err := v.Quota(account)
	if maxBytes > 0 {
		f[0].used, f[0].limit = usage.Bytes, maxBytes
	}
	if maxMessages > 0 {
		f[1].used, f[1].limit = usage.Messages, maxMessages
	}
	return f, err
}

// quotas are none for a client that knows no mail (RFC 9425 §4.1).
func (f figures) quotas(c *jmapd.Call) (list []jmap.Object) {
	for i, resource := range resources {
		if f[i].limit > 0 && c.Uses(jmap.Mail) {
			list = append(list, jmap.Object{"id": resource, "resourceType": resource, "used": f[i].used, "hardLimit": f[i].limit, "scope": "account",
				"name": c.User.Address, "types": []string{"Email"}})
		}
	}
	return list
}

var quotaType = records.Type{
	Properties: []string{"resourceType", "used", "hardLimit", "scope", "name", "types", "warnLimit", "softLimit", "description"},
	Condition:  condition,
	SortKeys: map[string]func(jmap.Object) string{
		"name": func(q jmap.Object) string { return q["name"].(string) },
		"used": func(q jmap.Object) string { return fmt.Sprintf("%020d", q["used"]) },
	}}

// condition is RFC 9425 §4.4.
func condition(name string, value json.RawMessage) (func(jmap.Object) bool, error) {
	var want string
	err := jmap.Decode(value, &want)
	switch name {
	case "name":
		return func(q jmap.Object) bool { return strings.Contains(q[name].(string), want) }, err
	case "scope", "resourceType":
		return func(q jmap.Object) bool { return q[name] == want }, err
	case "type":
		return func(q jmap.Object) bool { return slices.Contains(q["types"].([]string), want) }, err
	}
	return nil, nil
}

func get(_ context.Context, c *jmapd.Call, args *jmap.GetArgs) (*jmap.GetResult, error) {
	f, err := read(c)
	if err != nil {
		return nil, err
	}
	return args.Answer(f.state(), f.quotas(c), quotaType.Properties)
}

type changesResult struct {
	jmap.ChangesResult
	UpdatedProperties []string `json:"updatedProperties"`
}

func changes(_ context.Context, c *jmapd.Call, args *jmap.ChangesArgs) (*changesResult, error) {
	known, err := parseState(args.SinceState)
	if err != nil {
		return nil, err
	}
	now, err := read(c)
	res, room := &changesResult{jmap.ChangesResult{AccountID: args.AccountID, OldState: args.SinceState}, []string{"used"}}, args.Max()
	for i, id := range resources {
		switch {
		case known[i] == now[i] || room == 0:
			continue
		case known[i].limit == 0:
			res.Created = append(res.Created, id)
		case now[i].limit == 0:
			res.Destroyed = append(res.Destroyed, id)
		default:
			res.Updated = append(res.Updated, id)
		}
		if known[i].limit != now[i].limit {
			res.UpdatedProperties = nil
		}
		known[i], room = now[i], room-1
	}
	res.NewState, res.HasMoreChanges = known.state(), known != now
	return res, err
}

func search(c *jmapd.Call, q *jmap.Search) (f figures, ids []string, err error) {
	if f, err = read(c); err == nil {
		ids, err = quotaType.Select(f.quotas(c), q)
	}
	return f, ids, err
}

func query(_ context.Context, c *jmapd.Call, args *jmap.QueryArgs) (*jmap.QueryResult, error) {
	f, ids, err := search(c, &args.Search)
	if err != nil {
		return nil, err
	}
	return args.Answer(f.state(), len(ids), func(i int) string { return ids[i] })
}

func queryChanges(_ context.Context, c *jmapd.Call, args *jmap.QueryChangesArgs) (*jmap.QueryChangesResult, error) {
	known, err := parseState(args.SinceQueryState)
	if err != nil {
		return nil, err
	}
	now, ids, err := search(c, &args.Search)
	if err != nil {
		return nil, err
	}
	var removed []string
	var added []jmap.AddedItem
	if known != now {
		removed, _ = quotaType.Select(known.quotas(c), &args.Search) // the search was good above
		for i, id := range ids {
			added = append(added, jmap.AddedItem{ID: id, Index: i})
		}
	}
	return args.Answer(now.state(), len(ids), removed, added)
}
