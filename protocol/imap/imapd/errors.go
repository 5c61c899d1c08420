package imapd

import (
	"context"
	"errors"
	"fmt"

	"github.com/quorumail/quorumail/protocol/imap"
	"github.com/quorumail/quorumail/protocol/membudget"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/replica"
)

// answer is the tagged OK of a command; zero: no code, the usual text.
type answer struct {
	code    imap.Code
	text    string
	highest bool // the code is HIGHESTMODSEQ after the updates, for a client that knows mod-sequences (RFC 7162 §3.2.7)
}

// refusal is a tagged NO.
type refusal struct {
	code imap.Code
	text string
}

func (r *refusal) Error() string { return r.text }

func no(code imap.Code, text string) error { return &refusal{code, text} }

// badError is a tagged BAD: the command makes no sense here.
type badError struct{ text string }

func (b *badError) Error() string { return b.text }

func bad(text string) error { return &badError{text} }

// byeError ends the session with an untagged BYE instead of a tagged answer.
type byeError struct {
	code imap.Code
	text string
}

func (b *byeError) Error() string { return b.text }

// outcomeUnknown is the BYE for store.ErrUnknownOutcome. NO would promise that nothing was done
// (RFC 9051 §6.4.7), and a client that repeats a COPY or APPEND would have the mail twice.
const outcomeUnknown = "Outcome unknown: the command may have succeeded, check before retrying"

// storeReplies is the table from the store's errors to answers. The first that fits counts: an error may wrap several.
// The fault tests (jepsen/client) match on the texts "nothing was done" and "Done for the first".
var storeReplies = []struct {
	err   error
	reply refusal
}{
	{membudget.ErrBusy, refusal{imap.CodeUnavailable, "Server is low on memory, try again later"}},
	{membudget.ErrTooLarge, refusal{imap.CodeLimit, "Command needs too much memory"}},
	{store.ErrOverQuota, refusal{imap.CodeOverQuota, "Quota exceeded"}},
	{store.ErrNoSpace, refusal{imap.CodeUnavailable, "Server is low on disk space, try again later"}},
	{store.ErrUnavailable, refusal{imap.CodeUnavailable, "Service temporarily unavailable, nothing was done"}},
	{store.ErrExists, refusal{imap.CodeAlreadyExists, "Mailbox already exists"}},
	{store.ErrNotFound, refusal{imap.CodeNonExistent, "No such mailbox or message"}},
	{store.ErrTooLarge, refusal{imap.CodeLimit, "Server limit exceeded"}},
	{store.ErrDenied, refusal{imap.CodeNoPerm, "Permission denied"}},
	{store.ErrConflict, refusal{imap.CodeInUse, "Modified by another client, try again"}},
	{store.ErrInvalid, refusal{imap.CodeCannot, "Invalid operation"}},
	{context.Canceled, refusal{imap.CodeUnavailable, "Server is shutting down"}},
}

// refusalOf finds the NO for an error; known is false for one that no client can have caused.
func refusalOf(err error) (r *refusal, known bool) {
	if errors.As(err, &r) {
		return r, true
	}
	if partial, ok := errors.AsType[*replica.PartialError](err); ok {
		r, known = refusalOf(partial.Err)
		// Whatever is said of the rest: it was not all, and it was not nothing.
		return &refusal{r.code, fmt.Sprintf("Done for the first %d messages only; check before retrying", partial.Done)}, known
	}
	for i := range storeReplies {
		if errors.Is(err, storeReplies[i].err) {
			return &storeReplies[i].reply, true
		}
	}
	return &refusal{imap.CodeServerBug, "Internal error"}, false
}

// unavailable gives the end of a wait its meaning: nothing happened.
func unavailable(what string, err error) error {
	if errors.Is(err, context.DeadlineExceeded) {
		err = fmt.Errorf("%w: %w", store.ErrUnavailable, err)
	}
	return fmt.Errorf("%s: %w", what, err)
}

// unknown gives the end of a wait its meaning: something may have happened.
func unknown(what string, err error) error {
	if errors.Is(err, context.DeadlineExceeded) && !errors.Is(err, store.ErrUnavailable) {
		err = fmt.Errorf("%w: %w", store.ErrUnknownOutcome, err)
	}
	return fmt.Errorf("%s: %w", what, err)
}
