package labels_test

import (
	"testing"

	"github.com/quorumail/quorumail/protocol/jmap/jmaptest"
	"github.com/quorumail/quorumail/protocol/jmap/labels"
	"github.com/quorumail/quorumail/store"
)

const create = `{"create": {"k": {"keyword": $1, "name": $2, "color": $3}}}`

func TestLabelKeepsItsKeyword(t *testing.T) {
	rig := jmaptest.New(t).Serve(labels.Module())
	an := rig.Client("an@example.test")
	id := an.Call("Label/set", create, "g=e1=ba=a5p", "Gấp", "red").Text("created/k/id")
	an.Call("Label/set", create, "g=e1=ba=a5p", "Gấp", "red").Is("notCreated/k/type", `"alreadyExists"`).Is("notCreated/k/existingId", "$1", id)
	an.Call("Label/set", `{"update": {$1: {"name": "Rất gấp", "color": "blue"}}}`, id).Is("updated", `{$1: null}`, id)
	an.Call("Label/set", `{"update": {$1: {"keyword": "other"}}}`, id).Is("notUpdated/"+id+"/properties", `["keyword"]`)
	an.Call("Label/get", `{}`).Is("list", `[{"id": $1, "keyword": "g=e1=ba=a5p", "name": "Rất gấp", "color": "blue"}]`, id)
	rig.Client("binh@example.test").Call("Label/get", `{}`).Is("list", `[]`)
}

func TestInvalidLabelsAreRejected(t *testing.T) {
	an := jmaptest.New(t).Serve(labels.Module()).Client("an@example.test")
	for _, c := range []struct{ keyword, name, color, invalid string }{
		{"two words", "Name", "red", "keyword"},
		{"Upper", "Name", "red", "keyword"},
		{"$seen", "Name", "red", "keyword"},
		{"work", " ", "red", "name"},
		{"work", "a\nb", "red", "name"},
		{"work", "Name", "url(x)", "color"},
	} {
		an.Call("Label/set", create, c.keyword, c.name, c.color).Is("notCreated/k/properties", `[$1]`, c.invalid)
	}
}

func TestLabelsWaitForTheUpgrade(t *testing.T) {
	an := jmaptest.NewAt(t, "", store.FormatLabels-1).Serve(labels.Module()).Client("an@example.test")
	an.Fails("upgradeUnfinished", "Label/set", create, "work", "Work", "red")
}
