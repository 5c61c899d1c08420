package autoconfig

import (
	"bytes"
	"encoding/xml"
	"io"
	"strings"
	"time"

	"github.com/quorumail/quorumail/protocol/textfile"
)

// OutlookError is a code of [MS-OXDSCLI], the protocol that Microsoft calls POX Autodiscover.
type OutlookError int

// The codes in use.
const (
	OutlookUnknownAddress OutlookError = 500
	OutlookInvalidRequest OutlookError = 600
	OutlookNoProvider     OutlookError = 601
)

// Error implements error.
func (e OutlookError) Error() string {
	switch e {
	case OutlookUnknownAddress:
		return "This server does not host the domain of that address."
	case OutlookNoProvider:
		return "The requested type of settings is not available."
	}
	return "Invalid Request: POST an Autodiscover request with an EMailAddress."
}

// ParseOutlook finds the address in a request, whatever case the names of its elements are in. Its errors are of the type OutlookError.
func ParseOutlook(body []byte) (address string, err error) {
	if body, err = textfile.Decode(body); err != nil {
		return "", OutlookInvalidRequest
	}
	decoder := xml.NewDecoder(bytes.NewReader(body))
	decoder.CharsetReader = func(_ string, r io.Reader) (io.Reader, error) { return r, nil } // it is UTF-8 by now
	var root struct {
		Request struct {
			Fields []struct {
				XMLName xml.Name
				Text    string `xml:",chardata"`
			} `xml:",any"`
		} `xml:",any"`
	}
	if decoder.Decode(&root) != nil {
		return "", OutlookInvalidRequest
	}
	for _, field := range root.Request.Fields {
		switch text := strings.TrimSpace(field.Text); strings.ToLower(field.XMLName.Local) {
		case "emailaddress":
			address = text
		case "acceptableresponseschema":
			if !strings.Contains(strings.ToLower(text), "/outlook/responseschema/2006") { // phones ask for ActiveSync at the same place
				return "", OutlookNoProvider
			}
		}
	}
	if address == "" {
		return "", OutlookInvalidRequest
	}
	return address, nil
}

type autodiscover struct {
	XMLName  xml.Name `xml:"http://schemas.microsoft.com/exchange/autodiscover/responseschema/2006 Autodiscover"`
	Response any
}

type outlookSettings struct {
	XMLName     xml.Name          `xml:"http://schemas.microsoft.com/exchange/autodiscover/outlook/responseschema/2006a Response"`
	AccountType string            `xml:"Account>AccountType"`
	Action      string            `xml:"Account>Action"`
	Protocols   []outlookProtocol `xml:"Account>Protocol"`
}

type outlookProtocol struct {
	Type, Server                                                  string
	Port                                                          uint16
	LoginName, DomainRequired, SPA, SSL, Encryption, AuthRequired string
}

// Outlook is the answer with the settings. It names POP3 only where there is no IMAP, lest the program choose it and empty the mailbox.
func (d Description) Outlook(address string) ([]byte, error) {
	best, err := d.Best()
	if err != nil {
		return nil, OutlookNoProvider
	}
	protocol := func(kind string, s Server) outlookProtocol {
		return outlookProtocol{Type: kind, Server: d.Host, Port: s.Port, LoginName: address, DomainRequired: "off", SPA: "off", SSL: "on",
			Encryption: either(s.StartTLS, "TLS", "SSL"), AuthRequired: "on"}
	}
	return document(autodiscover{Response: outlookSettings{AccountType: "email", Action: "settings",
		Protocols: []outlookProtocol{protocol(either(best.POP3, "POP3", "IMAP"), best.Incoming), protocol("SMTP", best.Outgoing)}}})
}

// Document is the answer that tells the error, with status 200 like any other.
func (e OutlookError) Document(now time.Time) ([]byte, error) {
	type failure struct {
		Time               string `xml:",attr"`
		ID                 uint32 `xml:"Id,attr"`
		ErrorCode          int
		Message, DebugData string
	}
	return document(autodiscover{Response: struct{ Error failure }{failure{Time: now.UTC().Format(time.TimeOnly), ErrorCode: int(e), Message: e.Error()}}})
}
