package accesspath

import (
	"context"
	"slices"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/authority"
	"github.com/quorumail/quorumail/ops/internal/people/reach"
	"github.com/quorumail/quorumail/ops/moving/fetching"
	"github.com/quorumail/quorumail/ops/node/internal/urlkeys"
	"github.com/quorumail/quorumail/protocol/jmap/push"
	"github.com/quorumail/quorumail/protocol/jmap/submission"
	"github.com/quorumail/quorumail/protocol/web/access"
	"github.com/quorumail/quorumail/protocol/web/oidc"
	"github.com/quorumail/quorumail/store/calstore"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// Event is a reason to end access paths.
type Event uint8

// The events. A kind that Suspension or Removal does not end is inactive while the account is
// suspended or removed, and returns with it.
const (
	Suspension Event = 1 << iota
	Removal
	ownerRequest // on the security page
)

type path = admin.AccessPath

// kind is one sort of access path.
type kind struct {
	name string
	// find lists an account's paths. The caller fills in Kind and Account.
	find func(*state.View, *storepb.Account) ([]path, error)
	// end ends one path. It may return store.ErrNotFound if the path has ended already.
	end     func(*List, context.Context, *storepb.Account, path) error
	endedBy Event
	// table holds its paths, if they are records. Its lifecycle says whether a restore ends them.
	table record.Declaration
	// parallel says that its paths do not share a record, so that many can be ended at once.
	parallel bool
}

// kinds returns the list in the order of ending. The password comes first: without it no session,
// token or passkey is accepted, and no new credential can be created. App passwords follow, after
// which nobody is logged in who could restore the rest. Ways that have no place in this order come last.
func kinds(ways []*reach.Way) []kind {
	factors := reach.TableIn(access.Tables, "second-factor")
	list := []kind{
		{name: "password", find: findPassword, end: (*List).endPassword},
		{name: "single_sign_on", find: findSingleSignOn, end: (*List).blockSingleSignOn, table: oidc.Bindings.Declaration()},
		{name: "app_password", find: findAppPasswords, end: (*List).removeCredential, parallel: true},
		{name: "session", find: findSessions, end: (*List).revokeGrant, parallel: true, endedBy: Suspension | Removal, table: reach.TableIn(access.Tables, access.SessionMemos)},
		{name: "token", find: findTokens, end: (*List).revokeGrant, parallel: true, table: reach.TableIn(access.Tables, "web-token")},
		{name: "token", find: findSendTokens, end: (*List).revokeGrant, parallel: true, table: reach.TableIn(access.Tables, access.SendTokenMemos)},
		{name: "admin_token", find: findAdminTokens, end: (*List).revokeAdminToken, parallel: true, endedBy: Removal | ownerRequest, table: reach.TableIn(authority.Tables, authority.TokenMemos)},
		{name: "passkey", find: findPasskeys, end: (*List).resetFactors, table: factors},
		{name: "authenticator_app", find: findAuthenticatorApp, end: (*List).resetFactors, table: factors},
		{name: "recovery_codes", find: findRecoveryCodes, end: (*List).resetFactors, table: factors},
		kindOf(reach.RecoveryAddresses, Removal),
		{name: "reset_links", find: findResetLinks, end: (*List).revokeResetLinks, endedBy: Suspension | Removal, table: reach.TableIn(access.Tables, access.ResetLinkMemos)},
		kindOf(reach.Forwarding, 0),
		kindOf(reach.Scripts, 0),
		{name: "scheduled_mail", find: findScheduledMail, end: (*List).cancelScheduledMail, endedBy: ownerRequest},
		kindOf(reach.FolderShares, 0),
		kindOf(reach.CalendarShares, 0),
		{name: "calendar_link", find: findCalendarLinks, end: (*List).endCalendarLink, parallel: true, endedBy: Suspension | Removal | ownerRequest, table: calstore.Links.Declaration()},
		{name: "identity", find: findIdentities, end: (*List).clearIdentity, endedBy: ownerRequest, table: reach.TableIn(submission.Tables, "jmap-identity")},
		{name: "push_subscription", find: findPushSubscriptions, end: (*List).unsubscribe, endedBy: Suspension | Removal | ownerRequest, table: reach.TableIn(push.Tables, push.MemoKind)},
		{name: "fetch_source", find: findFetchSources, end: (*List).stopFetchSource, endedBy: Suspension | Removal | ownerRequest, table: reach.TableIn(fetching.Tables, "fetch-source")},
		{name: "imap_urls", find: findIMAPURLs, end: (*List).revokeIMAPURLs, endedBy: Suspension | Removal | ownerRequest, table: reach.TableIn(urlkeys.Tables, urlkeys.MemoKind)},
	}
	for _, w := range ways {
		if w.End != nil && !slices.ContainsFunc(list, func(k kind) bool { return k.name == w.Name }) {
			list = append(list, kindOf(w, 0))
		}
	}
	return list
}

func kindOf(w *reach.Way, endedBy Event) kind {
	if !w.OwnPage {
		endedBy |= ownerRequest
	}
	return kind{name: w.Name, find: w.Find, endedBy: endedBy, table: w.Table, parallel: w.Parallel,
		end: func(l *List, ctx context.Context, a *storepb.Account, p path) error {
			return w.End(reach.Editor{Store: l.Store, Scripts: l.Scripts, Access: l.Access}, ctx, a, p)
		}}
}

// Secures reports whether "account secure" ends paths in a table.
func (l *List) Secures(table string) bool {
	return slices.ContainsFunc(kinds(l.Reaches), func(k kind) bool { return k.table.Kind == table })
}

// kindsEndedBy returns the kinds that an event ends.
func (l *List) kindsEndedBy(e Event) (list []kind) {
	for _, k := range kinds(l.Reaches) {
		if k.endedBy&e != 0 {
			list = append(list, k)
		}
	}
	return list
}

// pathsOf lists an account's paths of this kind.
func (k kind) pathsOf(v *state.View, a *storepb.Account) ([]path, error) {
	paths, err := k.find(v, a)
	for i := range paths {
		paths[i].Kind, paths[i].Account = k.name, a.Address
	}
	return paths, err
}
