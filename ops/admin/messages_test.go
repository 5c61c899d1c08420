package admin

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/store"
)

func TestErrorsKeepTheirMessage(t *testing.T) {
	sent := fmt.Errorf("context: %w", Scope{Domains: []string{"own.test"}}.Require("other.test"))
	dir, at := start(t, "127.0.0.1:0", sent)
	err := client(t, at, dir).Call(t.Context(), "fail", Empty{}, nil)
	if !errors.Is(err, store.ErrDenied) || err.Error() != sent.Error() {
		t.Errorf("arrived as %v", err)
	}
	if got := i18n.FromError(err).In("vi"); got == err.Error() || got != i18n.FromError(sent).In("vi") {
		t.Errorf("translated as %q", got)
	}
}

func TestErrorBodyNamesNoClass(t *testing.T) {
	w := httptest.NewRecorder()
	Refuse(w, fmt.Errorf("bad name: %w", store.ErrInvalid))
	if got := w.Body.String(); w.Code != http.StatusUnprocessableEntity || got != `{"error":"bad name","message":{"text":"bad name"}}`+"\n" {
		t.Errorf("%d %s", w.Code, got)
	}
}

func TestErrorOfAnOlderNode(t *testing.T) {
	err := refusal(&http.Response{StatusCode: http.StatusUnprocessableEntity}, []byte(`{"error":"bad name: invalid"}`))
	if !errors.Is(err, store.ErrInvalid) || store.ErrorText(err) != "bad name" {
		t.Errorf("arrived as %v", err)
	}
}

func TestUnknownMethodIsRecognisedAcrossVersions(t *testing.T) {
	const released = `the node has no method "drain": it does not know this command; if its program was upgraded, restart it`
	if err := errorOf(http.StatusNotFound, ErrorBody{Error: released}); !IsUnknownMethod(err) {
		t.Errorf("from an older node: %v", err)
	}
	dir, at := start(t, "127.0.0.1:0", nil)
	if err := client(t, at, dir).Call(t.Context(), "drain", Empty{}, nil); !IsUnknownMethod(err) || err.Error() != released {
		t.Errorf("from this version: %v", err)
	}
}

func TestTranslatableFieldsGetMessages(t *testing.T) {
	type Part struct {
		Why string `json:"why" admin:"text"`
	}
	type answer struct {
		Part
		Plain string           `json:"plain"`
		Notes []string         `json:"notes" admin:"text"`
		Parts map[string]*Part `json:"parts"`
		More  []answer         `json:"more"`
		Large uint64           `json:"large,omitempty"`
	}
	const refused = `{"code":"system.connection-refused","text":"connection refused"}`
	got, err := encodeAnswer(&answer{Part: Part{"connection refused"}, Plain: "connection refused", Notes: []string{"<other>"},
		Parts: map[string]*Part{"a\"": {"connection refused"}, "b": nil}, More: []answer{{}, {More: []answer{}}}, Large: 1<<64 - 1})
	want := `{"why":"connection refused","why_message":` + refused + `,"plain":"connection refused",` +
		`"notes":["\u003cother\u003e"],"notes_message":[{"text":"\u003cother\u003e"}],` +
		`"parts":{"a\"":{"why":"connection refused","why_message":` + refused + `},"b":null},` +
		`"more":[{"why":"","plain":"","notes":null,"parts":null,"more":null},{"why":"","plain":"","notes":null,"parts":null,"more":[]}],` +
		`"large":18446744073709551615}`
	if string(got) != want || err != nil {
		t.Errorf("got  %s, %v\nwant %s", got, err, want)
	}
}

func TestSettingAliasesAreResolvedAtBothEnds(t *testing.T) {
	const request = `{"name":"filtering.on_failure","value":"defer, rspamd=fail-open"}`
	var standard SettingRequest
	if err := json.Unmarshal([]byte(request), &standard); err != nil {
		t.Fatal(err)
	}
	want := SettingRequest{Name: "checks.absence", Value: "put-off, rspamd=let-through"}

	s, err := New(t.TempDir(), slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	var got SettingRequest
	Handle(s, "set", func(_ context.Context, r SettingRequest) (Setting, error) {
		got = r
		return NewSetting(config.ChecksAbsence.Setting, r.Value, true), nil
	})
	w := httptest.NewRecorder()
	s.Answer(w, httptest.NewRequest(http.MethodPost, "/", strings.NewReader(request)), Caller{Via: ViaLocal}, "set")
	var shown Setting
	if err := json.Unmarshal(w.Body.Bytes(), &shown); err != nil || got != want {
		t.Errorf("the method got %+v, %v", got, err)
	}
	if shown.Name != want.Name || shown.Value != want.Value || shown.StandardName != standard.Name || shown.StandardValue != standard.Value ||
		shown.Range != "put-off, let-through, hold" || shown.StandardRange != "defer, fail-open, hold" {
		t.Errorf("the answer is %s", w.Body)
	}

	// An older node takes the request as it comes.
	older := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { _, _ = io.Copy(w, r.Body) }))
	defer older.Close()
	var received SettingRequest
	if err := client(t, older.Listener.Addr().String(), "").Call(t.Context(), "set", standard, &received); err != nil || received != want {
		t.Errorf("an older node got %+v, %v", received, err)
	}
}
