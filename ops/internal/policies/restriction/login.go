package restriction

import (
	"context"
	"net/netip"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/protocol/sasl"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
)

// Protocols lists the names that a rule can permit.
var Protocols = []string{"imap", "pop3", "smtp", "managesieve", "jmap", "webmail", "dav", "ldap"}

// protocolOf translates the names of logins and listeners where they differ from Protocols.
var protocolOf = map[string]string{"web": "webmail", "imaps": "imap", "pop3s": "pop3", "ldaps": "ldap", "submission": "smtp", "submissions": "smtp"}

// CheckLogin returns a sasl.Restricted if an account may not use a protocol from an address. The
// protocol may also be the name of a listener.
func (s *Service) CheckLogin(account store.AccountID, protocol string, remote netip.Addr) error {
	p, err := s.policy(account)
	if err != nil {
		return store.Errorf(store.ErrUnavailable, "read the account's restrictions: %w", err)
	}
	return p.checkLogin(protocol, remote)
}

func (p Policy) checkLogin(protocol string, remote netip.Addr) error {
	if name, ok := protocolOf[protocol]; ok {
		protocol = name
	}
	switch {
	case !p.PermitsProtocol(protocol):
		return refusedLogin(i18n.Stored("restriction.protocol", "Your administrator does not allow this account to use %s", protocol))
	case !p.PermitsNetwork(protocol, remote):
		return refusedLogin(i18n.Stored("restriction.network", "Your administrator does not allow this account to use %s from the IP address %s", protocol, remote.String()))
	}
	return nil
}

const (
	// watchInterval is how soon open sessions are checked after a rule has changed.
	watchInterval = time.Second
	// recheckInterval is how often they are checked anyway, for an account can also join a group.
	recheckInterval = 15 * time.Second
)

// SessionFilter reports whether a session on a listener must end.
type SessionFilter = func(listener string, account store.AccountID, remote netip.Addr) bool

// WatchSessions calls end with a filter for this node's open sessions whenever a rule may have come
// to forbid some. It returns when ctx ends.
func (s *Service) WatchSessions(ctx context.Context, end func(SessionFilter)) {
	var revision uint64
	var checked time.Time
	task.Every(ctx, watchInterval, func(context.Context) {
		count, err := ruleCount.Local(s.Store, record.Site, "")
		if err != nil || count.Value == 0 || count.Revision == revision && time.Since(checked) < recheckInterval {
			return
		}
		revision, checked = count.Revision, time.Now()
		end(s.sessionFilter())
	})
}

// sessionFilter returns a filter for one pass. It keeps a session whose policy cannot be read.
func (s *Service) sessionFilter() SessionFilter {
	known := map[store.AccountID]Policy{}
	return func(listener string, account store.AccountID, remote netip.Addr) bool {
		p, ok := known[account]
		if !ok {
			var err error
			if p, err = s.policy(account); err != nil {
				s.Logger.Warn("failed to read the restrictions of an open session", "pkg", "restriction", "err", err)
			}
			known[account] = p
		}
		refusal := p.checkLogin(listener, remote)
		if refusal != nil {
			s.Logger.Info("ending a session that a restriction forbids", "pkg", "restriction", "listener", listener, "remote", remote, "reason", refusal)
		}
		return refusal != nil
	}
}

// refusedLogin is a store.ErrDenied whose text the client may see.
func refusedLogin(why string) error { return store.Errorf(store.ErrDenied, "%w", sasl.Restricted(why)) }
