package directory

import (
	"context"
	"net/netip"

	"github.com/quorumail/quorumail/protocol/imap/imapd"
	"github.com/quorumail/quorumail/protocol/pop3/pop3d"
	"github.com/quorumail/quorumail/protocol/sasl"
	"github.com/quorumail/quorumail/protocol/sieve/managesieved"
	"github.com/quorumail/quorumail/protocol/smtp/smtpd"
)

// IMAPAuth returns the authenticator for imapd.
func (d *Directory) IMAPAuth() imapd.SCRAMAuth { return protocolAuth[imapd.Identity]{d, "imap"} }

// ManageSieveAuth returns the authenticator for managesieved.
func (d *Directory) ManageSieveAuth() managesieved.Auth {
	return protocolAuth[managesieved.Identity]{d, "managesieve"}
}

// POP3Auth returns the authenticator for pop3d.
func (d *Directory) POP3Auth() pop3d.Auth { return protocolAuth[pop3d.Identity]{d, "pop3"} }

// SMTPAuth returns the authenticator for smtpd.
func (d *Directory) SMTPAuth() smtpd.Auth { return protocolAuth[smtpd.Identity]{d, "smtp"} }

// serverIdentity is the Identity type that each server package declares.
type serverIdentity interface {
	imapd.Identity | managesieved.Identity | pop3d.Identity | smtpd.Identity
}

// protocolAuth adapts the directory to the Auth interface of one protocol's server.
type protocolAuth[I serverIdentity] struct {
	*Directory
	protocol string
}

// Authenticate verifies a password.
func (a protocolAuth[I]) Authenticate(ctx context.Context, remote netip.Addr, user, password string) (I, error) {
	id, err := a.Directory.Authenticate(ctx, Origin{remote, a.protocol}, user, password)
	return I{Account: id.Account, Address: id.Address}, err
}

// FinishSCRAM verifies a SCRAM proof.
func (a protocolAuth[I]) FinishSCRAM(ctx context.Context, remote netip.Addr, user string, proves func(sasl.SCRAM) bool) (I, error) {
	id, err := a.Directory.FinishSCRAM(ctx, Origin{remote, a.protocol}, user, proves)
	return I{Account: id.Account, Address: id.Address}, err
}

var _ smtpd.Resolver = (*Directory)(nil)
