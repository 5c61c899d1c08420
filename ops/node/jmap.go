package node

import (
	"errors"

	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/protocol/jmap/blobs"
	"github.com/quorumail/quorumail/protocol/jmap/contacts"
	"github.com/quorumail/quorumail/protocol/jmap/filters"
	"github.com/quorumail/quorumail/protocol/jmap/invitations"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/protocol/jmap/mail"
	"github.com/quorumail/quorumail/protocol/jmap/quota"
	"github.com/quorumail/quorumail/store"
)

// openJMAP makes the server for JMAP of all data types.
func (n *node) openJMAP() (err error) {
	if err := n.openSubmissions(); err != nil {
		return err
	}
	modules := []jmapd.Module{
		blobs.Module(),
		contacts.Module(),
		invitations.Module(),
		mail.Module(mail.Config{Store: n.replica, Texts: n.texts, Memory: n.memory}),
		n.selfService().Module(),
		filters.Scripts(n.scripts, n.mayForward),
		filters.Vacation(n.scripts),
		n.mailflow.quarantine().Module(),
		quota.Module(),
		n.mailflow.submissions.Module(),
	}
	n.pusher = n.newPusher()
	modules = append(modules, n.pusher.Modules()...)
	n.jmap, err = jmapd.New(jmapd.Config{Store: n.replica, Modules: modules, Metrics: n.figures.jmap, Logger: n.log, Memory: n.memory,
		Revoked: func(a store.AccountID, credential string) bool {
			return errors.Is(n.access.Check(a, credential), store.ErrDenied)
		},
		MaxUploadBytes: func() int64 { return config.SMTPMaxMessageBytes.From(n.directory.Lookup) }})
	return err
}
