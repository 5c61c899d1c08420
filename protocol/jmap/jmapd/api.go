package jmapd

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"mime"
	"net/http"
	"runtime/debug"
	"slices"
	"time"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/membudget"
)

const (
	// maxResponseBytes is how much a request may have been answered before its further calls are refused.
	maxResponseBytes = 32 << 20
	requestTimeout   = 3 * time.Minute
)

func (s *Server) serveAPI(w http.ResponseWriter, r *http.Request, u User) error {
	if kind, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type")); kind != "application/json" {
		return jmap.NewProblem(http.StatusBadRequest, "notJSON", "the Content-Type must be application/json")
	}
	body, err := readBody(w, r, "maxSizeRequest", jmap.MaxRequestBytes)
	if err != nil {
		return err
	}
	raw, err := membudget.From(r.Context()).ReadAll(body)
	if err != nil {
		return err
	}
	res, err := s.process(r.Context(), u, raw)
	if err != nil {
		return err
	}
	text, err := encodeResponse(nil, res)
	if err == nil {
		writePieces(w, r, http.StatusOK, text)
	}
	return err
}

// process runs the calls of a request in order (RFC 8620 §3.10).
func (s *Server) process(ctx context.Context, u User, raw []byte) (*jmap.Response, error) {
	req, err := parseRequest(membudget.From(ctx), raw)
	if err != nil {
		return nil, err
	}
	for _, capability := range req.Using {
		if !slices.ContainsFunc(s.modules, func(m Module) bool { return m.Capability == capability }) {
			return nil, jmap.NewProblem(http.StatusBadRequest, "unknownCapability", "unsupported capability %q", capability)
		}
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	session, err := s.describe(ctx, u)
	if err != nil {
		return nil, err
	}
	x := &exchange{Call: s.newLeasedCall(ctx, u), answers: []jmap.Invocation{}}
	x.requestBytes = x.memory.Held()
	x.using, x.created = req.Using, map[string]string{}
	maps.Copy(x.created, req.CreatedIDs)
	for _, call := range req.MethodCalls {
		result, err := x.call(ctx, call)
		x.answer(ctx, call.Name, call.CallID, result, err)
	}
	res := &jmap.Response{MethodResponses: x.answers, SessionState: session.State}
	if req.CreatedIDs != nil {
		res.CreatedIDs = x.created
	}
	return res, nil
}

// exchange is a request that is being answered.
type exchange struct {
	*Call
	answers      []jmap.Invocation
	answerBytes  int
	requestBytes int64 // what the lease holds besides the answers
}

func (x *exchange) call(ctx context.Context, call jmap.Invocation) (json.RawMessage, error) {
	if revoked := x.server.cfg.Revoked; revoked != nil && len(x.answers) > 0 && revoked(x.User.Account, x.User.Credential) {
		return nil, jmap.Fail("forbidden", "the session has ended: log in again")
	}
	if m := x.server.methods[call.Name]; m != nil && !x.mayCall(m.Capability) {
		return nil, jmap.Fail("unknownMethod", `%s needs %q in "using"`, call.Name, m.Capability)
	}
	if x.answerBytes > maxResponseBytes {
		return nil, jmap.Fail("requestTooLarge", "earlier responses exceed %d bytes: send this call in a new request", maxResponseBytes)
	}
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	args, err := x.arguments(call)
	if err != nil {
		return nil, err
	}
	return x.run(ctx, call.Name, args)
}

func (x *exchange) run(ctx context.Context, name string, args json.RawMessage) (_ json.RawMessage, err error) {
	m := x.server.methods[name]
	if m == nil {
		return nil, jmap.Fail("unknownMethod", "unknown method %q", name)
	}
	defer func(start time.Time) {
		if p := recover(); p != nil {
			err = fmt.Errorf("panic in %s: %v\n%s", name, p, debug.Stack())
		}
		x.closeViews()
		x.server.cfg.Metrics.called(name, err, time.Since(start))
	}(time.Now())
	method := m.Methods[name]
	x.parsing, x.strict = x.memory.Scratch(), m.Capability == jmap.Own
	if x.Account = x.User.Account; !method.noAccount {
		if err := x.enterAccount(ctx, m, args); err != nil {
			return nil, err
		}
	}
	result, err := method.do(ctx, x.Call, args)
	if err != nil {
		return nil, err
	}
	return encodeResult(result)
}

func (x *exchange) enterAccount(ctx context.Context, m *Module, args json.RawMessage) (err error) {
	var named struct{ AccountID *string }
	if json.Unmarshal(args, &named) != nil || named.AccountID == nil {
		return jmap.InvalidArguments("accountId is required")
	}
	if x.Account, err = x.FindAccount(ctx, *named.AccountID); err == nil && x.Account != x.User.Account && !m.Shared {
		return jmap.Fail("accountNotSupportedByMethod", "a shared account supports only mail methods")
	}
	return err
}

// answer notes what came of a call, and makes the calls that follow from it.
func (x *exchange) answer(ctx context.Context, name, callID string, result json.RawMessage, err error) {
	then := x.then
	if x.then = nil; err != nil {
		name, then = "error", nil
		result, _ = jmap.Marshal(x.server.methodError(err)) // two strings
	}
	x.answers = append(x.answers, jmap.Invocation{Name: name, Args: result, CallID: callID})
	x.answerBytes += len(result)
	x.memory.Settle(x.requestBytes + int64(x.answerBytes))
	for _, next := range then {
		args, err := jmap.Marshal(next.args)
		if err == nil {
			result, err = x.run(ctx, next.name, args)
		}
		x.answer(ctx, next.name, callID, result, err)
	}
}
