package scoped

import (
	"log/slog"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/resource"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store/scope"
	"github.com/quorumail/quorumail/store/state/statetest"
)

type notice struct {
	Text string `json:"text"`
	Days int    `json:"days"`
}

func TestSetting(t *testing.T) {
	setting := Declare[notice]("notice", resource.Resource{Name: "notice", Noun: i18n.Literal("notice"), Example: resource.Values{},
		Fields: []resource.Field{resource.DomainKey(),
			{Name: "text", Label: i18n.Literal("Text"), Required: true},
			{Name: "days", Label: i18n.Literal("Days"), Default: "7", Max: 30}}})
	db := statetest.New(t)
	db.AddAccount("an@a.test")
	db.AddAccount("binh@b.test")
	server, err := admin.New(t.TempDir(), slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	setting.Register(server, db)
	site, tenant := admin.Scope{Site: true}, admin.Scope{Domains: []string{"a.test"}}
	for _, c := range []struct {
		who           admin.Scope
		verb, request string
		status        int
		want          string
	}{
		{site, "set", `{"domain":"b.test","text":"B"}`, 200, ""},
		{site, "set", `{"domain":"site","text":"B"}`, 404, ""},
		{site, "set", `{"domain":"an@a.test","text":"B"}`, 404, ""},
		{tenant, "set", `{"domain":"b.test","text":"A"}`, 403, ""},
		{tenant, "set", `{"domain":"a.test","days":1}`, 422, "Text: a value is required"},
		{tenant, "set", `{"domain":"a.test","text":"` + strings.Repeat("x", maxValueBytes) + `"}`, 413, ""},
		{tenant, "set", `{"domain":"A.test","text":" A "}`, 200, ""},
		{tenant, "list", `{}`, 200, `[{"days":7,"domain":"a.test","text":"A"}]`},
		{tenant, "set", `{"domain":"a.test","days":31}`, 422, "0 to 30"},
		{tenant, "set", `{"domain":"a.test","days":0}`, 200, ""},
		{tenant, "show", `{"domain":"a.test"}`, 200, `{"days":0,"domain":"a.test","text":"A"}`},
		{tenant, "remove", `{"domain":"a.test"}`, 200, ""},
		{tenant, "remove", `{"domain":"a.test"}`, 404, ""},
	} {
		w := httptest.NewRecorder()
		server.Answer(w, httptest.NewRequest("POST", "/", strings.NewReader(c.request)), admin.Caller{Scope: c.who}, "notice."+c.verb)
		if w.Code != c.status || !strings.Contains(w.Body.String(), c.want) {
			t.Errorf("%s %.60s: %d %s; want %d %s", c.verb, c.request, w.Code, w.Body, c.status, c.want)
		}
	}
	v := db.View()
	defer v.Close()
	for domain, want := range map[string]notice{"a.test": {"", 7}, "b.test": {"B", 7}} {
		if got, err := setting.Get(v, scope.Domain(domain)); got != want || err != nil {
			t.Errorf("%s: got %v, %v; want %v", domain, got, err, want)
		}
	}
}
