package push

import (
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"time"
)

// maxRetryAfter bounds the pause that a push service can ask for.
const maxRetryAfter = time.Hour

// statusError is a push service's refusal of a message.
type statusError struct {
	host       string
	status     int
	retryAfter time.Duration // 0: the service did not say
}

func (e statusError) Error() string {
	return fmt.Sprintf("%s returned HTTP status %d", e.host, e.status)
}

// pauseAskedBy returns how long the service that caused err wants no messages (RFC 8030 §8.4).
func pauseAskedBy(err error) time.Duration {
	var refusal statusError
	errors.As(err, &refusal)
	return refusal.retryAfter
}

// retryAfter reads the Retry-After field, which holds seconds or a date (RFC 9110 §10.2.3).
func retryAfter(h http.Header, now time.Time) time.Duration {
	value := h.Get("Retry-After")
	if seconds, err := strconv.ParseUint(value, 10, 31); err == nil || errors.Is(err, strconv.ErrRange) {
		return min(time.Duration(seconds)*time.Second, maxRetryAfter)
	}
	until, err := http.ParseTime(value)
	if err != nil {
		return 0
	}
	if sent, err := http.ParseTime(h.Get("Date")); err == nil { // the service's clock may differ from ours
		now = sent
	}
	return min(max(until.Sub(now), 0), maxRetryAfter)
}
