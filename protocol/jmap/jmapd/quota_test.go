package jmapd_test

import (
	"testing"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/store/storepb"
)

// RFC 9425 §4.
func TestQuotasFollowTheAccount(t *testing.T) {
	rig, c := serve(t)
	limit := func(bytes, messages int64) {
		account := &storepb.Account{Id: uint64(rig.Account(user)), Address: user, QuotaBytes: bytes, QuotaMessages: messages}
		rig.Do(&storepb.Command{Op: &storepb.Command_PutAccount{PutAccount: &storepb.PutAccount{Account: account}}})
	}
	limit(-1, -1)
	state := c.Call("Quota/get", `{}`).Is("list", `[]`).Text("state")
	limit(1000, 5)
	state = c.Call("Quota/changes", `{"sinceState": $1, "maxChanges": 1}`, state).Is("created", `["octets"]`).Is("hasMoreChanges", "true").Text("newState")
	state = c.Call("Quota/changes", `{"sinceState": $1}`, state).Is("created", `["count"]`).Is("updatedProperties", "null").Text("newState")
	rig.Deliver(user, "Subject: x\r\n\r\n")
	c.Call("Quota/changes", `{"sinceState": $1}`, state).Is("updated", `["octets", "count"]`).Is("updatedProperties", `["used"]`)
	c.Call("Quota/get", `{}`).Is("list/*/used", `[14, 1]`).Is("list/*/hardLimit", `[1000, 5]`)
	c.Call("Quota/query", `{"filter": {"type": "Email", "name": "an@"}, "sort": [{"property": "used", "isAscending": false}]}`).Is("ids", `["octets", "count"]`)
	limit(1000, -1)
	c.Call("Quota/changes", `{"sinceState": $1}`, state).Is("destroyed", `["count"]`)
	c.Call("Quota/queryChanges", `{"filter": {"resourceType": "count"}, "sinceQueryState": $1}`, state).Is("removed", `["count"]`).Is("added", `[]`)
	c.Fails("cannotCalculateChanges", "Quota/changes", `{"sinceState": "x"}`)
	c.Using = []string{jmap.Quota}
	c.Call("Quota/get", `{}`).Is("list", `[]`)
}
