package dav

import (
	"errors"
	"net/http"
	"slices"
	"strconv"
)

const (
	flushBytes = 64 << 10
	// maxResponseBytes bounds the product of resources and properties.
	maxResponseBytes = 1 << 30
)

// ErrResponseTooLarge means that a Multistatus takes no more resources.
var ErrResponseTooLarge = errors.New("the response is too large; request less at a time")

// Property is the value of a property of one resource, or the outcome of changing it.
type Property struct {
	Name   Name
	Status int
	Value  XML
	// IsWhole says that Value is the property's element, and not only its content.
	IsWhole bool
	// Condition is the precondition that failed, if any.
	Condition XML
}

// Multistatus streams a response with the status 207 (RFC 4918 §13). It sends nothing before it has
// 64 KiB, so that an early failure can still get a status of its own.
type Multistatus struct {
	w         http.ResponseWriter
	buffer    []byte
	sentBytes int
}

// NewMultistatus begins a response.
func NewMultistatus(w http.ResponseWriter) *Multistatus {
	return &Multistatus{w: w, buffer: WebDAV.Name("multistatus").appendRoot(make([]byte, 0, 4<<10))}
}

// Add adds a resource with its properties.
func (m *Multistatus) Add(href string, properties []Property) error {
	m.buffer = appendResponse(m.buffer, href, properties)
	return m.flushIfFull()
}

// AddStatus adds a resource that has only a status, such as one that was deleted.
func (m *Multistatus) AddStatus(href string, status int) error {
	m.buffer = append(m.buffer, StatusResponse(href, status, "")...)
	return m.flushIfFull()
}

// Truncate says that the collection at href has more results than the response (RFC 6578 §3.6).
func (m *Multistatus) Truncate(href string) {
	m.buffer = append(m.buffer, StatusResponse(href, http.StatusInsufficientStorage, WebDAV.Name("number-of-matches-within-limits").With())...)
}

// Close ends the response with some last elements, such as a sync token.
func (m *Multistatus) Close(last XML) error {
	m.buffer = append(append(m.buffer, last...), "</D:multistatus>\n"...)
	if m.sentBytes == 0 {
		m.w.Header().Set("Content-Length", strconv.Itoa(len(m.buffer)))
	}
	return m.flush()
}

func (m *Multistatus) flushIfFull() error {
	if len(m.buffer) < flushBytes {
		return nil
	}
	err := m.flush()
	if err == nil && m.sentBytes > maxResponseBytes {
		return ErrResponseTooLarge
	}
	return err
}

func (m *Multistatus) flush() error {
	if m.sentBytes == 0 {
		m.w.Header().Set("Content-Type", ContentType)
		m.w.WriteHeader(http.StatusMultiStatus)
	}
	_, err := m.w.Write(m.buffer)
	m.sentBytes, m.buffer = m.sentBytes+len(m.buffer), m.buffer[:0]
	return err
}

// Response returns a DAV:response with properties.
func Response(href string, properties []Property) XML {
	return XML(appendResponse(nil, href, properties))
}

// StatusResponse returns a DAV:response without properties. The condition may be empty.
func StatusResponse(href string, status int, condition XML) XML {
	return WebDAV.Name("response").With(Href(href), XML(appendStatus(nil, status, condition)))
}

// Propstats returns the DAV:propstat elements of some properties.
func Propstats(properties []Property) XML { return XML(appendPropstats(nil, properties)) }

func appendResponse(b []byte, href string, properties []Property) []byte {
	b = appendEscaped(append(b, "<D:response><D:href>"...), href, false)
	return append(appendPropstats(append(b, "</D:href>"...), properties), "</D:response>\n"...)
}

// appendPropstats puts the properties that were found first, because some clients read only the
// first propstat. There is always at least one (RFC 8144 §2.1).
func appendPropstats(b []byte, properties []Property) []byte {
	type outcome struct {
		status    int
		condition XML
	}
	outcomes := make([]outcome, 0, 4)
	for _, p := range properties {
		if o := (outcome{p.Status, p.Condition}); !slices.Contains(outcomes, o) {
			outcomes = append(outcomes, o)
		}
	}
	if len(outcomes) == 0 {
		outcomes = append(outcomes, outcome{status: http.StatusOK})
	}
	slices.SortStableFunc(outcomes, func(a, b outcome) int { return a.status - b.status })
	for _, o := range outcomes {
		b = append(b, "<D:propstat><D:prop>"...)
		for _, p := range properties {
			switch {
			case o != outcome{p.Status, p.Condition}:
			case p.IsWhole:
				b = append(b, p.Value...)
			default:
				b = p.Name.appendElement(b, nil, p.Value)
			}
		}
		b = append(appendStatus(append(b, "</D:prop>"...), o.status, o.condition), "</D:propstat>"...)
	}
	return b
}

func appendStatus(b []byte, status int, condition XML) []byte {
	b = strconv.AppendInt(append(b, "<D:status>HTTP/1.1 "...), int64(status), 10)
	b = append(append(append(b, ' '), http.StatusText(status)...), "</D:status>"...)
	if condition != "" {
		b = WebDAV.Name("error").appendElement(b, nil, condition)
	}
	return b
}
