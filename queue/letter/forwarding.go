package letter

import (
	"fmt"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/queue/dsn"
)

// maxListBytes is the length at which the list of addresses ends. A script can name thousands.
const maxListBytes = 1000

// Forwarding is the text that tells users where their mail may go from now on. It is the first thing that a thief sets up, and outlasts the password.
func Forwarding(addresses []string) func(dsn.Language) (subject, body string) {
	var list []byte
	for len(addresses) > 0 && len(list) < maxListBytes {
		list, addresses = fmt.Appendf(list, "    %.320q\n", addresses[0]), addresses[1:]
	}
	var more i18n.Message
	if len(addresses) > 0 {
		more = i18n.New("letter.forwarding-more", "    and %d more: check all of your filters.\n", len(addresses))
	}
	return Localized(i18n.New("letter.forwarding-subject", "Your mail may be forwarded"),
		i18n.New("letter.forwarding-body", "Your forwarding settings or one of your filters just changed. From now on, mail may be forwarded to:\n\n%s%s\n"+
			"If you did not make this change, change your password, remove the address from your forwarding and filters, and contact your administrator.\n", list, more))
}
