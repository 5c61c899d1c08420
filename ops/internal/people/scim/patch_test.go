package scim

import (
	"encoding/json"
	"net/url"
	"strings"
	"testing"
)

func parse(t *testing.T, raw string) (o object) {
	t.Helper()
	if err := json.Unmarshal([]byte(raw), &o); err != nil {
		t.Fatal(err)
	}
	return o
}

func expect(t *testing.T, got object, want string) {
	t.Helper()
	a, _ := json.Marshal(got)
	if b, _ := json.Marshal(parse(t, want)); string(a) != string(b) {
		t.Errorf("got %s, want %s", a, b)
	}
}

func TestPatch(t *testing.T) {
	const members = `{"members": [{"value": "1", "type": "User"}, {"value": "2"}]}`
	const emails = `{"emails": [{"type": "home", "value": "h"}, {"type": "work", "value": "w"}]}`
	for _, c := range []struct {
		kind                     *kind
		before, operation, after string // after may be a scimType
	}{
		{userKind, `{}`, `{"op": "Replace", "path": "active", "value": "False"}`, `{"active": false}`},
		{userKind, `{}`, `{"op": "replace", "value": {"id": "9", "Active": false, "password": "x", "name.givenName": "An"}}`, `{"active": false, "name": {"givenName": "An"}}`},
		{userKind, `{"name": {"givenName": "An"}}`, `{"op": "replace", "path": "name", "value": {"FAMILYNAME": "Lê"}}`, `{"name": {"givenName": "An", "familyName": "Lê"}}`},
		{userKind, `{"name": {"givenName": "An"}}`, `{"op": "Remove", "path": "name.givenName"}`, `{}`},
		{userKind, `{}`, `{"op": "Add", "path": "emails[type eq \"work\"].value", "value": "w"}`, `{"emails": [{"type": "work", "value": "w"}]}`},
		{userKind, emails, `{"op": "replace", "value": {"emails[type eq \"Work\"].value": "x"}}`, strings.Replace(emails, `"w"`, `"x"`, 1)},
		{userKind, emails, `{"op": "remove", "path": "emails[type eq \"home\"]"}`, `{"emails": [{"type": "work", "value": "w"}]}`},
		{userKind, `{}`, `{"op": "Add", "path": "` + enterpriseSchema + `:manager", "value": "7"}`, `{"` + enterpriseSchema + `": {"manager": {"value": "7"}}}`},
		{userKind, `{}`, `{"op": "add", "value": {"` + enterpriseSchema + `": {"department": "IT"}}}`, `{"` + enterpriseSchema + `": {"department": "IT"}}`},
		{userKind, `{}`, `{"op": "add", "path": "` + userSchema + `:title", "value": "Dr"}`, `{"title": "Dr"}`},
		{userKind, `{}`, `{"op": "add", "path": "roles[primary eq \"True\"].value", "value": "admin"}`, `{}`},
		{groupKind, members, `{"op": "remove", "path": "members[value eq \"1\"]"}`, `{"members": [{"value": "2"}]}`},
		{groupKind, members, `{"op": "Remove", "path": "members", "value": [{"$ref": null, "value": "1"}]}`, `{"members": [{"value": "2"}]}`},
		{groupKind, members, `{"op": "remove", "path": "members", "value": []}`, members},
		{groupKind, members, `{"op": "remove", "path": "members"}`, `{}`},
		{groupKind, members, `{"op": "add", "path": "members", "value": [{"value": "2"}]}`, members},
		{groupKind, members, `{"op": "replace", "path": "members", "value": [{"value": "3"}]}`, `{"members": [{"value": "3"}]}`},
		{userKind, `{}`, `{"op": "replace", "path": "active", "value": "maybe"}`, "invalidValue"},
		{userKind, `{}`, `{"op": "replace", "path": "emails", "value": [[1]]}`, "invalidValue"},
		{userKind, `{}`, `{"op": "replace", "path": "id", "value": "1"}`, "mutability"},
		{userKind, `{}`, `{"op": "replace", "path": "emails[", "value": "1"}`, "invalidPath"},
		{userKind, `{}`, `{"op": "replace", "path": "emails[value co \"x\"].type", "value": "1"}`, "noTarget"},
		{userKind, `{}`, `{"op": "remove"}`, "noTarget"},
		{userKind, `{}`, `7`, "invalidSyntax"},
	} {
		doc := parse(t, c.before)
		if err := c.kind.patch(doc, parse(t, `{"Operations": [`+c.operation+`]}`)); err == nil && c.after[0] == '{' {
			expect(t, doc, c.after)
		} else if err == nil || classify(err).scimType != c.after {
			t.Errorf("%s: got %v, want %s", c.operation, err, c.after)
		}
	}
}

const sample = `{"id": "7", "userName": "Lê \"An\"", "externalId": "Ab", "active": true, "name": {"givenName": "An", "familyName": "Lê"},
	"emails": [{"type": "work", "value": "an@example.test"}, {"type": "home", "value": "an@far.test"}], "meta": {"created": "2026-01-02T03:00:00Z"}}`

func TestFilter(t *testing.T) {
	for raw, want := range map[string]bool{
		`USERNAME EQ "lê \"an\""`: true, `externalId eq "ab"`: false, `externalId ne "ab"`: true, `active eq true`: true, `active eq "False"`: false,
		`emails[type eq "work"].value eq "an@example.test"`: true, `emails[type eq "work"].value eq "an@far.test"`: false,
		`emails co "far"`: true, `emails.value ew ".test" and not (title pr)`: true, `title pr or name.givenName sw "a"`: true,
		`meta.created gt "2026-01-02T09:00:00+07:00"`: true, `unknown eq "x"`: false, `unknown[a eq 1]`: false, `title eq null`: true, `name eq "x"`: false,
		`name.familyName eq "L\u00ea"`: true, `name.familyName eq "L\\u00ea"`: false,
		userSchema + `:externalId eq "Ab"`: true, strings.Repeat("(", 400) + "id pr" + strings.Repeat(")", 400): true,
	} {
		if e, err := parseFilter(raw); err != nil || userKind.root().matches(e, parse(t, sample)) != want {
			t.Errorf("%.80s: want %v, got the opposite or %v", raw, want, err)
		}
	}
	for _, raw := range []string{"", " ", "userName eq", `userName is "x"`, strings.Repeat("(", 900), strings.Repeat("id pr or ", 200) + "id pr"} {
		if _, err := parseFilter(raw); classify(err).scimType != "invalidFilter" {
			t.Errorf("%.80s: got %v", raw, err)
		}
	}
}

func TestAttributeSelection(t *testing.T) {
	for raw, want := range map[string]string{
		"attributes=name.givenName,emails.type":                      `{"id": "7", "name": {"givenName": "An"}, "emails": [{"type": "work"}, {"type": "home"}]}`,
		"excludedAttributes=id,emails,meta,username,name.familyName": `{"id": "7", "externalId": "Ab", "active": true, "name": {"givenName": "An"}}`,
	} {
		values, _ := url.ParseQuery(raw)
		q, err := queryOf(values)
		if err != nil {
			t.Fatal(err)
		}
		expect(t, q.project(userKind, parse(t, sample)), want)
	}
}
