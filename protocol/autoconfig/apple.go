package autoconfig

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/google/uuid"
	"github.com/smallstep/pkcs7"
	"howett.net/plist"
)

// Payload is what a profile and its parts have in common. Package plist leaves out an embedded type that is not exported.
type Payload struct {
	PayloadType, PayloadIdentifier, PayloadUUID, PayloadDisplayName string
	PayloadVersion                                                  int
}

type profile struct {
	Payload
	PayloadOrganization string
	PayloadContent      []any
}

type mailPayload struct {
	Payload
	EmailAccountType, EmailAccountDescription                          string
	IncomingMailServerHostName, OutgoingMailServerHostName             string
	IncomingMailServerPortNumber, OutgoingMailServerPortNumber         uint16
	IncomingMailServerUseSSL, OutgoingMailServerUseSSL                 bool // stands for STARTTLS, too
	IncomingMailServerAuthentication, OutgoingMailServerAuthentication string
	OutgoingPasswordSameAsIncomingPassword                             bool

	EmailAddress, EmailAccountName                         string `plist:",omitempty"`
	IncomingMailServerUsername, OutgoingMailServerUsername string `plist:",omitempty"`
	IncomingPassword, OutgoingPassword                     string `plist:",omitempty"`
}

type calendarPayload struct {
	Payload
	CalDAVAccountDescription, CalDAVHostName string
	CalDAVPort                               uint64
	CalDAVUseSSL                             bool
	CalDAVUsername, CalDAVPassword           string `plist:",omitempty"`
}

type contactsPayload struct {
	Payload
	CardDAVAccountDescription, CardDAVHostName string
	CardDAVPort                                uint64
	CardDAVUseSSL                              bool
	CardDAVUsername, CardDAVPassword           string `plist:",omitempty"`
}

// davPayloads names no principal, because the device finds it through /.well-known (RFC 6764 §5).
func (d Description) davPayloads(name string, u User) ([]any, error) {
	web, err := url.Parse(d.Web)
	if err != nil || d.Web == "" {
		return nil, err
	}
	port, err := strconv.ParseUint(cmp.Or(web.Port(), "443"), 10, 16)
	return []any{calendarPayload{newPayload("com.apple.caldav.account", name), name, d.Host, port, true, u.Address, u.Password},
		contactsPayload{newPayload("com.apple.carddav.account", name), name, d.Host, port, true, u.Address, u.Password}}, err
}

// Apple is a configuration profile (.mobileconfig). A device calls it verified if it trusts the signer's certificate.
func (d Description) Apple(u User, signer *tls.Certificate) ([]byte, error) {
	best, err := d.Best()
	if err != nil {
		return nil, err
	}
	name := cmp.Or(u.Address, d.Host)
	mail := mailPayload{Payload: newPayload("com.apple.mail.managed", name),
		EmailAccountType: either(best.POP3, "EmailTypePOP", "EmailTypeIMAP"), EmailAccountDescription: name, EmailAddress: u.Address, EmailAccountName: u.Name,
		IncomingMailServerHostName: d.Host, IncomingMailServerPortNumber: best.Incoming.Port, IncomingMailServerUseSSL: true,
		IncomingMailServerAuthentication: "EmailAuthPassword", IncomingMailServerUsername: u.Address, IncomingPassword: u.Password,
		OutgoingMailServerHostName: d.Host, OutgoingMailServerPortNumber: best.Outgoing.Port, OutgoingMailServerUseSSL: true,
		OutgoingMailServerAuthentication: "EmailAuthPassword", OutgoingMailServerUsername: u.Address, OutgoingPassword: u.Password,
		OutgoingPasswordSameAsIncomingPassword: true}
	dav, err := d.davPayloads(name, u)
	if err != nil {
		return nil, fmt.Errorf("write the profile: %w", err)
	}
	text, err := plist.MarshalIndent(profile{newPayload("Configuration", name), d.Host, append([]any{mail}, dav...)}, plist.XMLFormat, "\t")
	if err != nil {
		return nil, fmt.Errorf("write the profile: %w", err)
	}
	signed, err := sign(text, signer)
	if err != nil {
		return nil, fmt.Errorf("sign the profile: %w", err)
	}
	return signed, nil
}

// newPayload derives the identifier from the address, so that a second profile for it replaces the first, and one for another address does not.
func newPayload(kind, name string) Payload {
	id := strings.ToUpper(uuid.NewSHA1(uuid.NameSpaceURL, []byte(kind+":"+name)).String())
	return Payload{PayloadType: kind, PayloadIdentifier: "quorumail." + id, PayloadUUID: id, PayloadDisplayName: name, PayloadVersion: 1}
}

// sign wraps content in CMS SignedData (RFC 5652 §5), with the whole chain.
func sign(content []byte, signer *tls.Certificate) ([]byte, error) {
	chain, err := x509.ParseCertificates(slices.Concat(signer.Certificate...))
	if err != nil {
		return nil, err
	}
	data, err := pkcs7.NewSignedData(content)
	if err != nil {
		return nil, err
	}
	data.SetDigestAlgorithm(pkcs7.OIDDigestAlgorithmSHA256)
	if err := data.AddSigner(chain[0], signer.PrivateKey, pkcs7.SignerInfoConfig{}); err != nil {
		return nil, err
	}
	for _, c := range chain[1:] { // AddSignerChain would refuse a file that has them in another order
		data.AddCertificate(c)
	}
	return data.Finish()
}
