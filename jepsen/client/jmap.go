package client

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"strings"
	"sync/atomic"

	"github.com/quorumail/quorumail/jepsen/history"
)

// JMAP is a user's client (RFC 8620). Each request may go to another node. It is for one goroutine.
type JMAP struct {
	options        Options
	user, password string
	account        string                     // "" until a session was read
	transports     map[string]*http.Transport // by address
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
	return &JMAP{options: o.filled(), user: user, password: password, transports: map[string]*http.Transport{}}
}

// Close ends its connections.
func (c *JMAP) Close() {
	for _, t := range c.transports {
		t.CloseIdleConnections()
	}
	clear(c.transports)
}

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
	if n.HTTPS == "" || n.TLS == nil {
		return failed(errNoService)
	}
	var connected atomic.Bool
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { connected.Store(true) }})
	ctx, cancel := context.WithTimeout(ctx, c.options.Timeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, method, "https://"+n.HTTPS+path, bytes.NewReader(body))
	if err != nil {
		return failed(err)
	}
	req.SetBasicAuth(c.user, c.password)
	req.Header.Set("Content-Type", mediaType)
	res, err := c.transport(n).RoundTrip(req)
	if err != nil {
		c.Close() // the node may have another certificate by now
		return judge(err, connected.Load())
	}
	defer res.Body.Close()
	raw, err := io.ReadAll(res.Body)
	switch {
	case res.StatusCode/100 != 2:
		err = &JMAPError{Status: res.StatusCode, Type: fmt.Sprint("HTTP ", res.StatusCode), Description: strings.TrimSpace(string(raw))}
	case err == nil:
		err = json.Unmarshal(raw, answer)
	}
	return judge(err, true)
}

func (c *JMAP) transport(n Node) *http.Transport {
	if c.transports[n.HTTPS] == nil {
		c.transports[n.HTTPS] = &http.Transport{DialTLSContext: func(ctx context.Context, _, address string) (net.Conn, error) {
			secured, err := connect(ctx, c.options, address, n.TLS)
			if err != nil {
				return nil, err
			}
			return secured.Conn, nil
		}}
	}
	return c.transports[n.HTTPS]
}
