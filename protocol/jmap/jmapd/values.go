package jmapd

import (
	"net/http"

	"github.com/quorumail/quorumail/protocol/jmap"
)

// A value of a few bytes takes hundreds once it is decoded, so the size of a request does not bound its memory.
const (
	maxRequestValues = 500_000
	maxCallValues    = 100_000
)

func checkValues(request []byte) error {
	if countValues(request) > maxRequestValues {
		return jmap.OverLimit(http.StatusBadRequest, "maxValuesInRequest", maxRequestValues)
	}
	return nil
}

// countValues counts the members of all lists and objects in JSON; an empty one counts as if it had one.
func countValues(raw []byte) (n int) {
	inText := false
	for i := 0; i < len(raw); i++ {
		switch raw[i] {
		case '\\':
			i++
		case '"':
			inText = !inText
		case '[', '{', ',':
			if !inText {
				n++
			}
		}
	}
	return n
}
