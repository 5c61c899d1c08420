package directory

import (
	"strings"
	"testing"

	"github.com/quorumail/quorumail/store"
)

func TestWordsAreNotReadAsRightLetters(t *testing.T) {
	for word := range strings.FieldsSeq("edit delete create list reader writer readwrite access restricted alter add select rd red") {
		if r, err := parseRights(word); err == nil {
			t.Errorf("%q is read as %q", word, r)
		}
	}
	letters := strings.Fields("lrswipcda lrswipkxtecda lrwstipekxa aeiklprstwx rl srl lrsd et")
	for r := store.Rights(1); r <= store.AllRights; r++ { // export-config can write each of these
		letters = append(letters, r.String())
	}
	for _, s := range letters {
		want, _ := store.ParseRights(s)
		if got, err := parseRights(s); got != want || err != nil {
			t.Errorf("%q: %q, %v", s, got, err)
		}
	}
}
