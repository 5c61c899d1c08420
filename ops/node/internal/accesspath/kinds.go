package accesspath

import (
	"context"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/authority"
	"github.com/quorumail/quorumail/ops/node/internal/urlkeys"
	"github.com/quorumail/quorumail/protocol/jmap/push"
	"github.com/quorumail/quorumail/protocol/web/access"
	"github.com/quorumail/quorumail/store/calstore"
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
	// droppedMemos is the kind of its memos if a restore ends it. A restore keeps what users and
	// their mail clients need to go on working.
	droppedMemos string
	// parallel says that its paths do not share a record, so that many can be ended at once.
	parallel bool
}

// kinds returns the list in the order of ending. The password comes first: without it no session,
// token or passkey is accepted, and no new credential can be created. App passwords follow, after
// which nobody is logged in who could restore the rest.
func kinds() []kind {
	return []kind{
		{name: "password", find: findPassword, end: (*List).endPassword},
		{name: "single_sign_on", find: findSingleSignOn, end: (*List).blockSingleSignOn},
		{name: "app_password", find: findAppPasswords, end: (*List).removeCredential, parallel: true},
		{name: "session", find: findSessions, end: (*List).revokeGrant, parallel: true, endedBy: Suspension | Removal, droppedMemos: access.SessionMemos},
		{name: "token", find: findTokens, end: (*List).revokeGrant, parallel: true},
		{name: "token", find: findSendTokens, end: (*List).revokeGrant, parallel: true, droppedMemos: access.SendTokenMemos},
		{name: "admin_token", find: findAdminTokens, end: (*List).revokeAdminToken, parallel: true, endedBy: Removal | ownerRequest, droppedMemos: authority.TokenMemos},
		{name: "passkey", find: findPasskeys, end: (*List).resetFactors},
		{name: "authenticator_app", find: findAuthenticatorApp, end: (*List).resetFactors},
		{name: "recovery_codes", find: findRecoveryCodes, end: (*List).resetFactors},
		{name: "recovery_address", find: findRecoveryAddress, end: (*List).removeRecoveryAddress, endedBy: Removal},
		{name: "reset_links", find: findResetLinks, end: (*List).revokeResetLinks, endedBy: Suspension | Removal, droppedMemos: access.ResetLinkMemos},
		{name: "forwarding", find: findForwarding, end: (*List).endForwarding, endedBy: ownerRequest},
		{name: "script", find: findScripts, end: (*List).disableScript, endedBy: ownerRequest},
		{name: "scheduled_mail", find: findScheduledMail, end: (*List).cancelScheduledMail, endedBy: ownerRequest},
		{name: "share", find: findShares, end: (*List).endShare, parallel: true, endedBy: ownerRequest},
		{name: "calendar_share", find: findCalendarShares, end: (*List).endCalendarShare, endedBy: ownerRequest},
		{name: "calendar_link", find: findCalendarLinks, end: (*List).endCalendarLink, parallel: true, endedBy: Suspension | Removal | ownerRequest, droppedMemos: calstore.Links.Kind},
		{name: "identity", find: findIdentities, end: (*List).clearIdentity, endedBy: ownerRequest},
		{name: "push_subscription", find: findPushSubscriptions, end: (*List).unsubscribe, endedBy: Suspension | Removal | ownerRequest, droppedMemos: push.MemoKind},
		{name: "fetch_source", find: findFetchSources, end: (*List).stopFetchSource, endedBy: Suspension | Removal | ownerRequest},
		{name: "imap_urls", find: findIMAPURLs, end: (*List).revokeIMAPURLs, endedBy: Suspension | Removal | ownerRequest, droppedMemos: urlkeys.MemoKind},
	}
}

// kindsEndedBy returns the kinds that an event ends.
func kindsEndedBy(e Event) (list []kind) {
	for _, k := range kinds() {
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

// each converts a list to paths.
func each[T any](list []T, convert func(T) path) (paths []path) {
	for _, item := range list {
		paths = append(paths, convert(item))
	}
	return paths
}
