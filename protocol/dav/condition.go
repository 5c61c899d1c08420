package dav

import (
	"net/http"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/lazy"
)

// State is what the conditions of a request are compared with.
type State struct {
	Exists bool
	// ETag and ScheduleTag have their quotes. They are empty if the resource has none.
	ETag, ScheduleTag string
}

// CheckConditions evaluates If-Match and If-None-Match (RFC 9110 §13.2.2), If-Schedule-Tag-Match
// (RFC 6638 §8.3) and If (RFC 4918 §10.4). Its error is an *Error with the status 304, 400 or 412.
func CheckConditions(r *http.Request, s State) error {
	match, noneMatch := Field(r, "If-Match"), Field(r, "If-None-Match")
	scheduleTag := r.Header.Get("If-Schedule-Tag-Match")
	switch holds, err := ifHolds(r, s); {
	case err != nil:
		return err
	case !holds, match != "" && !s.isListed(match, ""), scheduleTag != "" && scheduleTag != s.ScheduleTag:
	case !s.isListed(noneMatch, "W/"):
		return nil
	case r.Method == http.MethodGet || r.Method == http.MethodHead:
		return Errorf(http.StatusNotModified, "not modified")
	}
	return Errorf(http.StatusPreconditionFailed, "the resource has changed; read it again")
}

// Field returns all lines of a header field that is a list.
func Field(r *http.Request, name string) string { return strings.Join(r.Header.Values(name), ",") }

func (s State) isListed(field, weakPrefix string) bool {
	for tag := range strings.SplitSeq(field, ",") {
		if tag = strings.TrimPrefix(strings.TrimSpace(tag), weakPrefix); s.Exists && (tag == "*" || tag != "" && tag == s.ETag) {
			return true
		}
	}
	return false
}

const ifCondition = `\s*((?i:not))?\s*(?:<[^>]*>|\[([^\]]*)\])`

var (
	ifList       = lazy.Regexp(`^\s*(?:<([^>]*)>)?\s*\(((?:` + ifCondition + `)+)\s*\)\s*`)
	ifConditions = lazy.Regexp(ifCondition)
)

// ifHolds evaluates the If header field. There are no locks, so no state token matches. Neither does
// an entity tag of another resource than the request's.
func ifHolds(r *http.Request, s State) (holds bool, err error) {
	field, etag := r.Header.Get("If"), s.ETag
	for holds = field == ""; field != ""; {
		list := ifList().FindStringSubmatch(field)
		if list == nil {
			return false, BadRequest("the If header field is malformed")
		}
		if field = field[len(list[0]):]; list[1] != "" {
			tagged, _ := Segments(list[1])
			own, _ := Segments(r.URL.EscapedPath())
			if etag = ""; slices.Equal(tagged, own) {
				etag = s.ETag
			}
		}
		holds = holds || !slices.ContainsFunc(ifConditions().FindAllStringSubmatch(list[2], -1), func(c []string) bool {
			return (etag != "" && c[2] == etag) == (c[1] != "")
		})
	}
	return holds, nil
}

// PrefersMinimal reports whether a request has "Prefer: return=minimal" (RFC 8144 §2), or its
// predecessor "Brief: t".
func PrefersMinimal(r *http.Request) bool {
	return strings.Contains(strings.ToLower(Field(r, "Prefer")), "return=minimal") || r.Header.Get("Brief") == "t"
}
