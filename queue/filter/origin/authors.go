package origin

import (
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/protocol/dmarc"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/smtp"
)

// authors are whom a reader may be shown as a message's sender. DMARC knows only of one domain, and leaves it to us that other messages are no way
// around it (RFC 9989 §11.5).
type authors struct {
	domains []string
	unclear string       // why there may be others
	policy  dmarc.Policy // for such a message: Quarantine where a sloppy program may have written it, Reject where somebody hides something
}

// maxAuthors bounds the domains of From that are asked about.
const maxAuthors = 4

// maxParsedBytes bounds what is parsed of one field: the time for some malformed ones grows with the square of their length.
const maxParsedBytes = 10 << 10

// authorsOf reads all From fields; notice: the envelope has no sender.
func authorsOf(c *content, notice bool) authors {
	var a authors
	values, readable := c.header.Values("From"), true
	for _, value := range values {
		readable = a.read(value[:min(len(value), maxParsedBytes)]) && len(value) <= maxParsedBytes && readable
	}
	switch {
	case c.cut:
		a.unclear, a.policy = "the header is too long", dmarc.Reject
	case len(a.domains) > maxAuthors:
		a.unclear, a.policy = "From has too many domains", dmarc.Reject
	case !readable:
		a.unclear, a.policy = "From has a malformed address", dmarc.Quarantine
	case len(a.domains) > 0:
	case notice && len(values) == 1 && c.header.Get("Sender") == "" && !strings.Contains(mime.DecodeHeader(values[0]), "@"):
		a.unclear, a.policy = "From has no domain", dmarc.None // "MAILER-DAEMON", as some servers write it
	default:
		a.unclear, a.policy = "From has no domain", dmarc.Quarantine
	}
	a.domains = a.domains[:min(len(a.domains), maxAuthors)]
	return a
}

var quotedString = lazy.Regexp(`"(?:[^"\\]|\\.)*"`)

// read adds the domains of a field, and tells whether they are all that a mail program could find in it.
func (a *authors) read(value string) bool {
	list := mime.ParseAddressList(value)
	complete, addresses := len(list) < mime.MaxAddresses, 0
	for _, address := range list {
		if address.Host == "" {
			continue
		}
		addresses++
		if domain := canonical(address.Host); domain == "" {
			complete = false
		} else if len(a.domains) <= maxAuthors && !slices.Contains(a.domains, domain) {
			a.domains = append(a.domains, domain)
		}
	}
	// Of "<a@one> <b@other>" some programs show the first and some the last.
	most := max(addresses, 1)
	return complete && (strings.Count(value, "<") <= most || strings.Count(quotedString().ReplaceAllString(value, ""), "<") <= most)
}

// canonical is a domain as the DNS writes it; "": it is none.
func canonical(domain string) string {
	ascii, err := smtp.ParseASCIIDomain(strings.TrimRight(domain, "."))
	if err != nil || strings.HasPrefix(ascii, "[") {
		return ""
	}
	return ascii
}

// enclosing is the shortest of the domains that a name is, or is below; "": none.
func enclosing(domains []string, name string) (found string) {
	for _, d := range domains {
		if d = canonical(d); dmarc.Within(name, d) && (found == "" || len(d) < len(found)) {
			found = d
		}
	}
	return found
}
