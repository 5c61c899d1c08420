package imapd

import (
	"context"
	"encoding/hex"
	"errors"
	"strings"

	"github.com/quorumail/quorumail/protocol/connection"
	"github.com/quorumail/quorumail/protocol/imap"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

// beginURLAuth precedes the commands of RFC 4467, which must see what any node has acknowledged.
func (s *session) beginURLAuth(ctx context.Context) error {
	if s.cfg.URLKeys == nil {
		return bad("Command not supported")
	}
	if err := s.barrier(ctx); err != nil {
		return err
	}
	if !s.urls().Available() {
		return no(imap.CodeUnavailable, "URLAUTH is not available until the server's upgrade is finished")
	}
	return nil
}

// genURLAuth implements GENURLAUTH (RFC 4467 §7).
func (s *session) genURLAuth(ctx context.Context, cmd *imap.Command) (answer, error) {
	if err := s.beginURLAuth(ctx); err != nil {
		return answer{}, err
	}
	var urls []string
	for _, rump := range cmd.Args.(*imap.GenURLAuthArgs).Rumps {
		url, err := s.authorizeURL(ctx, rump)
		if invalid, ok := errors.AsType[*urlError](err); ok {
			return answer{}, bad("Invalid URL: " + invalid.reason)
		}
		if err != nil {
			return answer{}, err
		}
		urls = append(urls, url)
	}
	// If the password changed during the command, the keys may belong to the new password.
	if errors.Is(context.Cause(s.draining), connection.ErrRevoked) {
		code, text := s.farewell()
		return answer{}, &byeError{code, text}
	}
	s.w.GenURLAuth(urls)
	return answer{}, nil
}

func (s *session) authorizeURL(ctx context.Context, rump string) (string, error) {
	u, err := parseURL(rump)
	if err != nil {
		return "", err
	}
	p, grantee, err := s.checkRump(u)
	if err != nil {
		return "", urlLookupError(err)
	}
	ctx, cancel := context.WithTimeout(ctx, s.cfg.Limits.Barrier+s.cfg.Limits.Propose)
	defer cancel()
	key, err := s.cfg.URLKeys.EnsureKey(ctx, s.account(), p.ref())
	if errors.Is(err, store.ErrTooLarge) {
		return "", no(imap.CodeLimit, "Too many mailboxes have authorized URLs, use RESETKEY")
	}
	if err != nil {
		return "", unavailable("create a mailbox access key", err)
	}
	return rump + ":internal:" + hex.EncodeToString(urlToken(key, u, s.account(), grantee, p)), nil
}

// checkRump checks that the user may authorize a URL. It returns the URL's mailbox, and the account
// that its access identifier names.
func (s *session) checkRump(u *imap.URL) (p *place, grantee store.AccountID, err error) {
	if u.Access == "" || u.Mechanism != "" {
		return nil, 0, &urlError{"the URL must end with ;URLAUTH= and an access identifier"}
	}
	if !u.Expire.IsZero() && s.cfg.Now().After(u.Expire) {
		return nil, 0, &urlError{"the URL has expired"}
	}
	err = s.view(func(v View) error {
		if s.accountNamed(v, u.User) != s.account() {
			return &urlError{"the URL must name the user who is logged in"}
		}
		grantee = s.accountNamed(v, u.AccessUser)
		if p, err = s.find(v, u.Mailbox, store.RightRead); err != nil {
			return err
		}
		// The message must exist. URLs for future UIDs would give access to mail that is yet to come.
		_, err = messageOfURL(v, p, u)
		return err
	})
	return p, grantee, err
}

// accountNamed returns the account that a user name in a URL stands for, or 0. A URL for an unknown
// user never works, but is not refused, which would reveal who has an account (RFC 4467 §7).
func (s *session) accountNamed(v View, name string) store.AccountID {
	if name == "" {
		return 0
	}
	if strings.EqualFold(name, s.loginName) {
		return s.account()
	}
	if !strings.Contains(name, "@") {
		name += s.user.Address[strings.LastIndexByte(s.user.Address, '@'):]
	}
	address, err := smtp.ParseAddress(name)
	if err != nil {
		return 0
	}
	account, _ := v.AccountByAddress(address.Canonical())
	return store.AccountID(account.GetId())
}

// resetKey implements RESETKEY (RFC 4467 §7). It only removes keys: GENURLAUTH creates new ones.
func (s *session) resetKey(ctx context.Context, cmd *imap.Command) (ans answer, err error) {
	if err := s.beginURLAuth(ctx); err != nil {
		return answer{}, err
	}
	var mailbox state.MailboxRef
	if args := cmd.Args.(*imap.ResetKeyArgs); !args.All {
		p, err := s.mailboxHere(args.Mailbox, store.RightRead)
		if err != nil {
			return answer{}, err
		}
		mailbox, ans.code = p.ref(), imap.CodeURLMech
	}
	ctx, cancel := context.WithTimeout(ctx, s.cfg.Limits.Barrier+s.cfg.Limits.Propose)
	defer cancel()
	if err := s.cfg.URLKeys.RemoveKey(ctx, s.account(), mailbox); err != nil {
		return answer{}, unknown("remove mailbox access keys", err)
	}
	return ans, nil
}
