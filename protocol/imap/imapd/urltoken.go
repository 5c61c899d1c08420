package imapd

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"

	"github.com/quorumail/quorumail/protocol/imap"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

// URLKeys keeps the mailbox access keys of URLAUTH (RFC 4467 §2.2). Each user has one for each
// mailbox, whoever owns it, and it is the same on all nodes.
type URLKeys interface {
	// Available reports whether the cluster can use URLAUTH.
	Available() bool
	// Key returns a key as this node knows it, or store.ErrNotFound if there is no valid one.
	Key(user store.AccountID, mailbox state.MailboxRef) ([]byte, error)
	// EnsureKey returns a key, and creates it if necessary. The error is store.ErrTooLarge if the
	// user has too many.
	EnsureKey(ctx context.Context, user store.AccountID, mailbox state.MailboxRef) ([]byte, error)
	// RemoveKey removes a key. With the zero MailboxRef it removes all keys of the user.
	RemoveKey(ctx context.Context, user store.AccountID, mailbox state.MailboxRef) error
}

// A token is a version byte, the issuer's account id, and an HMAC-SHA-256, in hexadecimal. It
// identifies accounts by id, so a URL does not pass to the next owner of an address.
const (
	tokenVersion     = 1
	tokenHeaderBytes = 1 + 8
)

// namesUser reports whether a URL's access identifier restricts it to one user.
func namesUser(u *imap.URL) bool { return u.Access == imap.AccessUser || u.Access == imap.AccessSubmit }

func (p *place) ref() state.MailboxRef { return state.MailboxRef{Account: p.owner, Mailbox: p.id()} }

// urlToken returns the token that lets grantee use a URL. The grantee is ignored unless the URL
// names a user.
func urlToken(key []byte, u *imap.URL, issuer, grantee store.AccountID, p *place) []byte {
	if !namesUser(u) {
		grantee = 0
	}
	token := binary.BigEndian.AppendUint64([]byte{tokenVersion}, uint64(issuer))
	signed := binary.BigEndian.AppendUint64(nil, uint64(grantee))
	signed = binary.BigEndian.AppendUint32(signed, p.mailbox.GetUidValidity())
	mac := hmac.New(sha256.New, key)
	mac.Write(token)
	mac.Write(append(signed, u.Rump...))
	return mac.Sum(token)
}

// verifyToken checks that a user may use a URL, and that its issuer may still read its mailbox,
// which it returns. It fails with store.ErrDenied or store.ErrNotFound otherwise.
func verifyToken(v View, keys URLKeys, u *imap.URL, user store.AccountID) (*place, error) {
	token, err := hex.DecodeString(u.Token)
	if err != nil || u.Mechanism != imap.MechanismInternal || len(token) != tokenHeaderBytes+sha256.Size {
		return nil, store.ErrDenied
	}
	issuer := store.AccountID(binary.BigEndian.Uint64(token[1:]))
	p, err := findFor(v, issuer, u.Mailbox, store.RightRead)
	if err != nil {
		return nil, err
	}
	key, err := keys.Key(issuer, p.ref())
	if err != nil {
		return nil, err
	}
	if !hmac.Equal(token, urlToken(key, u, issuer, user, p)) {
		return nil, store.ErrDenied
	}
	return p, nil
}
