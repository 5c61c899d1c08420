package directory

import (
	"context"
	"net/netip"

	"github.com/quorumail/quorumail/protocol/imap/imapd"
	"github.com/quorumail/quorumail/protocol/pop3/pop3d"
	"github.com/quorumail/quorumail/protocol/sasl"
	"github.com/quorumail/quorumail/protocol/sieve/managesieved"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/protocol/smtp/smtpd"
	"github.com/quorumail/quorumail/store"
)

// IMAPAuth is the directory as imapd asks it.
func (d *Directory) IMAPAuth() imapd.SCRAMAuth { return imapAuth{d} }

type imapAuth struct{ d *Directory }

// Authenticate implements imapd.Auth.
func (a imapAuth) Authenticate(ctx context.Context, remote netip.Addr, user, password string) (imapd.Identity, error) {
	id, err := a.d.Authenticate(ctx, Origin{remote, "imap"}, user, password)
	return imapd.Identity{Account: id.Account, Address: id.Address}, err
}

// SCRAMParameters implements imapd.SCRAMAuth.
func (a imapAuth) SCRAMParameters(ctx context.Context, user string) ([]byte, int, error) {
	return a.d.SCRAMParameters(ctx, user)
}

// FinishSCRAM implements imapd.SCRAMAuth.
func (a imapAuth) FinishSCRAM(ctx context.Context, remote netip.Addr, user string, proves func(sasl.SCRAM) bool) (imapd.Identity, error) {
	id, err := a.d.FinishSCRAM(ctx, Origin{remote, "imap"}, user, proves)
	return imapd.Identity{Account: id.Account, Address: id.Address}, err
}

// ManageSieveAuth is the directory as managesieved asks it.
func (d *Directory) ManageSieveAuth() managesieved.Auth { return manageSieveAuth{d} }

type manageSieveAuth struct{ *Directory }

// Authenticate implements managesieved.Auth.
func (a manageSieveAuth) Authenticate(ctx context.Context, remote netip.Addr, user, password string) (managesieved.Identity, error) {
	id, err := a.Directory.Authenticate(ctx, Origin{remote, "managesieve"}, user, password)
	return managesieved.Identity{Account: id.Account, Address: id.Address}, err
}

// FinishSCRAM implements managesieved.Auth.
func (a manageSieveAuth) FinishSCRAM(ctx context.Context, remote netip.Addr, user string, proves func(sasl.SCRAM) bool) (managesieved.Identity, error) {
	id, err := a.Directory.FinishSCRAM(ctx, Origin{remote, "managesieve"}, user, proves)
	return managesieved.Identity{Account: id.Account, Address: id.Address}, err
}

// POP3Auth is the directory as pop3d asks it.
func (d *Directory) POP3Auth() pop3d.Auth { return pop3Auth{d} }

type pop3Auth struct{ d *Directory }

// Authenticate implements pop3d.Auth.
func (a pop3Auth) Authenticate(ctx context.Context, remote netip.Addr, user, password string) (pop3d.Identity, error) {
	id, err := a.d.Authenticate(ctx, Origin{remote, "pop3"}, user, password)
	return pop3d.Identity{Account: id.Account, Address: id.Address}, err
}

// SCRAMParameters implements pop3d.Auth.
func (a pop3Auth) SCRAMParameters(ctx context.Context, user string) ([]byte, int, error) {
	return a.d.SCRAMParameters(ctx, user)
}

// FinishSCRAM implements pop3d.Auth.
func (a pop3Auth) FinishSCRAM(ctx context.Context, remote netip.Addr, user string, proves func(sasl.SCRAM) bool) (pop3d.Identity, error) {
	id, err := a.d.FinishSCRAM(ctx, Origin{remote, "pop3"}, user, proves)
	return pop3d.Identity{Account: id.Account, Address: id.Address}, err
}

// SMTPAuth is the directory as smtpd asks it.
func (d *Directory) SMTPAuth() smtpd.Auth { return smtpAuth{d} }

type smtpAuth struct{ d *Directory }

// Authenticate implements smtpd.Auth.
func (a smtpAuth) Authenticate(ctx context.Context, remote netip.Addr, user, password string) (smtpd.Identity, error) {
	id, err := a.d.Authenticate(ctx, Origin{remote, "smtp"}, user, password)
	return smtpd.Identity{Account: id.Account, Address: id.Address}, err
}

// SCRAMParameters implements smtpd.Auth.
func (a smtpAuth) SCRAMParameters(ctx context.Context, user string) ([]byte, int, error) {
	return a.d.SCRAMParameters(ctx, user)
}

// FinishSCRAM implements smtpd.Auth.
func (a smtpAuth) FinishSCRAM(ctx context.Context, remote netip.Addr, user string, proves func(sasl.SCRAM) bool) (smtpd.Identity, error) {
	id, err := a.d.FinishSCRAM(ctx, Origin{remote, "smtp"}, user, proves)
	return smtpd.Identity{Account: id.Account, Address: id.Address}, err
}

// MaySendAs implements smtpd.Auth.
func (a smtpAuth) MaySendAs(ctx context.Context, id store.AccountID, address smtp.Address) (bool, error) {
	return a.d.MaySendAs(ctx, id, address)
}

var _ smtpd.Resolver = (*Directory)(nil)
