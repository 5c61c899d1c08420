package admin

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"

	"github.com/quorumail/quorumail/internal/unit"
	"github.com/quorumail/quorumail/store"
)

// maxAnswerBytes bounds a node's answer.
const maxAnswerBytes = 256 << 20

// keptConnections is how many connections wait for the next call: mail that is moved comes by several.
const keptConnections = 16

// Client asks one node.
type Client struct {
	// ConfigFile is the configuration of a local node, for the advice on how to start it. "" is the
	// default file.
	ConfigFile string

	address string
	base    string // the URL that a method's name is added to
	dataDir string // where the token is
	secret  string // the token, where there is no folder
	user    string // of the node's machine
	http    *http.Client
}

// NewClient makes a client of the node whose admin listener is at address ("host:port" or "unix:/path") and whose data folder is dataDir.
// The admin socket needs no folder.
func NewClient(address, dataDir string) *Client {
	transport := &http.Transport{MaxIdleConnsPerHost: keptConnections, DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		network, where := networkOf(address)
		return (&net.Dialer{}).DialContext(ctx, network, where)
	}}
	return &Client{address: address, base: "http://node/v1/", user: localUser(), dataDir: dataDir, http: &http.Client{Transport: transport}}
}

// Close ends the connections that are kept for further calls.
func (c *Client) Close() { c.http.CloseIdleConnections() }

// Call posts req to a method and decodes the answer into res. A refusal by the node is an error that wraps the one of package store
// that it stands for; store.ErrUnavailable also when the node does not run, store.ErrUnknownOutcome when it broke off.
func (c *Client) Call(ctx context.Context, method string, req, res any) error {
	resp, err := c.post(ctx, method, req)
	if err != nil {
		return err
	}
	return decodeAnswer(resp, res)
}

// decodeAnswer reads a node's answer to the end.
func decodeAnswer(resp *http.Response, res any) error {
	defer resp.Body.Close()
	raw, err := io.ReadAll(io.LimitReader(resp.Body, maxAnswerBytes+1))
	if err != nil || len(raw) > maxAnswerBytes {
		return store.Errorf(store.ErrUnknownOutcome, "failed to read the node's response after %d bytes, so the outcome is unknown: %w", len(raw), cmp.Or(err, errors.New("the response is too large")))
	}
	if resp.StatusCode != http.StatusOK {
		return refusal(resp, raw)
	}
	if res == nil {
		return nil
	}
	if err := json.Unmarshal(raw, res); err != nil {
		return fmt.Errorf("decode the node's response: %w", err)
	}
	return nil
}

// token is read at each call, for it changes when the node starts again.
func (c *Client) token() (string, error) {
	if c.dataDir == "" {
		return c.secret, nil
	}
	raw, err := os.ReadFile(filepath.Join(c.dataDir, TokenFile))
	switch {
	case errors.Is(err, os.ErrNotExist) && unit.InContainer(c.ConfigFile):
		return "", store.Errorf(store.ErrUnavailable, `the node has never run: the container is waiting to create or join a cluster, and "quorumail container health" says why`)
	case errors.Is(err, os.ErrNotExist):
		return "", store.Errorf(store.ErrUnavailable, "the node has never run: %s does not exist (start it with: %s)", filepath.Join(c.dataDir, TokenFile), unit.For(c.ConfigFile).Start)
	case errors.Is(err, os.ErrPermission):
		return "", fmt.Errorf("read the admin token: %w; run this command as root or as the user that runs the node", err)
	case err != nil:
		return "", fmt.Errorf("read the admin token: %w", err)
	}
	return strings.TrimSpace(string(raw)), nil
}

// broken says what a failed exchange means: without a connection nothing happened.
func (c *Client) broken(err error) error {
	if err := c.untrusted(err); err != nil {
		return err
	}
	if op, ok := errors.AsType[*net.OpError](err); ok && op.Op == "dial" {
		if advice := unit.For(c.ConfigFile); c.dataDir != "" && advice.Managed {
			return store.Errorf(store.ErrUnavailable, "cannot connect to the node at %s: is it running? (%v)\nStart it with: %s\nRead its log with: %s",
				c.address, op.Err, advice.Start, advice.Log)
		}
		return store.Errorf(store.ErrUnavailable, "cannot connect to the node at %s: is it running? (%v)", c.address, op.Err)
	}
	return store.Errorf(store.ErrUnknownOutcome, "the request to the node at %s failed, and its outcome is unknown: %w", c.address, err)
}
