package listfile

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/input"
	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/store"
)

// maxJSONValues bounds the memory of the decoded document and of its table.
const maxJSONValues = 2_000_000

var (
	jsonStart = lazy.Regexp(`^\s*(\[\s*)?\{\s*"`)
	errJSON   = i18n.Errorf(store.ErrInvalid, "lists.file-json", "the file is not a complete JSON list of users, or is too large: export the users as CSV")
)

// readJSON reads an array of users, as Google Workspace, Microsoft Graph, ConvertTo-Json and
// cPanel's uapi write it. The users are numbered from 1 in place of lines.
func readJSON(text string) (*table, error) {
	var document any
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	if strings.Count(text, ",") > maxJSONValues || decoder.Decode(&document) != nil || input.Trim(text[decoder.InputOffset():]) != "" {
		return nil, errJSON
	}
	t := &table{format: "json"}
	if top, _ := document.(map[string]any); top["@odata.nextLink"] != nil || top["nextPageToken"] != nil {
		t.warn(i18n.Errorf(nil, "lists.json-page", "the file is only one page of a longer list: import the other pages too"))
	}
	var users []map[string]string
	names := map[string]bool{}
	for _, user := range jsonUsers(document) {
		fields := map[string]string{}
		flatten(fields, "", user)
		for name := range fields {
			names[name] = true
		}
		users = append(users, fields)
	}
	if len(users) > MaxLines || len(names) == 0 || len(names) > maxColumns || len(users)*len(names) > maxJSONValues {
		return nil, errJSON
	}
	t.setHeadings(slices.Sorted(maps.Keys(names)), accountHeadings)
	for i, fields := range users {
		r := row{line: i + 1}
		for _, name := range t.headings {
			r.cells = append(r.cells, fields[name])
		}
		t.rows = append(t.rows, r)
	}
	return t, nil
}

// jsonUsers takes the array of users out of its envelope.
func jsonUsers(document any) []any {
	if users, ok := document.([]any); ok {
		return users
	}
	object, _ := document.(map[string]any)
	for _, name := range []string{"users", "value", "result", "data"} {
		if inner := object[name]; inner != nil {
			return jsonUsers(inner)
		}
	}
	return []any{document}
}

// flatten turns an object into cells. Members of inner objects get headings such as "name.fullName".
func flatten(fields map[string]string, name string, value any) {
	const maxNameBytes = 200
	switch v := value.(type) {
	case nil:
		fields[name] = ""
	case map[string]any:
		for member, inner := range v {
			if len(name) < maxNameBytes {
				flatten(fields, strings.TrimPrefix(name+"."+member, "."), inner)
			}
		}
	case []any:
		var texts []string
		for _, inner := range v {
			if text, ok := inner.(string); ok {
				texts = append(texts, text)
			}
		}
		fields[name] = strings.Join(texts, " ")
	default:
		fields[name] = input.Trim(fmt.Sprint(v))
	}
}
