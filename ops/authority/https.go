package authority

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"mime"
	"net/http"
	"strings"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/protocol/web"
	"github.com/quorumail/quorumail/protocol/web/access"
	"github.com/quorumail/quorumail/store"
)

// Serve answers below /admin/v1/ on the HTTPS port.
func (a *Authority) Serve(w http.ResponseWriter, r *http.Request, visitor web.Visitor) {
	method := strings.TrimPrefix(r.URL.Path, admin.RemotePath)
	if r.Method == http.MethodGet && method == admin.DescriptionFile {
		method = "openapi"
	} else if r.Method != http.MethodPost {
		w.Header().Set("Allow", http.MethodPost)
		http.Error(w, "methods are called by POST", http.StatusMethodNotAllowed)
		return
	}
	identify := a.bySession
	if r.Header.Get("Authorization") != "" {
		identify = a.byToken
	}
	caller, err := identify(r, visitor)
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
		err = fmt.Errorf("%w: log in on the mail page, or send a token that \"quorumail token add\" has made", admin.ErrNoLogin)
	}
	if err != nil {
		return none, err
	}
	// Package web has refused what a browser says to come from another site. One that says nothing still cannot send these from there.
	if kind, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type")); r.Method == http.MethodPost && kind != "application/json" && r.Header.Get(admin.RequestHeader) == "" {
		return none, admin.Denied("a request with a cookie needs Content-Type: application/json")
	}
	role, err := a.roleNow(who)
	return admin.Caller{Name: who.Address, Via: admin.ViaSession, Scope: role, Account: who.Account, Presence: presence(visitor, who), Recheck: func() error {
		if now, err := a.roleNow(who); err != nil || !now.Covers(role) {
			return cmp.Or(err, admin.Denied("your role has changed"))
		}
		return visitor.Check(who)
	}}, err
}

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
	role, err := RoleOf(v, who.Account)
	if err != nil || role == nil {
		return admin.Scope{}, cmp.Or(err, admin.Denied("%s is no administrator", who.Address))
	}
	return *role, nil
}

func (a *Authority) byToken(r *http.Request, visitor web.Visitor) (none admin.Caller, err error) {
	scheme, secret, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	if secret = strings.TrimSpace(secret); !strings.EqualFold(scheme, "Bearer") || !strings.HasPrefix(secret, tokenPrefix) {
		return none, fmt.Errorf("%w: passwords and tokens for mail administer nothing; send a token that \"quorumail token add\" has made", admin.ErrNoLogin)
	}
	if err := a.barrier(r.Context()); err != nil {
		return none, err
	}
	t, err := a.tokenNow(secret)
	if err != nil {
		a.cfg.Logger.Info("a token was refused", "pkg", "authority", "client", visitor.Remote, "err", err)
		return none, err
	}
	return admin.Caller{Name: fmt.Sprintf("token %s of %s", t.Name, t.Maker), Via: admin.ViaToken, Scope: t.Scope, Account: t.Account,
		Recheck: func() error { _, err := a.tokenNow(secret); return err }}, nil
}

func (a *Authority) tokenNow(secret string) (t token, err error) {
	v := a.cfg.Store.View()
	defer v.Close()
	m, err := v.Memo(0, tokenKind, hashOf(secret))
	if err != nil || m == nil {
		return t, cmp.Or(err, fmt.Errorf("%w: the token is wrong, or was revoked", admin.ErrNoLogin))
	}
	if err := json.Unmarshal(m.Value, &t); err != nil {
		return t, err
	}
	trouble, err := t.trouble(v, a.cfg.Now())
	if err == nil && trouble != "" {
		err = fmt.Errorf("%w: the token is refused, for %s", admin.ErrNoLogin, trouble)
	}
	return t, err
}
