package jmapd

import (
	"net/http"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/membudget"
)

// A value of a few bytes takes hundreds once it is decoded, so the size of a request does not bound its memory.
const (
	maxRequestValues = 500_000
	maxCallValues    = 100_000
)

func measureRequest(request []byte) (membudget.JSON, error) {
	size := membudget.MeasureJSON(request)
	if size.Values > maxRequestValues {
		return size, jmap.OverLimit(http.StatusBadRequest, "maxValuesInRequest", maxRequestValues)
	}
	return size, nil
}
