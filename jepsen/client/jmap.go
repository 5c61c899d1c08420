package client

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/quorumail/quorumail/jepsen/history"
)

// JMAP is a user's client (RFC 8620). Each request may go to another node. It is for one goroutine.
type JMAP struct {
	https   *httpsClient
	account string // "" until a session was read
}

// Object is a JSON object.
type Object = map[string]any

// JMAPError is a refusal: of a request, a method or one record.
type JMAPError struct {
	Status      int // of HTTP; 0 within an answer
	Type        string
	Description string
}

// Error implements error. It begins with the type.
func (e *JMAPError) Error() string { return e.Type + ": " + e.Description }

// IsJMAPError tells whether the server refused with this type of error.
func IsJMAPError(err error, kind string) bool {
	e, ok := errors.AsType[*JMAPError](err)
	return ok && e.Type == kind
}

// jmapOutcome judges a refusal. RFC 8620 §3.6.2: only after serverPartialFail may something have changed.
func jmapOutcome(e *JMAPError) history.Outcome {
	switch {
	case e.Status != 0:
		return adminOutcome(e.Status)
	case e.Type == "serverPartialFail":
		return history.Unknown
	}
	return history.Fail
}

const mailCapability = "urn:ietf:params:jmap:mail"

// NewJMAP makes a client, which connects when it is used.
func NewJMAP(o Options, user, password string) *JMAP {
	return &JMAP{https: newHTTPSClient(o, user, password)}
}

// Close ends its connections.
func (c *JMAP) Close() { c.https.close() }

// Call calls one method in the user's account.
func (c *JMAP) Call(ctx context.Context, n Node, method string, args Object, result any) error {
	if err := c.findAccount(ctx, n); err != nil {
		return err
	}
	args["accountId"] = c.account
	request, err := json.Marshal(Object{"using": []string{"urn:ietf:params:jmap:core", mailCapability, "urn:ietf:params:jmap:submission"},
		"methodCalls": [][]any{{method, args, "0"}}})
	if err != nil {
		return failed(err)
	}
	var answer struct{ MethodResponses [1][3]json.RawMessage }
	if err := c.exchange(ctx, n, http.MethodPost, "/jmap/api", "application/json", request, &answer); err != nil {
		return err
	}
	name, value := answer.MethodResponses[0][0], answer.MethodResponses[0][1]
	if refusal := new(JMAPError); string(name) == `"error"` && json.Unmarshal(value, refusal) == nil {
		return judge(refusal, true)
	}
	return judge(json.Unmarshal(value, result), true)
}

func (c *JMAP) findAccount(ctx context.Context, n Node) error {
	if c.account != "" {
		return nil
	}
	var session struct{ PrimaryAccounts map[string]string }
	err := c.exchange(ctx, n, http.MethodGet, "/jmap/session", "", nil, &session)
	c.account = session.PrimaryAccounts[mailCapability]
	return failed(err)
}

func (c *JMAP) exchange(ctx context.Context, n Node, method, path, mediaType string, body []byte, answer any) error {
	res, err := c.https.send(ctx, n, method, path, http.Header{"Content-Type": {mediaType}}, body)
	switch {
	case err != nil:
		return err
	case res.status/100 != 2:
		return judge(&JMAPError{Status: res.status, Type: fmt.Sprint("HTTP ", res.status), Description: strings.TrimSpace(string(res.body))}, true)
	}
	return judge(json.Unmarshal(res.body, answer), true)
}
