package filters

import (
	"context"
	"net/http"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/protocol/jmap/jmaptest"
	"github.com/quorumail/quorumail/protocol/sieve/scripts"
)

type client struct{ *jmaptest.Client }

// serve lets programs forward, and no session of the page.
func serve(r *jmaptest.Rig) client {
	k := scripts.New(scripts.Config{Store: r.Store})
	return client{r.Serve(Vacation(k), Scripts(k, func(_ context.Context, c *jmapd.Call) error {
		if c.User.Session != "" {
			return jmap.Fail("passwordRequired", "")
		}
		return nil
	})).Client("an@example.org")}
}

func (c client) blob(text string) string { return c.Upload("application/sieve", text) }

func (c client) set(args string, values ...any) jmaptest.Value {
	return c.Call("SieveScript/set", args, values...)
}

func (c client) get() jmaptest.Value { return c.Call("SieveScript/get", `{}`) }

// RFC 9661 §2.4.1.
func TestLifeOfAScript(t *testing.T) {
	r := jmaptest.New(t)
	c := serve(r)
	c.Session.Is("accounts/"+c.AccountID+"/accountCapabilities/"+jmap.Sieve+"/maxNumberScripts", `32`)
	made := c.set(`{"create": {"A": {"name": null, "blobId": $1}, "B": {"name": "b", "blobId": $1}}, "onSuccessActivateScript": "#A"}`, c.blob("keep;")).
		Is("created/A/name", `"script-1"`).Is("created/A/isActive", `true`).Is("created/B/isActive", `false`).Is("updated", `null`)
	c.get().Is("state", `$1`, made.At("newState")).Is("list/1", `$1`, made.At("created/A"))

	blob := c.set(`{"update": {"S1": {"name": "lọc", "blobId": $1, "isActive": true}}}`, c.blob("# thư\r\nstop;")).Text("updated/S1/blobId")
	if text, _ := c.Download(blob); text != "# thư\r\nstop;" {
		t.Errorf("the script is %q", text)
	}
	if _, status := r.Client("binh@example.org").Download(blob); status != http.StatusNotFound {
		t.Errorf("another user gets %d", status)
	}
	c.Fails("stateMismatch", "SieveScript/set", `{"ifInState": $1, "destroy": ["S2"]}`, made.At("newState"))
	c.set(`{"onSuccessActivateScript": "S9"}`).Is("updated", `null`)
	c.set(`{"onSuccessActivateScript": "S2", "onSuccessDeactivateScript": true}`).Is("updated", `{"S1": {"isActive": false}, "S2": {"isActive": true}}`)
	c.set(`{"destroy": ["S2"], "onSuccessDeactivateScript": true}`).Is("notDestroyed/S2/type", `"sieveIsActive"`).Is("updated", `null`)
	c.set(`{"onSuccessDeactivateScript": true}`).Is("updated", `{"S2": {"isActive": false}}`)
	c.set(`{"destroy": ["S2", "S9"]}`).Is("destroyed", `["S2"]`).Is("notDestroyed/S9/type", `"notFound"`)
	c.Call("SieveScript/get", `{"ids": ["S1", "S2"], "properties": ["name"]}`).Is("list", `[{"id": "S1", "name": "lọc"}]`).Is("notFound", `["S2"]`)
}

func TestWhatIsRefusedChangesNothing(t *testing.T) {
	c := serve(jmaptest.New(t))
	before := c.set(`{"create": {"a": {"name": "a", "blobId": $1}, "b": {"name": "b", "blobId": $1}}}`, c.blob("keep;"))
	good, wrong, long := c.blob("stop;"), c.blob("keep;\nkep;"), c.blob(strings.Repeat(" ", scripts.MaxScriptBytes+1))
	for record, kind := range map[string]string{
		`{"name": "b", "blobId": $1}`:       "alreadyExists",
		`{"name": "c", "blobId": $2}`:       "invalidSieve",
		`{"name": "c", "blobId": $3}`:       "tooLarge",
		`{"name": "c", "blobId": "Bfff"}`:   "blobNotFound",
		`{"name": "c", "blobId": null}`:     "invalidProperties",
		`{"name": "c\n", "blobId": $1}`:     "invalidProperties",
		`{"name": [], "blobId": $1}`:        "invalidProperties",
		`{"isActive": true, "blobId": $1}`:  "invalidProperties",
		`{"id": {}, "blobId": $1}`:          "invalidProperties",
		`{"name/first": "c", "blobId": $1}`: "invalidPatch",
	} {
		c.set(`{"create": {"k": `+record+`}, "update": {"S1": `+record+`}, "onSuccessActivateScript": "S1"}`, good, wrong, long).
			Is("notCreated/k/type", `$1`, kind).Is("notUpdated/S1/type", `$1`, kind)
	}
	c.set(`{"update": {"S1": {"name": "b"}, "S9": {}}}`).Is("notUpdated/S1/existingId", `"S2"`).Is("notUpdated/S9/type", `"notFound"`)
	c.get().Is("state", `$1`, before.At("newState"))
	for range scripts.MaxScripts - 2 {
		c.set(`{"create": {"k": {"blobId": $1}}}`, good).Is("notCreated", `null`)
	}
	c.set(`{"create": {"k": {"blobId": $1}}}`, good).Is("notCreated/k/type", `"overQuota"`)
}

// RFC 9661 §2.5.
func TestQuery(t *testing.T) {
	c := serve(jmaptest.New(t))
	c.set(`{"create": {"1": {"name": "a lọc", "blobId": $1}, "2": {"name": "B LỌC", "blobId": $1}, "3": {"name": "c", "blobId": $1}},
		"onSuccessActivateScript": "#3"}`, c.blob("keep;"))
	for args, ids := range map[string]string{
		`{"filter": {"name": "Lọc"}, "sort": [{"property": "name"}]}`:                      `["S1", "S2"]`,
		`{"filter": {"isActive": true}}`:                                                   `["S3"]`,
		`{"sort": [{"property": "name", "collation": "i;octet"}], "limit": 1}`:             `["S2"]`,
		`{"sort": [{"property": "isActive", "isAscending": false}, {"property": "name"}]}`: `["S3", "S1", "S2"]`,
	} {
		c.Call("SieveScript/query", args).Is("ids", ids)
	}
	c.Fails("unsupportedSort", "SieveScript/query", `{"sort": [{"property": "size"}]}`)
	c.Fails("unsupportedFilter", "SieveScript/query", `{"filter": {"size": 1}}`)
	c.Fails("invalidArguments", "SieveScript/query", `{"filter": {"name": 1}}`)
}

// RFC 9661 §2.6.
func TestValidate(t *testing.T) {
	c := serve(jmaptest.New(t))
	validate := func(blob string) jmaptest.Value { return c.Call("SieveScript/validate", `{"blobId": $1}`, blob) }
	validate(c.blob("keep;")).Is("error", `null`)
	validate(c.blob("kep;")).Is("error/reasons/vi", `"không có lệnh \"kep\""`)
	validate("none").Is("error/type", `"blobNotFound"`)
	if said := validate(c.blob("keep;\nkep;")).Is("error/type", `"invalidSieve"`).Is("error/line", "2").Text("error/description"); !strings.HasPrefix(said, "line 2: ") {
		t.Errorf("it says %q", said)
	}
	c.Fails("invalidArguments", "SieveScript/validate", `{}`)
}

func TestScriptsThatForwardPassTheGuard(t *testing.T) {
	c := serve(jmaptest.New(t))
	redirect := c.blob(`redirect "x@far.test";`)
	c.set(`{"create": {"k": {"name": "away", "blobId": $1}}, "onSuccessActivateScript": "#k"}`, redirect)
	c.Header.Set(jmaptest.SessionHeader, "s")
	c.set(`{"onSuccessDeactivateScript": true}`).Is("updated/S1/isActive", `false`)
	c.Fails("passwordRequired", "SieveScript/set", `{"onSuccessActivateScript": "S1"}`)
	c.Fails("passwordRequired", "SieveScript/set", `{"create": {"k": {"blobId": $1}}}`, c.blob(`require "include"; include "away";`))
	c.set(`{"update": {"S1": {"blobId": $1}}}`, c.blob("keep;")).Is("notUpdated", `null`)
	before := c.get()
	for _, blob := range []string{redirect, c.blob(`require "ihave"; if ihave "enotify" { notify "mailto:x@far.test"; }`)} {
		c.Fails("passwordRequired", "SieveScript/set", `{"update": {"S1": {"blobId": $1}}}`, blob)
	}
	c.get().Is("list", `$1`, before.At("list"))
}

func TestScriptErrorListsAllInvalidProperties(t *testing.T) {
	serve(jmaptest.New(t)).set(`{"create": {"k": {"isActive": true, "colour": "red", "note": null, "name": "a\u0000b"}}}`).
		Is("notCreated/k/properties", `["colour", "isActive", "name", "blobId"]`)
}
