package client

import (
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"html"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/jepsen/history"
)

// CalDAV is a user's calendar client (RFC 4791). Each request may go to another node. It is for one
// goroutine.
type CalDAV struct{ https *httpsClient }

// DAVError is a response with an unexpected HTTP status.
type DAVError struct {
	Status int
	Body   string
}

// Error implements error. It begins with history.TokenRefused if the server refused a sync token.
func (e *DAVError) Error() string {
	if strings.Contains(e.Body, "valid-sync-token") {
		return fmt.Sprintf("%s: HTTP %d", history.TokenRefused, e.Status)
	}
	return fmt.Sprintf("HTTP %d: %.300s", e.Status, e.Body)
}

// IsDAVStatus reports whether the server refused a request with this status.
func IsDAVStatus(err error, status int) bool {
	e, ok := errors.AsType[*DAVError](err)
	return ok && e.Status == status
}

// NewCalDAV returns a client, which connects when it is used.
func NewCalDAV(o Options, user, password string) *CalDAV {
	return &CalDAV{https: newHTTPSClient(o, user, password)}
}

// Close closes the client's connections.
func (c *CalDAV) Close() { c.https.close() }

// Calendars returns the paths of the calendars in the user's home.
func (c *CalDAV) Calendars(ctx context.Context, n Node) (paths []string, err error) {
	list, err := c.multistatus(ctx, n, "PROPFIND", "/dav/calendars/"+c.https.user+"/", "1", `<propfind xmlns="DAV:"><prop><resourcetype/></prop></propfind>`)
	for _, r := range list.Responses {
		if r.Calendar != nil {
			paths = append(paths, r.Href)
		}
	}
	return paths, err
}

// Get returns a calendar object and its ETag.
func (c *CalDAV) Get(ctx context.Context, n Node, path string) (data, etag string, err error) {
	res, err := c.request(ctx, n, http.MethodGet, path, http.Header{}, "")
	if err != nil {
		return "", "", err
	}
	return string(res.body), res.header.Get("ETag"), nil
}

// Put replaces the object that has this ETag. Without an ETag, the object must not exist.
func (c *CalDAV) Put(ctx context.Context, n Node, path, etag, data string) error {
	header := http.Header{"Content-Type": {"text/calendar; charset=utf-8"}}
	if etag == "" {
		header.Set("If-None-Match", "*")
	} else {
		header.Set("If-Match", etag)
	}
	_, err := c.request(ctx, n, http.MethodPut, path, header, data)
	return err
}

// Delete deletes a calendar object.
func (c *CalDAV) Delete(ctx context.Context, n Node, path string) error {
	_, err := c.request(ctx, n, http.MethodDelete, path, http.Header{}, "")
	return err
}

const (
	davNamespaces = `xmlns="DAV:" xmlns:C="urn:ietf:params:xml:ns:caldav"`
	davDataProps  = `<prop><getetag/><C:calendar-data/></prop>`
	multigetSize  = 500
)

// UTCLayout is the layout of an iCalendar time in UTC.
const UTCLayout = "20060102T150405Z"

// Query returns the events with an instance between two times, by path. With zero times it returns
// all events.
func (c *CalDAV) Query(ctx context.Context, n Node, calendar string, from, to time.Time) (map[string]string, error) {
	timeRange := ""
	if !from.IsZero() {
		timeRange = fmt.Sprintf(`<C:time-range start="%s" end="%s"/>`, from.UTC().Format(UTCLayout), to.UTC().Format(UTCLayout))
	}
	list, err := c.multistatus(ctx, n, "REPORT", calendar, "1", `<C:calendar-query `+davNamespaces+`>`+davDataProps+
		`<C:filter><C:comp-filter name="VCALENDAR"><C:comp-filter name="VEVENT">`+timeRange+`</C:comp-filter></C:comp-filter></C:filter></C:calendar-query>`)
	objects := map[string]string{}
	return objects, errors.Join(err, list.addTo(objects))
}

// Sync returns the objects that changed since a token, by path, and the next token (RFC 6578). The
// data of a deleted object is "". An empty token asks for all objects.
func (c *CalDAV) Sync(ctx context.Context, n Node, calendar, token string) (changed map[string]string, next string, err error) {
	changed = map[string]string{}
	for more := true; more; {
		list, err := c.multistatus(ctx, n, "REPORT", calendar, "0", `<sync-collection xmlns="DAV:"><sync-token>`+html.EscapeString(token)+
			`</sync-token><sync-level>1</sync-level><prop><getetag/></prop></sync-collection>`)
		if err != nil {
			return nil, "", err
		}
		var fetch []string
		token, more = list.Token, false
		for _, r := range list.Responses {
			switch {
			case r.hasStatus(http.StatusInsufficientStorage): // RFC 6578 §3.6: the list was truncated
				more = true
			case r.hasStatus(http.StatusNotFound):
				changed[r.Href] = ""
			default:
				fetch = append(fetch, "<href>"+html.EscapeString(r.Href)+"</href>")
			}
		}
		if err := c.multiget(ctx, n, calendar, fetch, changed); err != nil {
			return nil, "", err
		}
	}
	return changed, token, nil
}

func (c *CalDAV) multiget(ctx context.Context, n Node, calendar string, hrefs []string, into map[string]string) error {
	for some := range slices.Chunk(hrefs, multigetSize) {
		list, err := c.multistatus(ctx, n, "REPORT", calendar, "1", `<C:calendar-multiget `+davNamespaces+`>`+davDataProps+strings.Join(some, "")+`</C:calendar-multiget>`)
		if err := errors.Join(err, list.addTo(into)); err != nil {
			return err
		}
	}
	return nil
}

type multistatus struct {
	Responses []davResponse `xml:"response"`
	Token     string        `xml:"sync-token"`
}

type davResponse struct {
	Href     string    `xml:"href"`
	Status   string    `xml:"status"`
	Data     string    `xml:"propstat>prop>calendar-data"`
	Calendar *struct{} `xml:"propstat>prop>resourcetype>calendar"`
}

func (r davResponse) hasStatus(status int) bool {
	return strings.Contains(r.Status, fmt.Sprintf(" %d ", status))
}

func (m multistatus) addTo(objects map[string]string) error {
	for _, r := range m.Responses {
		if r.Data == "" && !r.hasStatus(http.StatusNotFound) {
			return failed(fmt.Errorf("the response for %s has no data: %s", r.Href, r.Status))
		}
		objects[r.Href] = r.Data
	}
	return nil
}

func (c *CalDAV) multistatus(ctx context.Context, n Node, method, path, depth, body string) (m multistatus, err error) {
	res, err := c.request(ctx, n, method, path, http.Header{"Content-Type": {"application/xml"}, "Depth": {depth}}, body)
	if err != nil {
		return m, err
	}
	err = xml.Unmarshal(res.body, &m)
	return m, failed(err)
}

func (c *CalDAV) request(ctx context.Context, n Node, method, path string, header http.Header, body string) (*httpsResponse, error) {
	res, err := c.https.send(ctx, n, method, path, header, []byte(body))
	if err == nil && res.status/100 != 2 {
		err = judge(&DAVError{Status: res.status, Body: strings.TrimSpace(string(res.body))}, true)
	}
	return res, err
}
