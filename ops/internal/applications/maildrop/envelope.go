package maildrop

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	gosmtp "github.com/emersion/go-smtp"

	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/internal/plaintext"
	"github.com/quorumail/quorumail/protocol/smtp"
)

// MaxRecipients bounds the recipients of a message.
const MaxRecipients = 1000

// maxLineBytes bounds a line of JSON, which holds at most one Envelope.
const maxLineBytes = 2 << 20

// NullSender is Envelope.From for a message that must not bounce to its sender.
const NullSender = "<>"

// ErrInvalid means that a file or a request is not a message.
var ErrInvalid = errors.New("invalid message")

var idPattern = lazy.Regexp(`^[0-9a-z]{16}$`)

// Envelope is what the caller of sendmail asked for. Addresses may lack a domain.
type Envelope struct {
	ID       string    `json:"id"`
	UID      int       `json:"uid"` // Open replaces it with the file's owner
	Time     time.Time `json:"time"`
	From     string    `json:"from,omitempty"` // "": the user's login name
	FullName string    `json:"full_name,omitempty"`
	To       []string  `json:"to"`

	// The DSN parameters of RFC 3461.
	Notify []gosmtp.DSNNotify `json:"notify,omitempty"`
	Return gosmtp.DSNReturn   `json:"return,omitempty"`
	EnvID  string             `json:"envid,omitempty"`
}

// Check returns ErrInvalid for an envelope that the sendmail command would not write.
func (e *Envelope) Check() error {
	if !idPattern().MatchString(e.ID) {
		return fmt.Errorf("%w: malformed ID", ErrInvalid)
	}
	if len(e.To) == 0 || len(e.To) > MaxRecipients {
		return fmt.Errorf("%w: it has %d recipients, and must have 1 to %d", ErrInvalid, len(e.To), MaxRecipients)
	}
	for _, to := range e.To {
		if _, err := ParseAddress(to); err != nil {
			return fmt.Errorf("%w: recipient %w", ErrInvalid, err)
		}
	}
	if err := e.CheckOptions(); err != nil {
		return fmt.Errorf("%w: %w", ErrInvalid, err)
	}
	return nil
}

// CheckOptions checks the sender and the DSN parameters.
func (e *Envelope) CheckOptions() error {
	if _, err := ParseAddress(e.From); err != nil && e.From != "" && e.From != NullSender {
		return fmt.Errorf("sender %w", err)
	}
	events := []gosmtp.DSNNotify{gosmtp.DSNNotifySuccess, gosmtp.DSNNotifyDelayed, gosmtp.DSNNotifyFailure}
	for _, n := range e.Notify {
		if !slices.Contains(events, n) && (n != gosmtp.DSNNotifyNever || len(e.Notify) > 1) {
			return errors.New("-N must be never, or a list of success, delay and failure")
		}
	}
	if e.Return != "" && e.Return != gosmtp.DSNReturnFull && e.Return != gosmtp.DSNReturnHeaders {
		return errors.New("-R must be full or hdrs")
	}
	if len(e.EnvID) > 100 || !plaintext.IsPrintableASCII(e.EnvID) { // RFC 3461 §4.4
		return errors.New("-V must be at most 100 printable ASCII characters")
	}
	return nil
}

// ParseAddress is smtp.ParseAddress that also accepts a name without a domain.
func ParseAddress(text string) (smtp.Address, error) {
	if a, err := smtp.ParseAddress(text + "@example.org"); err == nil && a.Local != "" {
		return smtp.Address{Local: a.Local}, nil
	}
	a, err := smtp.ParseAddress(text)
	if err != nil {
		return a, fmt.Errorf("%.100q: %w", text, err)
	}
	return a, nil
}

// ReadJSON decodes one line of bounded length, and returns that length. It consumes nothing after it.
func ReadJSON(r *bufio.Reader, v any) (int, error) {
	line, err := readLine(r, maxLineBytes)
	if err != nil && !errors.Is(err, bufio.ErrBufferFull) {
		return 0, err
	}
	if err := cmp.Or(err, json.Unmarshal(line, v)); err != nil {
		return 0, fmt.Errorf("%w: %w", ErrInvalid, err)
	}
	return len(line), nil
}

// readLine reads a line with its end. It stops with bufio.ErrBufferFull soon after limit bytes.
func readLine(r *bufio.Reader, limit int) (line []byte, err error) {
	for {
		piece, err := r.ReadSlice('\n')
		if line = append(line, piece...); !errors.Is(err, bufio.ErrBufferFull) || len(line) > limit {
			return line, err
		}
	}
}
