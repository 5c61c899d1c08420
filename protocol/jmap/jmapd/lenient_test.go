package jmapd_test

import (
	"context"
	"net/http"
	"testing"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/protocol/jmap/jmaptest"
)

func TestEveryAccountListsCoreWithItsLimits(t *testing.T) {
	_, c := serve(t)
	for _, id := range []string{c.AccountID, "A99"} {
		c.Session.Is("accounts/"+id+"/accountCapabilities/"+jmap.Core, "$1", c.Session.At("capabilities/"+jmap.Core))
	}
}

func TestRequestWithNullCallsIsEmpty(t *testing.T) {
	_, c := serve(t)
	post(t, c, "application/json", `{"using": null, "methodCalls": null}`).Is("methodResponses", "[]")
}

func TestOnlyVendorMethodsRejectUnknownArguments(t *testing.T) {
	type args struct{ AccountID string }
	method := jmapd.Handle(func(_ context.Context, _ *jmapd.Call, a *args) (*args, error) { return a, nil })
	c := jmaptest.New(t).Serve(jmapd.Module{Capability: jmap.Mail, Methods: map[string]jmapd.Method{"Standard/do": method}},
		jmapd.Module{Capability: jmap.Own, Methods: map[string]jmapd.Method{"Vendor/do": method}}).Client(user)
	c.Calls(`[["Vendor/do", {"colour": 1}, "1"], ["Standard/do", {"colour": 1}, "2"]]`).
		Is("0/1/type", `"invalidArguments"`).Is("1/0", `"Standard/do"`)
	c.Using = []string{jmap.Mail}
	c.Call("Core/echo", `{}`)
	c.Using = []string{}
	c.Fails("unknownMethod", "Core/echo", `{}`)
}

func TestEventSourceAcceptsAnUnfilledTemplate(t *testing.T) {
	_, c := serve(t)
	res := c.Open(http.MethodGet, c.Session.Text("eventSourceUrl"), "", nil)
	if res.Body.Close(); res.StatusCode != http.StatusOK {
		t.Error(res.Status)
	}
	if first := listen(t, c, "no", "0")(); first["event"] != "ping" || first["id"] == "" || first["data"] != "" {
		t.Errorf("the stream begins with %v", first)
	}
}

func TestBlobUploadListsAllInvalidProperties(t *testing.T) {
	_, c := serve(t)
	c.Call("Blob/upload", `{"create": {"k": {"data": 1, "size": 2, "type": 3}}}`).Is("notCreated/k/properties", `["data", "size", "type"]`)
}
