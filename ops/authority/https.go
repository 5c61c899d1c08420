package authority

import (
	"cmp"
	"errors"
	"fmt"
	"mime"
	"net/http"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/logging"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/protocol/web"
	"github.com/quorumail/quorumail/protocol/web/access"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
)

// Serve answers below /admin/v1/ on the HTTPS port.
func (a *Authority) Serve(w http.ResponseWriter, r *http.Request, visitor web.Visitor) {
	method := strings.TrimPrefix(r.URL.Path, admin.RemotePath)
	if r.Method == http.MethodGet && method == admin.DescriptionFile {
		method = "openapi"
	} else if r.Method != http.MethodPost {
		w.Header().Set("Allow", http.MethodPost)
		http.Error(w, "API methods must be called with POST", http.StatusMethodNotAllowed)
		return
	}
	identify := a.bySession
	if r.Header.Get("Authorization") != "" {
		identify = a.byToken
	}
	caller, err := identify(r, visitor)
	if err == nil {
		caller.Scope, err = a.withAliasDomains(caller.Scope)
	}
	if errors.Is(err, admin.ErrNoLogin) {
		w.Header().Set("WWW-Authenticate", `Bearer realm="admin"`)
	}
	if err != nil {
		admin.Refuse(w, err)
		return
	}
	visitor.Admit(caller.Account)
	caller.From = visitor.Remote.String()
	ctx := withTrustCache(admin.WithCaller(r.Context(), caller))
	if !caller.Site {
		caller.GetsOthersMail = a.getsOthersMail(ctx)
	}
	a.cfg.Server.Answer(w, r.WithContext(ctx), caller, method)
}

func (a *Authority) bySession(r *http.Request, visitor web.Visitor) (none admin.Caller, err error) {
	who, err := visitor.Session()
	if errors.Is(err, store.ErrDenied) {
		err = i18n.Errorf(admin.ErrNoLogin, "authority.not-logged-in", "not logged in: log in to webmail, or send a token from \"quorumail token add\"")
	}
	if err != nil {
		return none, err
	}
	// Package web has refused what a browser says to come from another site. One that says nothing still cannot send these from there.
	if kind, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type")); r.Method == http.MethodPost && kind != "application/json" && r.Header.Get(admin.RequestHeader) == "" {
		return none, admin.Denied("a request with a session cookie requires Content-Type: application/json")
	}
	auditor, err := a.auditorNow(who.Account)
	if err != nil {
		return none, err
	}
	role, err := a.roleNow(who)
	return admin.Caller{Name: who.Address, Via: admin.ViaSession, Scope: role, Auditor: auditor, Account: who.Account, Presence: presence(visitor, who), Recheck: func() error {
		if now, err := a.roleNow(who); err != nil || !now.Covers(role) {
			return cmp.Or(err, errRoleChanged)
		}
		return cmp.Or(a.recheckAuditor(who.Account, auditor), visitor.Check(who))
	}}, err
}

var errRoleChanged = i18n.Errorf(store.ErrDenied, "authority.role-changed", "your role has changed: reload the page")

func presence(visitor web.Visitor, who access.Login) admin.Presence {
	switch {
	case visitor.Confirmed(who.Account, who.Session):
		return admin.Confirmed
	case visitor.JustLoggedIn(who.Account, who.Session):
		return admin.JustLoggedIn
	}
	return admin.NotShown
}

func (a *Authority) roleNow(who access.Login) (admin.Scope, error) {
	v := a.cfg.Store.View()
	defer v.Close()
	if has, err := HasRole(v, who.Account); err != nil || !has {
		return admin.Scope{}, cmp.Or(err, i18n.Errorf(store.ErrDenied, "authority.not-administrator", "%s is not an administrator", who.Address))
	}
	role, err := RoleOf(v, who.Account)
	if err != nil || role == nil { // an account that is only an auditor manages nothing
		return admin.Scope{}, err
	}
	return *role, checkMappedRole(v, who)
}

func (a *Authority) byToken(r *http.Request, visitor web.Visitor) (none admin.Caller, err error) {
	defer func() {
		// Some clients send credentials only after a 401, so a request without any is not a failure.
		if errors.Is(err, admin.ErrNoLogin) && r.Header.Get("Authorization") != "" {
			logging.AuthFailure(a.cfg.Logger.With("pkg", "authority"), visitor.Remote, "admin", err)
		}
	}()
	scheme, secret, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	if secret = strings.TrimSpace(secret); !strings.EqualFold(scheme, "Bearer") || !strings.HasPrefix(secret, tokenPrefix) {
		return none, store.Errorf(admin.ErrNoLogin, "not logged in: the admin API does not accept mail passwords or mail tokens; send a token from \"quorumail token add\"")
	}
	if err := a.barrier(r.Context()); err != nil {
		return none, err
	}
	t, err := a.tokenNow(secret)
	if err != nil {
		a.cfg.Logger.Info("rejected an admin token", "pkg", "authority", "client", visitor.Remote, "err", err)
		return none, err
	}
	var auditor *admin.Scope
	if t.Auditor {
		auditor, err = a.auditorNow(t.Account)
	}
	return admin.Caller{Name: fmt.Sprintf("token %s of %s", t.Name, t.Maker), Via: admin.ViaToken, Scope: t.Scope, Auditor: auditor, Account: t.Account,
		Recheck: func() error { _, err := a.tokenNow(secret); return err }}, err
}

func (a *Authority) tokenNow(secret string) (t token, err error) {
	v := a.cfg.Store.View()
	defer v.Close()
	row, err := tokenTable.Get(v, record.Site, hashOf(secret))
	if err != nil || !row.Exists() {
		return t, cmp.Or(err, store.Errorf(admin.ErrNoLogin, "not logged in: the token is invalid or was revoked"))
	}
	t = row.Value
	trouble, err := t.trouble(v, a.cfg.Now())
	if err == nil && trouble != "" {
		err = store.Errorf(admin.ErrNoLogin, "not logged in: the token is no longer valid: %s", trouble)
	}
	return t, err
}
