package admin

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"reflect"
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/membudget"
	"github.com/quorumail/quorumail/store"
)

// Call is a request as it is judged and audited.
type Call struct {
	Caller  Caller
	Method  Method
	Subject string         // the value of the method's Subject
	Details map[string]any // those of its Logged fields that are set
}

// route is a registered method. run gets a pointer to the request.
type route struct {
	Endpoint
	long bool
	run  func(ctx context.Context, req any, x *exchange) (any, error)

	annotate func(*Call) // may be nil
}

// Annotate has f complete the audit entries of a method whose request does not name what it is
// about. It must be called after the method is registered, and before the server is used.
func (s *Server) Annotate(method string, f func(*Call)) { s.routes[method].annotate = f }

// Answer serves one request of a caller who has shown who he is. Every way in ends here.
func (s *Server) Answer(w http.ResponseWriter, r *http.Request, caller Caller, method string) {
	rt := s.routes[method]
	if rt == nil {
		Refuse(w, i18n.Errorf(store.ErrNotFound, "api.unknown-method", "the node has no method %.100q: %s", method, cmp.Or(s.Lacking, unknownMethodAdvice)))
		return
	}
	m := s.method(method)
	// This refusal is not audited: a token that may only read could else fill the log.
	if err := cmp.Or(caller.May(m), caller.Prove(m.Needs)); err != nil {
		Refuse(w, err)
		return
	}
	w, r, lease := s.Memory.LeaseHTTP(w, r, caller.Account)
	defer lease.Release()
	req, err := rt.decode(w, r, cmp.Or(m.MaxRequestBytes, maxRequestBytes))
	if errors.Is(err, membudget.ErrBusy) || errors.Is(err, membudget.ErrTooLarge) {
		Refuse(w, err)
		return
	} else if err != nil {
		refuse(w, http.StatusBadRequest, i18n.Errorf(nil, "api.bad-request", "invalid request: %w", err))
		return
	}
	caller.Method = method
	x := &exchange{w: w, caller: caller, body: r.Body, control: http.NewResponseController(w)}
	deadline := time.Now().Add(s.writeTimeout)
	if rt.long {
		deadline = time.Time{}
	}
	_ = x.control.SetWriteDeadline(deadline) // a connection that is gone shows when the answer is written
	res, err := s.perform(WithCaller(store.Essential(r.Context()), caller), rt, newCall(caller, m, req), req, x)
	if rt.long {
		_ = x.control.SetWriteDeadline(time.Now().Add(s.writeTimeout))
	}
	switch {
	case err != nil && x.begun:
		s.log.Info("failed to finish streaming a response", "pkg", "admin", "method", method, "err", err)
		panic(http.ErrAbortHandler) // net/http's way to break off; it recovers this one silently
	case err != nil:
		Refuse(w, err)
	case rt.Answer != nil:
		reply(w, http.StatusOK, res)
	}
}

// decode takes no body for an empty request.
func (rt *route) decode(w http.ResponseWriter, r *http.Request, maxBytes int64) (any, error) {
	req := reflect.New(rt.Request).Interface()
	if rt.Upload {
		return req, json.Unmarshal([]byte(r.Header.Get(RequestHeader)), req)
	}
	raw, err := readWithin(membudget.From(r.Context()), http.MaxBytesReader(w, r.Body, maxBytes))
	if err != nil {
		return nil, err
	}
	dec := json.NewDecoder(bytes.NewReader(raw))
	dec.DisallowUnknownFields()
	if err := dec.Decode(req); err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	return inStoredSpelling(req), nil
}

func (s *Server) perform(ctx context.Context, rt *route, c Call, req any, x *exchange) (res any, err error) {
	do := func() error {
		err := s.permit(ctx, c)
		if err == nil {
			res, err = rt.run(ctx, req, x)
		}
		return err
	}
	if _, changes := c.Details[c.Method.ReadsWithout]; s.Audit == nil || c.Method.Effect == Reads || c.Method.ReadsWithout != "" && !changes {
		err = do()
	} else {
		entry := c // permit judges the request as it came
		if rt.annotate != nil {
			rt.annotate(&entry)
		}
		err = s.Audit(ctx, entry, do)
	}
	return res, err
}

func (s *Server) permit(ctx context.Context, c Call) error {
	if err := c.Caller.recheck(); err != nil || c.Method.Subject == "" {
		return err
	}
	harmless := c.Method.Effect == Reads || c.Method.Effect == Discloses && c.Caller.Site
	if err := c.Caller.Require(c.Subject); err != nil || harmless || s.Protect == nil {
		return err
	}
	return s.Protect(ctx, c.Subject)
}

// newCall reads the decoded request, not its text, so that it sees just what the method will. A field with the tag admin:"actor" names who
// acts; only the node's own machine is believed in that.
func newCall(caller Caller, m Method, req any) Call {
	c := Call{Caller: caller, Method: m, Details: map[string]any{}}
	v := reflect.ValueOf(req).Elem()
	fields := Fields(v.Type())
	for _, f := range fields {
		if f.Tag.Get("admin") == "actor" && (caller.Via != ViaLocal || v.FieldByIndex(f.Index).IsZero()) {
			v.FieldByIndex(f.Index).SetString(caller.Name)
		}
	}
	if f, ok := fields[m.Subject]; ok {
		c.Subject = fmt.Sprint(v.FieldByIndex(f.Index).Interface())
	}
	for name := range strings.FieldsSeq(m.Logged) {
		if f, ok := fields[name]; ok && !v.FieldByIndex(f.Index).IsZero() {
			c.Details[name] = v.FieldByIndex(f.Index).Interface()
		}
	}
	return c
}

// Fields are those of a struct by their names in JSON.
func Fields(t reflect.Type) map[string]reflect.StructField {
	if t.Kind() != reflect.Struct {
		return nil
	}
	fields := map[string]reflect.StructField{}
	for _, f := range reflect.VisibleFields(t) {
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		if name == "" && !f.Anonymous {
			name = f.Name
		}
		if f.IsExported() && name != "" && name != "-" {
			fields[name] = f
		}
	}
	return fields
}
