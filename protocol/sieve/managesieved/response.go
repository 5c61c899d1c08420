package managesieved

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/quorumail/quorumail/protocol/sieve/scripts"
	"github.com/quorumail/quorumail/store"
)

// response is the last line of an answer (RFC 5804 §1.2). One that is not OK may travel as an error.
type response struct {
	status string // OK, NO, BYE
	code   string // RFC 5804 §1.3
	text   string
	misuse bool // the client should not have asked
}

const (
	tryLater = "TRYLATER"
	tooLarge = "QUOTA/MAXSIZE"
)

func ok(code, text string) *response  { return &response{status: "OK", code: code, text: text} }
func no(code, text string) *response  { return &response{status: "NO", code: code, text: text} }
func bye(code, text string) *response { return &response{status: "BYE", code: code, text: text} }
func misuse(text string) *response    { return &response{status: "NO", text: text, misuse: true} }

func (r *response) Error() string { return r.text }

// wire avoids two things that clients get wrong: they show the backslashes of a quoted text, and do not expect a literal behind a code.
func (r *response) wire() string {
	switch {
	case r.code != "":
		return r.status + " (" + r.code + ") " + quoted(strings.ReplaceAll(r.text, `"`, "'"))
	case strings.ContainsAny(r.text, `"\`):
		return r.status + " " + literal(r.text)
	}
	return r.status + " " + quoted(r.text)
}

var escape = strings.NewReplacer(`\`, `\\`, `"`, `\"`)

// quoted writes a string in quotes where RFC 5804 §4 allows that.
func quoted(s string) string {
	if escaped := escape.Replace(s); len(escaped) <= 1024 && utf8.ValidString(s) && !strings.ContainsAny(s, "\x00\r\n") {
		return `"` + escaped + `"`
	}
	return literal(s)
}

func literal(s string) string { return fmt.Sprintf("{%d}\r\n%s", len(s), s) }

const notKnown = "Outcome unknown: the command may have succeeded, check before retrying"

// storeResponses is the table from errors to responses. The first that fits counts: an error may wrap several.
var storeResponses = []struct {
	err        error
	code, text string
}{
	{store.ErrUnknownOutcome, tryLater, notKnown},
	{store.ErrNoSpace, tryLater, "The server's disk is full, nothing was done"},
	{store.ErrUnavailable, tryLater, "Service temporarily unavailable, nothing was done"},
	{context.DeadlineExceeded, tryLater, notKnown},
	{context.Canceled, tryLater, notKnown},
	{scripts.ErrActive, "ACTIVE", "The active script cannot be deleted"},
	{scripts.ErrNeedsWebmail, "", "Forwarding can be set up only in webmail"},
	{scripts.ErrTooManyChanges, "QUOTA", "Forwarding was changed too often today"},
	{store.ErrConflict, tryLater, "Another client is changing the scripts, nothing was done"},
	{store.ErrNotFound, "NONEXISTENT", "No such script"},
	{store.ErrExists, "ALREADYEXISTS", "A script with this name already exists"},
	{store.ErrTooLarge, tooLarge, "The script is too large"},
	{store.ErrOverQuota, "QUOTA/MAXSCRIPTS", "Too many scripts"},
	{store.ErrInvalid, "", "Invalid request"},
}

// outcome is the response to a command that ended with err, or with nil.
func (s *session) outcome(err error) *response {
	if err == nil {
		return ok("", "Done")
	}
	if r, is := errors.AsType[*response](err); is {
		return r
	}
	for _, known := range storeResponses {
		if errors.Is(err, known.err) {
			if refusal, is := errors.AsType[*scripts.Refusal](err); is {
				return no(known.code, refusal.Error())
			}
			return no(known.code, known.text)
		}
	}
	s.log.Error("command failed", "account", s.owner.Address, "err", err)
	return no(tryLater, "Internal error")
}
