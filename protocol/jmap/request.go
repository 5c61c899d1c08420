package jmap

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"unicode/utf8"
)

// Request is what a client sends (RFC 8620 §3.3).
type Request struct {
	Using       []string          `json:"using"`
	MethodCalls []Invocation      `json:"methodCalls"`
	CreatedIDs  map[string]string `json:"createdIds,omitzero"`
}

// Response is what it gets (RFC 8620 §3.4).
type Response struct {
	MethodResponses []Invocation      `json:"methodResponses"`
	CreatedIDs      map[string]string `json:"createdIds,omitzero"`
	SessionState    string            `json:"sessionState"`
}

// Invocation is the call of a method, or an answer to it (RFC 8620 §3.2).
type Invocation struct {
	Name   string
	Args   json.RawMessage // an object
	CallID string
}

// Object is a JSON object whose properties are not known beforehand.
type Object = map[string]any

// ParseRequest reads a request. Its error is a *Problem.
func ParseRequest(raw []byte) (*Request, error) {
	if !utf8.Valid(raw) || !json.Valid(raw) {
		return nil, NewProblem(http.StatusBadRequest, "notJSON", "the request is not valid UTF-8 JSON")
	}
	r := &Request{}
	if err := json.Unmarshal(raw, r); err != nil {
		return nil, NewProblem(http.StatusBadRequest, "notRequest", "%s", explain(err))
	}
	if r.MethodCalls == nil && hasNullCalls(raw) {
		return &Request{Using: []string{}, MethodCalls: []Invocation{}, CreatedIDs: r.CreatedIDs}, nil
	}
	if r.Using == nil || r.MethodCalls == nil {
		return nil, NewProblem(http.StatusBadRequest, "notRequest", `a request needs "using" and "methodCalls"`)
	}
	if len(r.MethodCalls) > MaxCalls {
		return nil, OverLimit(http.StatusBadRequest, "maxCallsInRequest", MaxCalls)
	}
	return r, nil
}

// hasNullCalls reports whether methodCalls is present and null. aerc sends such a request when a
// push notification leaves it nothing to fetch.
func hasNullCalls(raw []byte) bool {
	var r struct{ MethodCalls json.RawMessage }
	return json.Unmarshal(raw, &r) == nil && string(r.MethodCalls) == "null"
}

// MarshalJSON implements json.Marshaler.
func (i Invocation) MarshalJSON() ([]byte, error) { return Marshal([3]any{i.Name, i.Args, i.CallID}) }

// UnmarshalJSON implements json.Unmarshaler.
func (i *Invocation) UnmarshalJSON(raw []byte) error {
	var parts [4]json.RawMessage
	if json.Unmarshal(raw, &parts) != nil || parts[2] == nil || parts[3] != nil || parts[0][0] != '"' || parts[1][0] != '{' || parts[2][0] != '"' {
		return errors.New("a method call must be a list of a name, an arguments object and a call id")
	}
	i.Args = parts[1]
	return errors.Join(json.Unmarshal(parts[0], &i.Name), json.Unmarshal(parts[2], &i.CallID))
}

// Marshal writes JSON without escapes for HTML, which would double the size of many messages.
func Marshal(v any) ([]byte, error) {
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	err := enc.Encode(v)
	return bytes.TrimSuffix(b.Bytes(), []byte("\n")), err
}

// Decode reads JSON into v, and refuses what v has no place for. Its error is "invalidArguments", and names the cause.
func Decode(raw []byte, v any) error {
	dec := json.NewDecoder(bytes.NewReader(raw))
	dec.DisallowUnknownFields()
	if err := dec.Decode(v); err != nil {
		return InvalidArguments("%s", explain(err))
	}
	return nil
}

// DecodeLenient is like Decode, but ignores unknown fields. RFC 8620 §3.9 requires rejecting unknown
// arguments, but widely used servers ignore them, and clients depend on that.
func DecodeLenient(raw []byte, v any) error {
	if err := json.Unmarshal(raw, v); err != nil {
		return InvalidArguments("%s", explain(err))
	}
	return nil
}

// IsNull tells whether a value was left out or is null.
func IsNull(raw json.RawMessage) bool { return len(raw) == 0 || string(raw) == "null" }

// explain says what is wrong with JSON without the names of Go's types.
func explain(err error) string {
	if e, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		return fmt.Sprintf("the value of %q has the wrong type: %s", e.Field[strings.LastIndexByte(e.Field, '.')+1:], e.Value)
	}
	return strings.TrimPrefix(err.Error(), "json: ")
}
