package ldapsource

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/directory"
	"github.com/quorumail/quorumail/ops/directory/ldapclient"
	"github.com/quorumail/quorumail/ops/directory/reconcile"
	"github.com/quorumail/quorumail/protocol/sasl"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

const (
	// trustAccepted is how long a right password works without asking the directory again.
	trustAccepted = 30 * time.Second
	// trustWrong is how long a wrong one is not tried again. Active Directory forgets failures after half an hour without any, as it is commonly
	// set; three nodes that try once in this time always leave it such a pause.
	trustWrong = 2 * time.Hour
	// maxLag is how long a server that has an older password is taken to lag. After that the directory may have been restored, and is believed.
	maxLag = 15 * time.Minute
)

// login is one check of a password.
type login struct {
	*Service
	hasher   *sasl.Hasher
	account  *storepb.Account
	password string

	src         *source
	placeholder *storepb.Credential
	last        remembered // zero: nothing is
	isLast      bool       // the password is the remembered one
	hash        string     // of the password, where it has been made
	confirmed   bool       // by the directory, just now
	version     string     // of the password when the directory last accepted it; "": unknown
}

// CheckPassword implements directory.Sources.
func (s *Service) CheckPassword(ctx context.Context, h *sasl.Hasher, a *storepb.Account, own *storepb.Credential, password string) (*storepb.Credential, error) {
	if password == "" || len(password) > sasl.MaxPasswordBytes { // a server hangs up on a huge one, and would count as down
		return nil, directory.Denial("the password is empty or too long")
	}
	if s.trusts(a.Id, own, password) {
		return own, nil
	}
	// A mail program opens several connections at once. They share one check, or an old password would count as several failures in the directory,
	// and with a new one each would end the sessions of the others.
	for {
		mine := false
		used, err, _ := s.checks.Do(fmt.Sprintf("%d %s", a.Id, password), func() (any, error) {
			mine = true
			return (&login{Service: s, hasher: h, account: a, password: password}).check(ctx)
		})
		if otherHungUp := !mine && errors.Is(err, context.Canceled); !otherHungUp {
			return used.(*storepb.Credential), err
		}
	}
}

// trusts tells whether a password was let in a moment ago.
func (s *Service) trusts(account uint64, placeholder *storepb.Credential, password string) bool {
	under, ok := s.accepted.Lookup(account, 0, password)
	return ok && under == placeholder.GetArgon2()
}

// check reads the placeholder anew: the check before it may just have replaced it.
func (l *login) check(ctx context.Context) (_ *storepb.Credential, err error) {
	if l.placeholder, err = l.Service.placeholder(l.account.Id); err != nil || l.trusts(l.account.Id, l.placeholder, l.password) {
		return l.placeholder, err
	}
	if l.src, err = l.source(l.account.Source.Directory); err != nil {
		return nil, err
	}
	if err := l.compareWithLast(ctx); err != nil {
		return nil, err
	}
	if l.failsOver(ctx) { // not added to l.accepted: the reading may already be trustAccepted old
		l.cfg.Shared.Remember(l.sharedAs(l.hash), l.password, l.version)
		return l.placeholder, nil
	}
	if err := l.decide(ctx); err != nil {
		return nil, err
	}
	if l.src.remember > 0 && l.hash != "" {
		l.cfg.Shared.Remember(l.sharedAs(l.hash), l.password, l.version)
	}
	if l.confirmed || l.last.lasts(l.cfg.Now().Add(trustAccepted), l.src.remember) {
		l.accepted.Remember(l.account.Id, 0, l.password, l.placeholder.GetArgon2())
	}
	return l.placeholder, nil
}

func (s *Service) placeholder(account uint64) (*storepb.Credential, error) {
	v := s.cfg.Store.View()
	defer v.Close()
	return reconcile.OwnCredential(v, account)
}

// compareWithLast takes one slow hash whether a password is remembered or not, as a login to any other address does.
func (l *login) compareWithLast(ctx context.Context) (err error) {
	if l.last = l.recall(l.account.Id, l.placeholder, l.src.remember); l.last.Hash == "" {
		return l.makeHash(ctx)
	}
	hash, _ := l.matching.Lookup(l.account.Id, 0, l.password)
	l.version, l.isLast = l.cfg.Shared.Match(l.sharedAs(l.last.Hash), l.password)
	if l.isLast = l.isLast || hash == l.last.Hash; !l.isLast {
		if l.isLast, err = l.hasher.Verify(ctx, l.last.Hash, l.password); l.isLast {
			l.matching.Remember(l.account.Id, 0, l.password, l.last.Hash)
		}
	}
	if l.isLast {
		l.hash = l.last.Hash
	}
	return err
}

// makeHash leaves a password without one that only the directory's rules allow. It works while the directory does.
func (l *login) makeHash(ctx context.Context) (err error) {
	if _, unfit := sasl.Prepare(l.password); unfit == nil && l.hash == "" {
		l.hash, err = l.hasher.Hash(ctx, l.password)
	}
	return err
}

func (l *login) decide(ctx context.Context) error {
	if _, down := l.src.client.Failing(); down && l.isLast {
		return nil // without waiting: Run looks for the servers
	}
	p, verdict, err := l.ask(ctx)
	switch {
	case err != nil && errors.Is(ctx.Err(), context.Canceled): // a client that hangs up must not get its password trusted
		return ctx.Err()
	case err != nil && l.isLast:
		return nil
	case err != nil && l.last.Hash != "":
		return fmt.Errorf("%w: %w", directory.ErrUnconfirmed, err)
	case err != nil:
		return fmt.Errorf("LDAP directory %s is unreachable, and no password is cached: %w", l.src.name, err)
	case verdict == ldapclient.Accepted:
		if err := l.refusePrevious(ctx, p); err != nil {
			return err
		}
		l.confirmed, l.version = true, passwordVersion(p)
		return l.accept(ctx, p)
	}
	if err := l.refuse(ctx, p, verdict); err != nil {
		l.log.Warn("failed to remove a cached LDAP password that the directory rejects", "account", l.account.Address, "err", err)
	}
	return directory.Denial(i18n.Stored("ldap.login-denied", "LDAP directory %s rejected the login: %s", l.src.name, verdict))
}

// ask leaves a part of the client's time for what follows.
func (l *login) ask(ctx context.Context) (ldapclient.Person, ldapclient.Verdict, error) {
	patience := time.Duration(len(l.src.ldap.URLs)+1) * l.src.ldap.Timeout
	if deadline, ok := ctx.Deadline(); ok {
		patience = min(patience, time.Until(deadline)*3/4)
	}
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	lags := false
	p, verdict, err := l.src.client.LogIn(ctx, l.account.Source.Entry, l.password, func(p ldapclient.Person) bool {
		lags = l.cfg.Now().Sub(p.MissedChange(l.placeholder.GetLabel())).Abs() < maxLag
		return lags || l.knownWrong(p)
	})
	if lags { // it would take the former password and refuse the new one
		err = errors.New("the responding LDAP server has not replicated the latest password change")
	}
	return p, verdict, err
}

// passwordVersion changes when a user's password does; "": the directory gives no way to tell.
func passwordVersion(p ldapclient.Person) string { return cmp.Or(p.PasswordChanged, p.Revision) }

func (l *login) knownWrong(p ldapclient.Person) bool {
	version, _ := l.wrong.Lookup(l.account.Id, l.src.revision, l.password)
	return version != "" && (version == passwordVersion(p) || p.FirstPassword) // the failure itself changes the entry's revision
}

func (l *login) accept(ctx context.Context, p ldapclient.Person) error {
	changed := p.PasswordChangedSince(l.placeholder.GetLabel()) || p.PasswordChanged == "" && l.last.Hash != "" && !l.isLast
	if changed {
		if err := l.endFormerPassword(ctx, p); err != nil {
			return err
		}
	}
	if l.src.remember > 0 && (changed || !l.isLast || l.last.stale(l.cfg.Now(), l.src.remember)) {
		if err := l.rememberPassword(ctx); err != nil {
			l.log.Warn("failed to cache LDAP password for offline login", "account", l.account.Address, "err", err)
		}
	}
	return nil
}

// refuse sees to it that a password which the directory has refused does not work while it is down, either.
func (l *login) refuse(ctx context.Context, p ldapclient.Person, verdict ldapclient.Verdict) error {
	if verdict == ldapclient.Wrong && !l.knownWrong(p) {
		l.wrong.Remember(l.account.Id, l.src.revision, l.password, passwordVersion(p))
	}
	switch {
	case !l.isLast:
		return nil
	case verdict == ldapclient.Wrong:
		return l.endFormerPassword(ctx, p)
	}
	return l.commit(ctx, cachedPasswords.Delete(store.AccountID(l.account.Id), ""))
}

// endFormerPassword ends its sessions, and makes its remembered hash unreadable.
func (l *login) endFormerPassword(ctx context.Context, p ldapclient.Person) error {
	l.placeholder = reconcile.Placeholder(p.PasswordChanged)
	return l.propose(ctx, reconcile.PutCredential(l.account.Id, l.placeholder))
}
