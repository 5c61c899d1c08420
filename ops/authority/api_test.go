package authority_test

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/directory/slapdtest"
	"github.com/quorumail/quorumail/protocol/jmap"
)

// TestAdminAPI has parts that build on each other, in the order of the scripts' names.
func TestAdminAPI(t *testing.T) {
	if testing.Short() {
		t.Skip("starts a whole node; run without -short")
	}
	s := startSite(t)
	s.provideServers(t)
	for _, path := range must(filepath.Glob("testdata/*.txt")) {
		t.Run(filepath.Base(path), func(t *testing.T) { s.play(t, path) })
	}
	t.Run("directories", s.playDirectory)
	t.Run("settings", s.playSettings)
	for _, path := range slices.Sorted(maps.Keys(s.described.Paths.Map())) {
		t.Run(path[1:], func(t *testing.T) { s.methodIsGuarded(t, s.described.Paths.Value(path).Post) })
	}
	t.Run("other sites cannot use the cookie", s.cookieIsOurs)
	t.Run("a token for JMAP administers nothing", s.mailTokenIsRefused)
	t.Run("revoking ends a request under way", s.revokingEndsRequests)
	t.Run("the command line uses described methods", s.commandsAreDescribed)
}

func (s *site) methodIsGuarded(t *testing.T, op *openapi3.Operation) {
	method, audience, reads := op.OperationID, op.Extensions["x-audience"], op.Extensions["x-effect"] == "reads"
	want := func(status int, who, request string) {
		if got, answer := s.call(t, who, method, request); got != status {
			t.Errorf("%s sends %s and gets %d %.300s; want %d", who, request, got, answer, status)
		}
	}
	if op.Summary == "" {
		t.Error("it has no entry in the catalogue")
	}
	if audience == "domain" && !s.answered["own "+method] {
		t.Error(`administrators of a domain may call it, but no script in testdata has a case for "own"`)
	}
	if !s.answered[method] {
		t.Log("only its refusals are held against the description")
	} else if _, log := s.call(t, "root", "audit.list", fmt.Sprintf(`{"method":%q}`, method)); strings.Contains(log, `"method":"`+method+`"`) == reads {
		t.Errorf("it %s, and the audit log has %.300s", op.Extensions["x-effect"], log)
	}
	want(http.StatusUnauthorized, "stranger", "{}")
	want(http.StatusForbidden, "user", "{}")
	if audience == "local" {
		want(http.StatusForbidden, "boss", "{}")
	}
	if audience == "local" || audience == "site" {
		want(http.StatusForbidden, "own", "{}")
	}
	if !reads {
		want(http.StatusForbidden, "reader", "{}")
	}
	if field := op.Extensions["x-subject"]; field != nil && audience == "domain" {
		for _, subject := range []string{"", "site", "other.test", "sub.own.test", "dung@other.test", "nobody@other.test", `"an@own.test"@other.test`} {
			want(http.StatusForbidden, "own", fmt.Sprintf(`{%q:%q}`, field, subject))
		}
		// The decoder takes the last of two fields, in whatever case.
		want(http.StatusForbidden, "own", fmt.Sprintf(`{%q:"an@own.test",%q:"dung@other.test"}`, field, strings.ToUpper(field.(string))))
	}
}

// playSettings calls the methods of each scoped.Setting as the administrator of the domain.
func (s *site) playSettings(t *testing.T) {
	cases := slices.DeleteFunc(settingCases(), func(c methodCase) bool { return c.audience != "domain" })
	for _, verb := range []string{".set", ".list", ".show", ".remove"} {
		for _, c := range cases {
			if !strings.HasSuffix(c.method, verb) {
				continue
			}
			if status, answer := s.call(t, "own", c.method, strings.ReplaceAll(c.request, "other.test", "own.test")); status != http.StatusOK {
				t.Errorf("%s: %d %s", c.method, status, answer)
			}
		}
	}
}

func (s *site) playDirectory(t *testing.T) {
	server := slapdtest.Start(t, slapdtest.User("an"))
	s.values["settings"], s.values["service"] = string(must(json.Marshal(server.Settings()))), slapdtest.Password
	s.play(t, "testdata/directory.ldap")
}

// find gives the group of a pattern that the answer must match.
func (s *site) find(t *testing.T, pattern string, r *http.Request) string {
	answer := bodyOf(must(s.https.Do(r)))
	found := regexp.MustCompile(pattern).FindStringSubmatch(answer)
	if found == nil {
		t.Fatalf("%s answers %s", r.URL.Path, answer)
	}
	return found[1]
}

func (s *site) accountOf(t *testing.T, who string) string {
	r := s.request(who, "/jmap/session", nil)
	r.Method = http.MethodGet
	return s.find(t, `"primaryAccounts":\{"[^"]+":"([^"]+)`, r)
}

func (s *site) selfService(t *testing.T, who, method, argument, value string) *http.Request {
	return s.request(who, "/jmap/api", strings.NewReader(fmt.Sprintf(`{"using":["urn:ietf:params:jmap:core",%q],"methodCalls":[[%q,{"accountId":%q,%q:%q},"a"]]}`,
		jmap.Own, method, s.accountOf(t, who), argument, value)))
}

func (s *site) confirm(t *testing.T, who string) {
	s.find(t, `("Password/confirm")`, s.selfService(t, who, "Password/confirm", "password", password))
}

func (s *site) mailTokenIsRefused(t *testing.T) {
	s.confirm(t, "boss")
	token := s.find(t, `"secret":"([^"]+)`, s.selfService(t, "boss", "Token/add", "label", "mail"))
	cookie, _, _ := strings.Cut(s.callers["boss"].Get("Cookie"), "=")
	s.callers["bearer"], s.callers["cookie"] = http.Header{"Authorization": {"Bearer " + token}}, http.Header{"Cookie": {cookie + "=" + token}}
	s.accountOf(t, "bearer") // it is good for mail
	for _, who := range []string{"bearer", "cookie"} {
		if status, answer := s.call(t, who, "whoami", "{}"); status != http.StatusUnauthorized {
			t.Errorf("as a %s it gets %d %s", who, status, answer)
		}
	}
}

func (s *site) cookieIsOurs(t *testing.T) {
	for name, value := range map[string]string{"Origin": "https://far.test", "Sec-Fetch-Site": "same-site", "Content-Type": "text/plain"} {
		r := s.request("boss", admin.RemotePath+"whoami", strings.NewReader("{}"))
		r.Header.Set(name, value)
		resp := must(s.https.Do(r))
		if answer := bodyOf(resp); resp.StatusCode != http.StatusForbidden {
			t.Errorf("with %s: %s %s", name, resp.Status, answer)
		}
	}
}

// whenRead runs before the rest of a body is sent.
type whenRead func()

func (f whenRead) Read([]byte) (int, error) { f(); return 0, io.EOF }

func (s *site) revokingEndsRequests(t *testing.T) {
	revoke := whenRead(func() { s.call(t, "root", "token.revoke", `{"name":"reader"}`) })
	r := s.request("reader", admin.RemotePath+"account.list", io.MultiReader(revoke, strings.NewReader("{}")))
	r.Header.Set("Expect", "100-continue") // so the body is read when the node has taken the token
	resp := must(s.https.Do(r))
	if answer := bodyOf(resp); resp.StatusCode != http.StatusUnauthorized {
		t.Errorf("%s %s", resp.Status, answer)
	}
}

// methodInCall finds a method's name, or the beginning or the end of one that is put together.
var methodInCall = regexp.MustCompile(`\b(?:(?:call|query|change)\w*(?:\[[^(]+\])?\(cmd|(?:Call|Stream|Upload)\([\w.()]+), (\w+ ?\+ ?)?"([a-z.-]+)"( ?\+)?`)

func (s *site) commandsAreDescribed(t *testing.T) {
	methods, found := slices.Collect(maps.Keys(s.described.Paths.Map())), 0
	for _, path := range slices.Concat(must(filepath.Glob("../../cmd/quorumail/*.go")), must(filepath.Glob("../moving/*.go"))) {
		if strings.HasSuffix(path, "_test.go") {
			continue
		}
		for _, m := range methodInCall.FindAllStringSubmatch(string(must(os.ReadFile(path))), -1) {
			fits := func(name string) bool { return name == "/"+m[2] || m[1]+m[3] != "" && strings.Contains(name, m[2]) }
			if found++; !slices.ContainsFunc(methods, fits) {
				t.Errorf("%s: %s is not described", path, m[0])
			}
		}
	}
	if found < len(methods)/2 {
		t.Errorf("only %d calls were found for %d methods: are they written in another way now?", found, len(methods))
	}
}
