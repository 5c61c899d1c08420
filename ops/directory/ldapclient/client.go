package ldapclient

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/quorumail/quorumail/internal/tlspin"
)

const (
	// maxAtOnce bounds the logins and searches that are under way; further ones wait.
	maxAtOnce = 16
	// maxIdleTime is how long an unused connection is trusted. Firewalls forget older ones without a word, which would cost a whole timeout.
	maxIdleTime = time.Minute
)

// Config says how a directory is reached.
type Config struct {
	URLs     []*url.URL           // as ParseURL gives them, in the order of preference
	Plain    bool                 // no StartTLS for ldap://
	Roots    *x509.CertPool       // nil: the system's
	Pins     []tlspin.Fingerprint // if any, the only certificates that are accepted
	BindDN   string               // "": searches are anonymous
	Password string
	Timeout  time.Duration // for one server to connect, and to answer a login
	Schema   Schema
}

// Client is safe for concurrent use.
type Client struct {
	cfg     Config
	servers []*server
	slots   chan struct{}

	mu     sync.Mutex // guards closed and the servers' fields
	closed bool
}

type server struct {
	url    *url.URL
	failed bool // the last time that it was asked
	idle   []*conn
}

// New makes a Client, which connects when it is first asked.
func New(cfg Config) *Client {
	c := &Client{cfg: cfg, slots: make(chan struct{}, maxAtOnce)}
	for _, u := range cfg.URLs {
		c.servers = append(c.servers, &server{url: u})
	}
	return c
}

// Close closes the kept connections. What is under way goes on.
func (c *Client) Close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.closed = true
	for _, s := range c.servers {
		for _, idle := range s.idle {
			idle.close()
		}
		s.idle = nil
	}
}

// Failing tells whether some servers, and whether all, failed when they were last asked.
func (c *Client) Failing() (some, all bool) {
	good, failed := c.byHealth()
	return len(failed) > 0, len(good) == 0
}

func (c *Client) byHealth() (good, failed []*server) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, s := range c.servers {
		if s.failed {
			failed = append(failed, s)
		} else {
			good = append(good, s)
		}
	}
	return good, failed
}

// Probe asks every server for the base entry, and tells what is wrong with each, in the order of Config.URLs.
func (c *Client) Probe(ctx context.Context) []error {
	problems := make([]error, len(c.servers))
	var wg sync.WaitGroup
	for i, s := range c.servers {
		wg.Go(func() {
			problems[i] = c.ask(ctx, s, c.cfg.Timeout, func(_ context.Context, l *conn) error {
				_, err := l.entry(c.cfg.Schema.BaseDN, "1.1") // RFC 4511 §4.5.1.8: no attributes
				return err
			})
		})
	}
	wg.Wait()
	return problems
}

// question is asked on a connection of the service account. An error means that the server gave no answer to it.
type question func(context.Context, *conn) error

// askAny asks one server after the other until one answers.
func (c *Client) askAny(ctx context.Context, timeout time.Duration, q question) error {
	select {
	case c.slots <- struct{}{}:
		defer func() { <-c.slots }()
	case <-ctx.Done():
		return fmt.Errorf("%d LDAP requests are already in progress: %w", maxAtOnce, ctx.Err())
	}
	var problems []string
	for _, s := range slices.Concat(c.byHealth()) {
		err := c.ask(ctx, s, timeout, q)
		if err == nil {
			return nil
		}
		problems = append(problems, fmt.Sprintf("%s: %v", s.url, err))
		if ctx.Err() != nil {
			break
		}
	}
	slices.Sort(problems)
	return errors.New(strings.Join(problems, "; "))
}

// ask asks one server, and notes how it went.
func (c *Client) ask(ctx context.Context, s *server, timeout time.Duration, q question) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	err := c.askWithRedial(ctx, s, q)
	if err != nil && errors.Is(ctx.Err(), context.Canceled) {
		return ctx.Err() // which says nothing about the server
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	s.failed = err != nil
	return err
}

// askWithRedial connects anew, once, if the server has closed the kept connection meanwhile.
func (c *Client) askWithRedial(ctx context.Context, s *server, q question) error {
	if l := c.takeIdle(s); l != nil {
		if err := c.askOn(ctx, s, l, q); !errors.Is(err, errBroken) {
			return err
		}
	}
	l, err := c.dialAsService(ctx, s.url)
	if err != nil {
		return err
	}
	return c.askOn(ctx, s, l, q)
}

func (c *Client) askOn(ctx context.Context, s *server, l *conn, q question) error {
	err := l.within(ctx, func() error { return q(ctx, l) })
	c.mu.Lock()
	defer c.mu.Unlock()
	if err != nil || c.closed || len(s.idle) >= maxAtOnce {
		l.close()
		return err
	}
	l.used = time.Now()
	s.idle = append(s.idle, l)
	return nil
}

func (c *Client) takeIdle(s *server) *conn {
	c.mu.Lock()
	defer c.mu.Unlock()
	for len(s.idle) > 0 {
		l := s.idle[0]
		s.idle = s.idle[1:]
		if time.Since(l.used) < maxIdleTime {
			return l
		}
		l.close()
	}
	return nil
}
