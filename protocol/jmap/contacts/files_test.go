package contacts

import (
	"strings"
	"testing"

	"github.com/quorumail/quorumail/protocol/jmap/jmaptest"
)

func TestParsedCardsCanBeStoredAndExported(t *testing.T) {
	c := jmaptest.New(t).Serve(Module(), FileModule()).Client(user)
	parse := func(file string) jmaptest.Value {
		return c.Call("ContactFile/parse", `{"blobId": $1}`, c.Upload("text/plain", file))
	}
	parse("a,b\n").Is("problem", `{"code": "format"}`)
	parsed := parse("BEGIN:VCARD\nUID:ha\nN:Lê;Hà\nEMAIL:ha@x.test\nADR:;;;Huế\nBDAY:19900102\nPHOTO:https://x.test/a\nX-A:b\nCATEGORIES:Kho\nEND:VCARD\n").
		Is("list/0/groups", `["Kho"]`).Is("list/0/card/name/full", `"Lê Hà"`)
	create(c, strings.TrimSuffix(strings.TrimPrefix(parsed.At("list/0/card").String(), "{"), "}")).Is("notCreated", `null`)
	create(c, `"name": {"full": "An"}, "anniversaries": {"1": {"kind": "birth", "date": "unexpected"}}`)
	group := create(c, `"kind": "group", "name": {"full": "Kho"}, "members": {"ha": true}`).Text("created/k/id")

	all := c.Call("ContactFile/export", `{"format": "vcard"}`).Text("text")
	if strings.Count(all, "BEGIN:VCARD") != 2 || !strings.Contains(all, "CATEGORIES:Kho\r\n") || !strings.Contains(all, "X-A:b\r\n") {
		t.Errorf("all contacts: %s", all)
	}
	if rows := c.Call("ContactFile/export", `{"format": "csv", "group": $1}`, group).Text("text"); strings.Count(rows, "\n") != 2 || !strings.Contains(rows, "ha@x.test") {
		t.Errorf("one group: %s", rows)
	}
	c.Fails("invalidArguments", "ContactFile/export", `{"format": "xlsx"}`)
}
