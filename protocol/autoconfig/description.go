package autoconfig

import (
	"encoding/xml"
	"fmt"

	"github.com/quorumail/quorumail/internal/i18n"
)

// Description is how mail programs reach a site.
type Description struct {
	Host             string   // in ASCII
	IMAP, POP3, SMTP []Server // the best first
	Web              string   // "https://host", with a port unless it is 443; "": there is no mail page
}

// DAVPath is the context path of CalDAV and CardDAV below Description.Web (RFC 6764 §4).
const DAVPath = "/dav/"

// Server is one port.
type Server struct {
	Port     uint16
	StartTLS bool // else TLS from the start
}

// User is for whom a program is set up. The program asks for what is empty.
type User struct {
	Address, Name, Password string
}

// ErrNotOffered says that no program could work with the site's listeners.
var ErrNotOffered = i18n.Errorf(nil, "client-setup.no-listeners", "this server offers mail clients no ports for reading and sending mail")

// Describe takes ports by the names of their services; 0 is off. TLS from the start comes before STARTTLS (RFC 8314 §3).
func Describe(host string, ports map[string]uint16) Description {
	servers := func(service string) (list []Server) {
		for _, s := range []Server{{ports[service+"s"], false}, {ports[service], true}} {
			if s.Port != 0 {
				list = append(list, s)
			}
		}
		return list
	}
	d := Description{Host: host, IMAP: servers("imap"), POP3: servers("pop3"), SMTP: servers("submission")}
	if port := ports["https"]; port == 443 {
		d.Web = "https://" + host
	} else if port != 0 {
		d.Web = fmt.Sprintf("https://%s:%d", host, port)
	}
	return d
}

// Choice is for the formats that have room for one way in and one way out.
type Choice struct {
	Incoming Server
	POP3     bool // the site has no IMAP
	Outgoing Server
}

// Best chooses. ErrNotOffered.
func (d Description) Best() (Choice, error) {
	switch {
	case len(d.SMTP) > 0 && len(d.IMAP) > 0:
		return Choice{Incoming: d.IMAP[0], Outgoing: d.SMTP[0]}, nil
	case len(d.SMTP) > 0 && len(d.POP3) > 0:
		return Choice{Incoming: d.POP3[0], POP3: true, Outgoing: d.SMTP[0]}, nil
	}
	return Choice{}, ErrNotOffered
}

func document(root any) ([]byte, error) {
	body, err := xml.MarshalIndent(root, "", "  ")
	return fmt.Appendf(nil, "%s%s\n", xml.Header, body), err
}

func either[T any](condition bool, yes, no T) T {
	if condition {
		return yes
	}
	return no
}
