package node

import (
	"context"
	"fmt"
	"net/http"
	"path/filepath"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/admin/openapi"
	"github.com/quorumail/quorumail/ops/audit"
	"github.com/quorumail/quorumail/ops/authority"
	"github.com/quorumail/quorumail/protocol/web"
)

// administration is the Admin API, which several listeners share.
type administration struct {
	server    *admin.Server
	authority *authority.Authority
	audit     *audit.Log
}

// makeAdmin comes after all that the methods use, and before the listeners.
func (n *node) makeAdmin() error {
	s, err := admin.New(n.cfg.DataDir, n.log)
	if err != nil {
		return err
	}
	s.Memory = n.memory
	n.registerAdmin(s)
	now := func() time.Time { return n.member.now() }
	n.admin = administration{server: s, authority: authority.New(authority.Config{Server: s, Store: n.replica, Now: now, Logger: n.log,
		Postmaster: n.directory.PostmasterIn, CheckPassword: n.directory.CheckNewPassword})}
	n.admin.audit = audit.New(audit.Config{Store: n.replica, Node: n.cfg.Name, SpoolDir: filepath.Join(n.cfg.DataDir, "audit"), Now: now, Logger: n.log})
	n.admin.audit.Register(s)
	openapi.Register(s, n.version)
	return nil
}

func (n *node) openAdminSocket(context.Context) (func(context.Context) error, error) {
	address := n.cfg.Listeners.AdminSocket
	l, err := admin.Listen(address)
	if err != nil {
		return nil, fmt.Errorf("listen at listeners.admin_socket: %w", err)
	}
	n.addresses.add("admin_socket", address)
	return func(ctx context.Context) error { return n.admin.server.ServeSocket(ctx, l) }, nil
}

func (n *node) serveRemoteAdmin(w http.ResponseWriter, r *http.Request, v web.Visitor) {
	n.admin.authority.Serve(w, r, v)
}
