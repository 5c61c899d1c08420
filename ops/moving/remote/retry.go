package remote

import (
	"context"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/moving/internal/imapclient"
	"github.com/quorumail/quorumail/ops/moving/internal/pop3client"
)

// failure is the class of an error, which decides whether and when a request is repeated.
type failure int

const (
	fatal     failure = iota // ends the import
	refused                  // the server said no, and will probably say so again
	broken                   // the connection was lost, or a response was unparsable
	expired                  // the access token or the session has expired
	busy                     // the server calls it temporary, but may say so for one message forever
	throttled                // the server limits the account for a while
)

// attempts is how often a request is sent before a failure of each class is final.
var attempts = map[failure]int{refused: 2, broken: 4, expired: 6, busy: 6}

// fatalError is an error that ends the import.
type fatalError struct{ error }

func (e fatalError) Unwrap() error { return e.error }

// Servers rarely use response codes for these conditions, so their texts are matched as well.
var (
	throttledText = lazy.Regexp(`(?i)\[(throttled|overquota)\]|is throttled|being throttled|backoff time|bandwidth limit|rate[ -]limit|too many (requests|commands)`)
	// Dovecot sends [OVERQUOTA] if it cannot write an index, which waiting does not fix.
	diskQuotaText = lazy.Regexp(`(?i)disk (quota|space)`)
	backoffText   = lazy.Regexp(`(?i)backoff time:? *(\d+) *(m|s)?`)
	expiredText   = lazy.Regexp(`(?i)token ?(has |is )?expired|session (expired|invalidated)`)
	busyText      = lazy.Regexp(`(?i)\[(unavailable|limit|inuse|in-use|sys/temp|login-delay)\]|server (is )?(unavailable|busy|too busy)|` +
		`temporar|try again|authenticated but not connected|too many .*connections|maximum number of connections|shutting down`)
	wrongPasswordText = lazy.Regexp(`(?i)\[(authenticationfailed|authorizationfailed|auth)\]`)
	// Dovecot sends BYE for a message that it cannot read.
	corruptText = lazy.Regexp(`(?i)\[(serverbug|corruption)\]|internal error|fetch failed`)
)

// classify returns the class of err. Servers quote the folder's name, which is ignored.
func classify(err error, folder string) failure {
	if _, ok := errors.AsType[fatalError](err); ok || errors.Is(err, imapclient.ErrTempFile) {
		return fatal
	}
	if errors.Is(err, imapclient.ErrTooLarge) {
		return refused
	}
	if e, ok := errors.AsType[busyError](err); ok {
		if e.retryAfter > 0 {
			return throttled
		}
		return busy
	}
	if e, ok := errors.AsType[*imapclient.Error](err); ok {
		return classifyText(withoutName(e.Text, folder), e.Status == "BYE")
	}
	if e, ok := errors.AsType[*pop3client.Error](err); ok {
		return classifyText(e.Text, false)
	}
	return broken
}

func withoutName(text, folder string) string {
	for _, pattern := range []*regexp.Regexp{throttledText(), expiredText(), busyText()} {
		if pattern.MatchString(folder) {
			return strings.ReplaceAll(text, folder, "")
		}
	}
	return text
}

func classifyText(text string, bye bool) failure {
	switch {
	case throttledText().MatchString(text) && !diskQuotaText().MatchString(text):
		return throttled
	case expiredText().MatchString(text):
		return expired
	case wrongPasswordText().MatchString(text):
		return refused
	case bye && corruptText().MatchString(text):
		return broken
	case bye || busyText().MatchString(text):
		return busy
	}
	return refused
}

// suggestedPause returns the pause that the server asked for, or 0.
func suggestedPause(err error) time.Duration {
	if e, ok := errors.AsType[busyError](err); ok {
		return e.retryAfter
	}
	match := backoffText().FindStringSubmatch(err.Error())
	if match == nil {
		return 0
	}
	n, _ := strconv.ParseUint(match[1], 10, 31) // the largest value if it is out of range
	if strings.EqualFold(match[2], "s") {
		return time.Duration(n) * time.Second
	}
	return time.Duration(n) * time.Millisecond
}

// retries counts the failures of one request since it last made progress.
type retries struct {
	failures  int
	throttles int
	waited    time.Duration // because of throttling
}

// pacer makes all connections of an account wait, because servers throttle accounts.
type pacer struct {
	firstPause, maxWait time.Duration
	log                 io.Writer   // may be nil
	onWait              func(error) // may be nil; set before concurrent use

	mu    sync.Mutex
	until time.Time // guarded by mu
}

// maxThrottleDoublings limits a pause that the server did not specify to about four minutes.
const maxThrottleDoublings = 8

// throttle pauses all requests after the server has throttled one.
func (p *pacer) throttle(r *retries, cause error) error {
	pause := suggestedPause(cause)
	if pause == 0 {
		pause = p.firstPause << min(r.throttles, maxThrottleDoublings)
	}
	pause = max(pause, p.firstPause/10)
	if r.throttles, r.waited = r.throttles+1, r.waited+pause; r.waited > p.maxWait {
		return fatalError{fmt.Errorf("the server throttles this account for longer than %s (%w); run the same command again later, or raise --max-wait", p.maxWait, cause)}
	}
	p.pause(pause, fmt.Errorf("the server is throttling this account (%w)", cause))
	return nil
}

// backOff pauses all requests, twice as long after each failure.
func (p *pacer) backOff(r *retries, maxDoublings int, cause error) {
	p.pause(p.firstPause<<min(r.failures-1, maxDoublings), fmt.Errorf("the server is unavailable (%w)", cause))
}

func (p *pacer) pause(d time.Duration, reason error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	until := time.Now().Add(d)
	if until.Before(p.until) {
		return
	}
	// The other connections meet the same refusal at almost the same time.
	if p.log != nil && until.Sub(p.until) > d/2 {
		fmt.Fprintf(p.log, "Waiting %s: %v\n", d, reason)
	}
	if p.until = until; p.onWait != nil {
		p.onWait(reason)
	}
}

// wait returns when no pause is in force, or with the error of ctx.
func (p *pacer) wait(ctx context.Context) error {
	for left := p.remaining(); left > 0; left = p.remaining() {
		if !task.Sleep(ctx, left) {
			break
		}
	}
	return ctx.Err()
}

// remaining returns the rest of the current pause, and reports the end of one.
func (p *pacer) remaining() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.until.IsZero() {
		return 0
	}
	left := time.Until(p.until)
	if left <= 0 {
		if p.until = (time.Time{}); p.onWait != nil {
			p.onWait(nil)
		}
	}
	return left
}

// retry decides whether a request that failed with err is sent again, and schedules the pause. If
// it returns nil, the request is repeated. Otherwise it returns err or a fatalError.
func (p *pacer) retry(ctx context.Context, r *retries, err error, folder string) error {
	class := classify(err, folder)
	switch {
	case ctx.Err() != nil:
		return fatalError{ctx.Err()}
	case class == fatal:
		return fatalError{err}
	case class == throttled:
		return p.throttle(r, err)
	}
	if r.failures++; r.failures >= attempts[class] {
		return err
	}
	if class == busy {
		p.backOff(r, 3, err)
	}
	return nil
}

func isFatal(err error) bool {
	_, ok := errors.AsType[fatalError](err)
	return ok
}
