package davd

import (
	"cmp"
	"mime"
	"net/http"
	"strconv"
	"strings"

	"github.com/quorumail/quorumail/protocol/calendar/calservice"
	"github.com/quorumail/quorumail/protocol/dav"
	"github.com/quorumail/quorumail/protocol/jmap/contacts"
	"github.com/quorumail/quorumail/protocol/vcard"
)

func (q *request) get() error {
	if q.at.area == freeBusyArea && q.at.collection == "" {
		return q.publishFreeBusy(q.at.owner)
	}
	r, err := q.find(q.at)
	if err != nil {
		return err
	}
	if err := q.checkFresh(q.state(r)); err != nil {
		return err
	}
	switch r.kind {
	case objectKind:
		if err := q.reserve(r.entry.SizeBytes); err != nil {
			return err
		}
		data, err := q.home.Data(r.calendar, r.entry)
		if err != nil {
			return err
		}
		return q.send(calendarType, data)
	case cardKind:
		if version := q.acceptedVersion(); version != "" && version != r.vCard.Version {
			if r, err = q.findMember(r, r.name, version); err != nil {
				return err
			}
		}
		return q.send(cardType, r.vCard.Data)
	case calendarKind:
		return q.exportCalendar(r.calendar)
	case bookKind:
		if ok, err := q.beginExport(cardType, r.book.Title+".vcf", contacts.MaxCardBytes); !ok {
			return err
		}
		return q.books.Export(q.w, r.book, q.acceptedVersion())
	}
	return q.send("text/plain; charset=utf-8", []byte("This is a CalDAV and CardDAV server. Enter this URL in a calendar or contacts app.\n"))
}

// checkFresh sets the tags of a response, and evaluates the conditions of a GET.
func (q *request) checkFresh(s dav.State) error {
	q.setTags(s)
	return dav.CheckConditions(q.r, s)
}

func (q *request) setTags(s dav.State) {
	if s.ETag != "" {
		q.w.Header().Set("ETag", s.ETag)
	}
	if s.ScheduleTag != "" {
		q.w.Header().Set("Schedule-Tag", s.ScheduleTag)
	}
}

// acceptedVersion returns the first version of vCard that Accept names (RFC 6352 §5.1.1.1), or "".
func (q *request) acceptedVersion() string {
	q.w.Header().Set("Vary", "Accept")
	for accepted := range strings.SplitSeq(dav.Field(q.r, "Accept"), ",") {
		mediaType, params, _ := mime.ParseMediaType(accepted)
		if v := params["version"]; mediaType == "text/vcard" && (v == vcard.Version3 || v == vcard.Version4) {
			return v
		}
	}
	return ""
}

func (q *request) send(contentType string, data []byte) error {
	q.w.Header().Set("Content-Type", contentType)
	q.w.Header().Set("Content-Length", strconv.Itoa(len(data)))
	_, err := q.w.Write(data) // net/http drops it for HEAD
	return err
}

func (q *request) exportCalendar(c *calservice.Calendar) error {
	largest := 0
	err := q.home.Entries(c, func(e *calservice.Entry) (bool, error) {
		largest = max(largest, e.SizeBytes)
		return true, nil
	})
	if err != nil {
		return err
	}
	if ok, err := q.beginExport(calendarType, c.Name+".ics", largest); !ok {
		return err
	}
	return q.home.Export(c, q.w)
}

// beginExport sets the header for a file of objects up to a size, and reports whether the body is to follow.
func (q *request) beginExport(contentType, filename string, maxObjectBytes int) (bool, error) {
	q.w.Header().Set("Content-Type", contentType)
	q.w.Header().Set("Content-Disposition", cmp.Or(mime.FormatMediaType("attachment", map[string]string{"filename": filename}), "attachment"))
	if q.r.Method == http.MethodHead {
		return false, nil
	}
	err := q.reserve(maxObjectBytes)
	return err == nil, err
}
