package admin

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"reflect"
	"time"
)

// streamStall is how long a client may take for the next piece of a stream.
const streamStall = 2 * time.Minute

// HandleStream registers a method whose answer is a stream of bytes. An error before the first byte is a refusal like any other; a
// later one breaks the connection off, so that nobody takes half a stream for a whole one.
func HandleStream[Req any](s *Server, method string, fn func(context.Context, Req, io.Writer) error) {
	s.register(method, &route{Endpoint: Endpoint{Request: reflect.TypeFor[Req]()}, long: true,
		run: func(ctx context.Context, req any, x *exchange) (any, error) { return nil, fn(ctx, *req.(*Req), x) }})
}

// exchange reads an upload and writes a stream. Each piece has its own deadline.
type exchange struct {
	w       http.ResponseWriter
	body    io.Reader
	caller  Caller
	control *http.ResponseController
	begun   bool // to write
}

func (x *exchange) Write(p []byte) (int, error) {
	if err := x.caller.recheck(); err != nil {
		return 0, err
	}
	if !x.begun {
		x.begun = true
		x.w.Header().Set("Content-Type", "application/octet-stream")
	}
	if err := x.control.SetWriteDeadline(time.Now().Add(streamStall)); err != nil {
		return 0, fmt.Errorf("set the deadline: %w", err)
	}
	return x.w.Write(p)
}

func (x *exchange) Read(p []byte) (int, error) {
	if err := x.caller.recheck(); err != nil {
		return 0, err
	}
	if err := x.control.SetReadDeadline(time.Now().Add(streamStall)); err != nil {
		return 0, fmt.Errorf("set the deadline: %w", err)
	}
	return x.body.Read(p)
}

// Stream posts req to a method that answers with a stream. It must be closed; a stream that breaks off ends with an error other than
// io.EOF.
func (c *Client) Stream(ctx context.Context, method string, req any) (io.ReadCloser, error) {
	resp, err := c.post(ctx, method, req)
	if err != nil {
		return nil, err
	}
	if resp.StatusCode == http.StatusOK {
		return resp.Body, nil
	}
	defer resp.Body.Close()
	raw, err := io.ReadAll(io.LimitReader(resp.Body, maxRequestBytes))
	if err != nil {
		return nil, fmt.Errorf("read the node's response: %w", err)
	}
	return nil, refusal(resp, raw)
}

// post sends a request with the token of the moment.
func (c *Client) post(ctx context.Context, method string, req any) (*http.Response, error) {
	token, err := c.token()
	if err != nil {
		return nil, err
	}
	body, err := json.Marshal(inStoredSpelling(req))
	if err != nil {
		return nil, fmt.Errorf("encode the request: %w", err)
	}
	hr, err := c.newRequest(ctx, method, token, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	resp, err := c.http.Do(hr)
	if err != nil {
		return nil, c.broken(err)
	}
	return resp, nil
}

func (c *Client) newRequest(ctx context.Context, method, token string, body io.Reader) (*http.Request, error) {
	hr, err := http.NewRequestWithContext(ctx, http.MethodPost, c.base+method, body)
	if err != nil {
		return nil, fmt.Errorf("create the request: %w", err)
	}
	hr.Header.Set("Authorization", "Bearer "+token)
	hr.Header.Set("Content-Type", "application/json")
	hr.Header.Set(userHeader, c.user)
	return hr, nil
}

// unknownMethodAdvice must not be reworded: IsUnknownMethod matches it across versions.
const unknownMethodAdvice = "it does not know this command; if its program was upgraded, restart it"

func refusal(resp *http.Response, raw []byte) error {
	var e ErrorBody
	if json.Unmarshal(raw, &e) != nil || e.Error == "" {
		e.Error = fmt.Sprintf("the node responded with %s", resp.Status)
		if resp.StatusCode == http.StatusNotFound || resp.StatusCode == http.StatusMethodNotAllowed {
			e.Error += ": " + unknownMethodAdvice
		}
	}
	return errorOf(resp.StatusCode, e)
}
