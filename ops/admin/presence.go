package admin

import (
	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/store"
)

// Presence is how sure it is that a session is used by its owner, and not by whoever found the browser open.
type Presence int

// What happened in the session within the last minutes. Each includes those before it.
const (
	NotShown     Presence = iota
	JustLoggedIn          // enough to give somebody an administrator's rights, which can be taken back
	Confirmed             // the password was given again: needed to give away the cluster's keys
)

// ErrPasswordRequired has the page ask for the password, and repeat the request.
var ErrPasswordRequired = i18n.Errorf(store.ErrDenied, "api.password-required", "confirm your password to continue")

// Prove refuses a session whose owner has shown less. Other callers have no password to give.
func (c Caller) Prove(least Presence) error {
	if c.Via == ViaSession && c.Presence < least {
		return ErrPasswordRequired
	}
	return nil
}
