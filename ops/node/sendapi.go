package node

import (
	"net/http"
	"net/netip"
	"time"

	"github.com/quorumail/quorumail/ops/internal/applications/sendapi"
	"github.com/quorumail/quorumail/ops/node/identity"
	"github.com/quorumail/quorumail/protocol/smtp/smtpd"
	"github.com/quorumail/quorumail/protocol/web/access"
)

// sendHandler returns the handler of the send API, which submits mail under the same rules as JMAP.
func (n *node) sendHandler() (func(http.ResponseWriter, *http.Request, access.Login, netip.Addr), error) {
	server, err := smtpd.New(n.smtpConfig(smtpd.JMAP, nil))
	if err != nil {
		return nil, err
	}
	api := sendapi.New(sendapi.Config{Store: n.replica, SMTP: server, Memory: n.memory,
		SpoolDir: identity.Bodies(n.cfg.DataDir), Now: time.Now, Logger: n.log})
	return func(w http.ResponseWriter, r *http.Request, who access.Login, remote netip.Addr) {
		n.directory.NoteLogin(who.Account, access.Protocol(r.Context()))
		api.Serve(w, r, smtpd.Identity{Account: who.Account, Address: who.Address}, remote)
	}, nil
}
