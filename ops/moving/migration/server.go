package migration

import (
	"cmp"
	"errors"
	"net"
	"strconv"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/linklocal"
	"github.com/quorumail/quorumail/internal/plaintext"
	"github.com/quorumail/quorumail/internal/tlspin"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/moving/remote"
	"github.com/quorumail/quorumail/store"
)

// server says how to reach the old server and how to log in there. It holds no secret.
type server struct {
	Address     string          `json:"address"` // host:port
	Security    remote.Security `json:"security"`
	Fingerprint string          `json:"fingerprint,omitempty"`
	MasterUser  string          `json:"master_user,omitempty"`
	Tenant      string          `json:"tenant,omitempty"`
	ClientID    string          `json:"client_id,omitempty"`
}

func parseServer(r admin.MigrationRequest) (server, error) {
	s := server{Security: remote.Security(r.Security), MasterUser: strings.TrimSpace(r.MasterUser),
		Tenant: strings.TrimSpace(r.Tenant), ClientID: strings.TrimSpace(r.ClientID)}
	where := strings.TrimSpace(r.Server)
	host, port, err := net.SplitHostPort(where)
	if err != nil {
		host = strings.Trim(where, "[]")
		port, _ = standardPorts(cmp.Or(s.Security, remote.TLS))
	}
	if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 || host == "" || strings.ContainsAny(host, " /@") {
		return s, i18n.Errorf(store.ErrInvalid, "migration.bad-server", "invalid server %.300q: use HOST or HOST:PORT, such as mail.example.org:993", where)
	}
	s.Address = net.JoinHostPort(host, port)
	if s.Security == "" && port == "143" {
		s.Security = remote.STARTTLS
	}
	s.Security = cmp.Or(s.Security, remote.TLS)
	if strings.TrimSpace(r.Fingerprint) != "" {
		pin, err := tlspin.Parse(r.Fingerprint)
		if err != nil {
			return s, store.Errorf(store.ErrInvalid, "fingerprint: %w", err)
		}
		s.Fingerprint = pin.String()
	}
	return s, s.check()
}

func (s server) check() error {
	switch {
	case s.Security != remote.TLS && s.Security != remote.STARTTLS && s.Security != remote.None:
		return store.Errorf(store.ErrInvalid, `security %.20q: use "tls", "starttls" or "none"`, s.Security)
	case s.Security == remote.None && s.Fingerprint != "":
		return store.Errorf(store.ErrInvalid, "a fingerprint needs TLS or STARTTLS")
	case (s.ClientID == "") != (s.Tenant == ""), s.ClientID != "" && s.MasterUser != "":
		return i18n.Errorf(store.ErrInvalid, "migration.bad-application", "to log in as an application, give a tenant and a client ID, and no master user")
	}
	return nil
}

// sharesPassword reports whether one secret opens all accounts.
func (s server) sharesPassword() bool { return s.MasterUser != "" || s.ClientID != "" }

func standardPorts(security remote.Security) (imap, pop3 string) {
	if security == remote.TLS {
		return "993", "995"
	}
	return "143", "110"
}

// maxMessageBytes bounds the leader's temporary files: each folder that is being read keeps its
// current message there. Exchange Online allows no larger messages.
const maxMessageBytes = 150 << 20

// login returns the configuration that opens one account.
func (s server) login(user, password string) remote.Config {
	var trust tlspin.Trust
	trust.Pins, _ = tlspin.ParseList(s.Fingerprint) // parseServer has checked it
	host, port, _ := net.SplitHostPort(s.Address)   // and has joined this
	c := remote.Config{Address: s.Address, Security: s.Security, TLS: trust.Config(host), User: user, Master: s.MasterUser, Password: password,
		MaxMessageBytes: maxMessageBytes, Dialer: &net.Dialer{Control: linklocal.Refuse}}
	if s.ClientID != "" {
		c.Password = ""
		c.Application = &remote.Application{TokenURL: remote.MicrosoftTokenURL(s.Tenant), ClientID: s.ClientID,
			Secret: strings.TrimSpace(password), Scope: remote.MicrosoftScope}
	}
	// An unusual IMAP port may be a tunnel. The host's POP3 port could then belong to another server.
	if imap, pop3 := standardPorts(s.Security); port == imap {
		c.POP3 = &remote.POP3{Address: net.JoinHostPort(host, pop3), Security: s.Security, TLS: c.TLS}
	}
	return c
}

// maxTextBytes bounds each stored text that comes from the old server.
const maxTextBytes = 400

func shorten(text string) string { return plaintext.Truncate(text, maxTextBytes) }

var errPasswordLost = errors.New("the stored password cannot be decrypted")

// failureOf classifies an error, so that the admin UI can say what to do about it.
func failureOf(err error) *admin.MigrationFailure {
	f := &admin.MigrationFailure{Cause: "other", Error: shorten(store.ErrorText(err))}
	rejected, untrusted := errors.AsType[*tlspin.RejectedError](err)
	_, network := errors.AsType[*net.OpError](err)
	switch {
	case untrusted:
		f.Cause, f.Error = "certificate", shorten(rejected.Error())
	case errors.Is(err, remote.ErrLoginRejected):
		f.Cause = "login"
	case errors.Is(err, store.ErrOverQuota):
		f.Cause, f.Error = "quota", "the account is over quota" // the original advises flags of the CLI
	case errors.Is(err, errPasswordLost):
		f.Cause = "password-lost"
	case network:
		f.Cause = "connection"
	}
	return f
}
