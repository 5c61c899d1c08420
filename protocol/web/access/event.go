package access

import (
	"context"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/store/storepb"
)

const eventKind = "web-told"

// Event is something that the owner of an account must hear of, in case somebody else did it.
type Event byte

// The events. Their numbers are keys of memos.
const (
	PasswordChanged Event = iota
	ProgramAdded
	FactorAdded
	FactorRemoved
	RecoveryCodeUsed
	CodesGuessed
	PasswordReset
	RecoveryAddressChanged
)

var subjects = [...]i18n.Message{
	PasswordChanged:  i18n.New("security-event.password-changed", "Your password was changed"),
	ProgramAdded:     i18n.New("security-event.credential-created", "An app password or API token was created"),
	FactorAdded:      i18n.New("security-event.factor-added", "A two-factor authentication method was added"),
	FactorRemoved:    i18n.New("security-event.factor-removed", "A two-factor authentication method was removed"),
	RecoveryCodeUsed: i18n.New("security-event.recovery-code-used", "A recovery code was used to log in"),
	CodesGuessed:     i18n.New("security-event.codes-guessed", "Someone entered your password and many wrong verification codes"),

	PasswordReset:          i18n.New("security-event.password-reset", "Your password was reset with a link that was sent to your recovery address"),
	RecoveryAddressChanged: i18n.New("security-event.recovery-address", "A new recovery address was set for your account"),
}

// Letter returns the notification in a language such as "vi", or in English if there is no
// translation.
func (e Event) Letter(language, address string) (subject, body string) {
	text := i18n.New("security-event.body", "%s.\nAccount: %s\n\nIf you did this or asked for it, no action is needed. "+
		"Otherwise, open Settings > Security in webmail, change your password, remove anything that you do not recognise, "+
		"and tell your administrator.\n", subjects[e], address)
	return subjects[e].In(language), text.In(language)
}

// Memo goes with the letter, and refuses a second one of the kind within a minute: no quota bounds these letters.
func (e Event) Memo(l Login) *storepb.MemoChange {
	return &storepb.MemoChange{Account: uint64(l.Account), Kind: eventKind, Key: []byte{byte(e)}, IfRevision: new(uint64), KeepMs: uint64(time.Minute.Milliseconds())}
}

// Telling makes a change and tells the owner. Both go on when the client hangs up, or an intruder could have the one without the other.
func (k *Keeper) Telling(ctx context.Context, l Login, e Event, change func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 20*time.Second)
	defer cancel()
	err := change(k.onBehalfOf(ctx, l))
	if err == nil {
		k.cfg.Tell(ctx, l, e)
	}
	return err
}
