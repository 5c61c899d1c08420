package vcard

import (
	"fmt"
	"strings"
	"testing"
)

func TestLongNamesAreNotRepeatedForEachValue(t *testing.T) {
	name, members := strings.Repeat("x", 5000), object{}
	var values []any
	for i := range 500 {
		values, members[fmt.Sprint(i)] = append(values, fmt.Sprint(i)), true
	}
	for what, card := range map[string]object{
		"parameter": {"vCardProps": []any{[]any{"x-a", object{name: values}, "unknown", "a"}}},
		"patch": {"a": object{name: members},
			"vCardProps": []any{[]any{"jsprop", object{"jsptr": "a"}, "unknown", `{"` + name + `":{}}`}}},
	} {
		text := strings.ReplaceAll(string(FromJSContact(card).Encode(Version4)), "\r\n ", "")
		if len(text) > 10*len(name) || !strings.Contains(text, "499") {
			t.Errorf("%s: the vCard has %d bytes, or lacks the last value", what, len(text))
		}
	}
}

func TestOnlyTheFirstListsOfNicknamesAreSplit(t *testing.T) {
	const lists = 100
	d, err := Parse([]byte("BEGIN:VCARD\n" + strings.Repeat("NICKNAME:"+strings.Repeat("a,", 49)+"a\n", lists) + "END:VCARD\n"))
	if err != nil {
		t.Fatal(err)
	}
	if n := len(asObject(d.JSContact()["nicknames"])); n != maxFields+lists-2 {
		t.Errorf("the card has %d nicknames", n)
	}
}
