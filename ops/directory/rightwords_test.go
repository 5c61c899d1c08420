package directory

import (
	"slices"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/store"
)

func TestWordsAreNotReadAsRightLetters(t *testing.T) {
	for word := range strings.FieldsSeq("edit delete create list reader writer readwrite access restricted alter add select red raed wirte edits del clear erase") {
		if r, err := parseRights(word); err == nil {
			t.Errorf("%q is read as %q", word, r)
		}
	}
	letters := strings.Fields("lrswipcda lrswipkxtecda lrwstipekxa aeiklprstwx rl srl lrsd et rd pi tes rwil rswil ewsrl tiwsrl alsr lsrwi lrslrwi")
	for r := store.Rights(1); r <= store.AllRights; r++ { // every combination
		reversed := []byte(r.String())
		slices.Reverse(reversed)
		sorted := slices.Sorted(slices.Values(reversed))
		letters = append(letters, r.String(), string(reversed), string(sorted))
	}
	for _, s := range letters {
		want, _ := store.ParseRights(s)
		if got, err := parseRights(s); got != want || err != nil {
			t.Errorf("%q: %q, %v", s, got, err)
		}
	}
}
