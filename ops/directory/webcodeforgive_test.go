package directory

import (
	"errors"
	"net/netip"
	"testing"

	"github.com/quorumail/quorumail/protocol/web/access"
	"github.com/quorumail/quorumail/store"
)

// The guesser knows the password and has many addresses. The owner logs in after every 20 guesses.
func TestOwnersLoginsGiveAGuesserFewNewCodes(t *testing.T) {
	s := newWebSite(t)
	owner := s.loggedIn().confirmed()
	owner.addApp()
	recovery, k := owner.call("RecoveryCodes/renew"), s.nodes[0].keeper
	for i := range 100 {
		if i%20 == 19 {
			s.visitor().logInByCode(recovery.Text("codes/"+string(rune('0'+i/20)))).Is("type", "null")
		}
		from := access.Client{Remote: netip.AddrFrom4([4]byte{192, 0, 2, byte(i)})}
		step, err := k.LogIn(t.Context(), from, mai, maisPassword)
		must(t, err)
		_, err = k.LogInByCode(t.Context(), from, step.Ticket, "abcdef")
		if errors.Is(err, access.ErrCodesBarred) {
			return
		}
		if !errors.Is(err, store.ErrDenied) {
			t.Fatalf("guess %d: %v", i, err)
		}
	}
	t.Error("100 wrong codes were checked")
}
