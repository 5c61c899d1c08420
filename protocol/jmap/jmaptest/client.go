package jmaptest

import (
	"bytes"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
)

// Client is one user's program.
type Client struct {
	HTTP      *http.Client
	Header    http.Header // of each request
	Session   Value
	AccountID string   // goes into calls that name none
	Using     []string // at first all that the server has

	t testing.TB
}

// Connect fetches the session from a server, such as "https://127.0.0.1:8443", with Basic.
func Connect(t testing.TB, client *http.Client, base, user, password string) *Client {
	t.Helper()
	login := &http.Request{Header: http.Header{}}
	login.SetBasicAuth(user, password)
	c := &Client{HTTP: client, Header: login.Header, t: t}
	c.Session = c.expect(http.StatusOK, http.MethodGet, base+"/.well-known/jmap", "", nil)
	c.Using = slices.Collect(maps.Keys(c.Session.At("capabilities").Any.(map[string]any)))
	for id := range c.Session.At("accounts").Any.(map[string]any) {
		if c.Session.At("accounts/"+id+"/isPersonal").Any == true {
			c.AccountID = id
		}
	}
	return c
}

// In is the client for a subtest.
func (c *Client) In(t testing.TB) *Client {
	sub := *c
	sub.t = t
	return &sub
}

// Open sends a request. The caller closes the answer's body.
func (c *Client) Open(method, address, contentType string, body []byte) *http.Response {
	c.t.Helper()
	req, err := http.NewRequestWithContext(c.t.Context(), method, address, bytes.NewReader(body))
	if err != nil {
		c.t.Fatal(err)
	}
	if req.Header = c.Header.Clone(); contentType != "" {
		req.Header.Set("Content-Type", contentType)
	}
	res, err := c.HTTP.Do(req)
	if err != nil {
		c.t.Fatal(err)
	}
	return res
}

// Do sends a request, and reads the whole answer.
func (c *Client) Do(method, address, contentType string, body []byte) (*http.Response, []byte) {
	c.t.Helper()
	res := c.Open(method, address, contentType, body)
	defer res.Body.Close()
	raw, err := io.ReadAll(res.Body)
	if err != nil {
		c.t.Fatal(err)
	}
	return res, raw
}

func (c *Client) expect(status int, method, address, contentType string, body []byte) Value {
	c.t.Helper()
	res, raw := c.Do(method, address, contentType, body)
	if res.StatusCode != status {
		c.t.Fatalf("%s %s: %s: %s", method, address, res.Status, raw)
	}
	return Parse(c.t, raw)
}

// Calls sends a list of invocations, which JSON makes of calls and values, and returns the list of answers.
func (c *Client) Calls(calls string, values ...any) Value {
	c.t.Helper()
	list := Parse(c.t, JSON(calls, values...))
	for _, call := range list.Items() {
		kind, _, _ := strings.Cut(call.Text("0"), "/")
		args := call.At("1").Any.(map[string]any)
		if _, named := args["accountId"]; !named && kind != "Core" && kind != "PushSubscription" {
			args["accountId"] = c.AccountID
		}
	}
	request := JSON(`{"using": $1, "methodCalls": $2}`, c.Using, list)
	return c.expect(http.StatusOK, http.MethodPost, c.Session.Text("apiUrl"), "application/json", request).At("methodResponses")
}

func (c *Client) answer(method, args string, values []any) Value {
	c.t.Helper()
	return c.Calls(`[["`+method+`", `+args+`, "c"]]`, values...).At("0")
}

// Call calls one method, which must succeed, and returns the arguments of its answer.
func (c *Client) Call(method, args string, values ...any) Value {
	c.t.Helper()
	answer := c.answer(method, args, values)
	if answer.Text("0") != method {
		c.t.Fatalf("%s %.500s: %v", method, JSON(args, values...), answer)
	}
	return answer.At("1")
}

// Fails calls one method, which must fail with an error of that type.
func (c *Client) Fails(kind, method, args string, values ...any) {
	c.t.Helper()
	if answer := c.answer(method, args, values); answer.Text("0") != "error" || answer.Text("1/type") != kind {
		c.t.Errorf("%s %.500s: %.2000s, want %s", method, JSON(args, values...), answer.String(), kind)
	}
}

// URL fills in one of the session's templates, with pairs of a variable's name and its value.
func (c *Client) URL(template string, pairs ...string) string {
	address := c.Session.Text(template)
	for pair := range slices.Chunk(append(pairs, "accountId", c.AccountID), 2) {
		address = strings.ReplaceAll(address, "{"+pair[0]+"}", strings.ReplaceAll(url.QueryEscape(pair[1]), "+", "%20"))
	}
	return address
}

// Upload makes a blob, and returns its id.
func (c *Client) Upload(contentType, content string) string {
	c.t.Helper()
	return c.expect(http.StatusOK, http.MethodPost, c.URL("uploadUrl"), contentType, []byte(content)).Text("blobId")
}

// Download fetches a blob, if the server gives it.
func (c *Client) Download(blobID string) (content string, status int) {
	c.t.Helper()
	res, raw := c.Do(http.MethodGet, c.URL("downloadUrl", "blobId", blobID, "name", "file", "type", "application/octet-stream"), "", nil)
	return string(raw), res.StatusCode
}
