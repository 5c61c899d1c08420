package pop3d

import (
	"context"
	"errors"
	"fmt"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/pop3"
	"github.com/quorumail/quorumail/store"
)

// refusal is a negative reply.
type refusal struct {
	code   pop3.Code
	text   i18n.Message
	misuse bool // the client should not have asked
}

func (r *refusal) Error() string { return r.text.Text }

func no(code pop3.Code, text i18n.Message) error {
	return &refusal{code: code, text: text}
}

func misuse(text i18n.Message) error {
	return &refusal{text: text, misuse: true}
}

// errEnded says that the session ends within a command, and that all is said which can be said.
var errEnded = errors.New("pop3d: the session has ended")

// storeReplies is the table from the store's errors to replies. The first that fits counts: an error may wrap several.
// The fault tests (jepsen/client) match on the ending "nothing was done".
var storeReplies = []struct {
	err   error
	reply refusal
}{
	{errInUse, refusal{code: pop3.CodeInUse, text: i18n.New("pop3.locked", "Mailbox is locked by another session, try again later")}},
	// For the lock that a login takes, which is safe to repeat. QUIT closes the connection instead.
	{store.ErrUnknownOutcome, refusal{code: pop3.CodeSysTemp, text: i18n.New("pop3.unknown-outcome", "Outcome unknown: the command may have succeeded, check before retrying")}},
	{store.ErrUnavailable, refusal{code: pop3.CodeSysTemp, text: i18n.New("pop3.unavailable", "Service temporarily unavailable, nothing was done")}},
	{store.ErrConflict, refusal{code: pop3.CodeInUse, text: i18n.New("pop3.lock-lost", "Another session has taken the mailbox over, nothing was done")}},
	{store.ErrNotFound, refusal{code: pop3.CodeSysTemp, text: i18n.New("pop3.not-found", "Message or account no longer exists")}},
	{store.ErrTooLarge, refusal{code: pop3.CodeSysPerm, text: i18n.New("pop3.too-large", "Request exceeds a server limit, nothing was done")}},
	{context.Canceled, refusal{code: pop3.CodeSysTemp, text: i18n.New("pop3.shutting-down", "Server is shutting down, nothing was deleted; try again")}},
}

// refusalOf finds the reply for an error; caused is false for one that neither a client nor a cluster without a quorum can have caused.
func refusalOf(err error) (r *refusal, caused bool) {
	if errors.As(err, &r) {
		return r, true
	}
	for i := range storeReplies {
		if errors.Is(err, storeReplies[i].err) {
			return &storeReplies[i].reply, true
		}
	}
	return &refusal{code: pop3.CodeSysPerm, text: i18n.New("pop3.internal-error", "Internal error")}, false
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
	if (errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled)) && !errors.Is(err, store.ErrUnavailable) {
		err = fmt.Errorf("%w: %w", store.ErrUnknownOutcome, err)
	}
	return fmt.Errorf("%s: %w", what, err)
}
