package setup

import (
	"cmp"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/url"
	"strings"

	"github.com/quorumail/quorumail/protocol/autoconfig"
	"github.com/quorumail/quorumail/protocol/smtp"
)

const (
	xmlType         = "text/xml; charset=utf-8"
	maxRequestBytes = 16 << 10
)

func (s *Service) thunderbird(w http.ResponseWriter, r *http.Request) error {
	address := parameter(r, "emailaddress")
	name := strings.TrimPrefix(strings.ToLower((&url.URL{Host: r.Host}).Hostname()), "autoconfig.")
	at := strings.LastIndexByte(address, '@')
	if at >= 0 {
		name = address[at+1:]
	}
	var domain string
	if parsed, err := smtp.ParseDomain(name); err == nil && s.Accounts.HasDomain(parsed) {
		domain, _ = smtp.ASCIIDomain(parsed) // it was parsed
	} else if at >= 0 {
		return errForeign
	}
	body, err := s.Describe().Thunderbird(domain)
	if err != nil {
		return err
	}
	return send(w, http.StatusOK, xmlType, body)
}

func (s *Service) outlook(w http.ResponseWriter, r *http.Request) error {
	body, err := s.outlookSettings(http.MaxBytesReader(w, r.Body, maxRequestBytes))
	if code, ok := errors.AsType[autoconfig.OutlookError](err); ok {
		body, err = code.Document(s.Now())
	}
	if err != nil {
		return err
	}
	return send(w, http.StatusOK, xmlType, body)
}

func (s *Service) outlookSettings(request io.Reader) ([]byte, error) {
	raw, err := io.ReadAll(request)
	if err != nil {
		return nil, autoconfig.OutlookInvalidRequest
	}
	text, err := autoconfig.ParseOutlook(raw)
	if err != nil {
		return nil, err
	}
	address, err := s.ownAddress(text)
	if err != nil {
		return nil, autoconfig.OutlookUnknownAddress
	}
	return s.Describe().Outlook(address.String())
}

// outlookJSON is Autodiscover's second version, which only says where a protocol is served. We have none of them but the first version.
func (s *Service) outlookJSON(w http.ResponseWriter, r *http.Request) error {
	const protocol = "AutodiscoverV1"
	status, answer := http.StatusOK, map[string]string{"Protocol": protocol, "Url": cmp.Or(s.Describe().Web, "https://"+r.Host) + outlookPath}
	if !strings.EqualFold(cmp.Or(parameter(r, "protocol"), protocol), protocol) {
		status, answer = http.StatusBadRequest, map[string]string{"ErrorCode": "InvalidProtocol", "ErrorMessage": "This server supports only the protocol '" + protocol + "'."}
	}
	body, err := json.Marshal(answer)
	if err != nil {
		return err
	}
	return send(w, status, "application/json; charset=utf-8", body)
}

func (s *Service) profile(w http.ResponseWriter, r *http.Request) error {
	user, err := s.user(r)
	if err != nil {
		return err
	}
	signer, err := s.Certificate(nil)
	if err != nil {
		return err
	}
	body, err := s.Describe().Apple(user, signer)
	if err != nil {
		return err
	}
	w.Header().Set("Content-Disposition", `attachment; filename="mail.mobileconfig"`)
	return send(w, http.StatusOK, "application/x-apple-aspen-config", body)
}

// user is whom a request names by a key, by an address, or not at all.
func (s *Service) user(r *http.Request) (autoconfig.User, error) {
	if key := r.URL.Query().Get("key"); key != "" {
		return s.redeem(r.Context(), key)
	}
	text := cmp.Or(parameter(r, "address"), parameter(r, "emailaddress"))
	if text == "" {
		return autoconfig.User{}, nil
	}
	address, err := s.ownAddress(text)
	if err != nil {
		return autoconfig.User{}, err
	}
	return autoconfig.User{Address: address.String()}, nil
}
