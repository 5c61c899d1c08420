package jmapd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/quorumail/quorumail/protocol/jmap"
)

// maxPingSeconds is the longest silence. RFC 8620 §7.3: no less than 300.
const maxPingSeconds = 300

// eventSource is what a client wants of a stream of events (RFC 8620 §7.3).
type eventSource struct {
	types       []string // nil: all
	once        bool
	pingSeconds uint64 // 0: no pings
}

func parseEventSource(q url.Values) (e eventSource, err error) {
	for name := range q {
		if q.Get(name) == "{"+name+"}" { // the client has not filled in this variable of the URL template
			q.Del(name)
		}
	}
	if types := q.Get("types"); types != "" && types != "*" {
		e.types = strings.Split(types, ",")
	}
	closeAfter := cmp.Or(q.Get("closeafter"), "no")
	ping, err := strconv.ParseUint(cmp.Or(q.Get("ping"), "0"), 10, 64)
	if err != nil || closeAfter != "no" && closeAfter != "state" {
		return e, jmap.NewProblem(http.StatusBadRequest, "", `ping must be a number of seconds, and closeafter must be "state" or "no"`)
	}
	e.once, e.pingSeconds = closeAfter == "state", min(ping, maxPingSeconds)
	return e, nil
}

func (s *Server) serveEvents(w http.ResponseWriter, r *http.Request, u User) error {
	e, err := parseEventSource(r.URL.Query())
	if err != nil {
		return err
	}
	news, err := s.Follow(r.Context(), u, e.types, r.Header.Get("Last-Event-ID"))
	if err != nil {
		return err
	}
	defer news.Close()
	s.cfg.Metrics.Streams.Inc()
	defer s.cfg.Metrics.Streams.Dec()
	_ = http.NewResponseController(w).SetReadDeadline(time.Time{}) // nothing more is to come
	w.Header().Set("Content-Type", "text/event-stream")
	w.Header().Set("X-Accel-Buffering", "no")
	s.cfg.Logger.Debug("event stream ended", "account", u.Address, "err", e.stream(r.Context(), pacedWriter{w}, news))
	return nil
}

func (e eventSource) stream(ctx context.Context, w io.Writer, news *News) error {
	// An id without data is no event, but a client that loses this node before the first one can tell the next what it knows.
	// Stalwart's client library would parse the missing data as a StateChange, unless the type is ping.
	_, err := fmt.Fprintf(w, "retry: 1000\nevent: ping\nid: %s\n\n", news.PushState())
	for err == nil {
		var change *jmap.StateChange
		switch change, err = news.Next(ctx, time.Duration(cmp.Or(e.pingSeconds, maxPingSeconds))*time.Second); {
		case change != nil:
			data, _ := jmap.Marshal(jmap.StateChange{Type: change.Type, Changed: change.Changed}) // only strings
			if _, err = fmt.Fprintf(w, "event: state\nid: %s\ndata: %s\n\n", change.PushState, data); e.once {
				return err
			}
		case err == nil && e.pingSeconds > 0:
			_, err = fmt.Fprintf(w, "event: ping\ndata: {\"interval\":%d}\n\n", e.pingSeconds)
		}
	}
	return err
}
