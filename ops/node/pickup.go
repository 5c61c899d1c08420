package node

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net"
	"sync"
	"time"

	"github.com/quorumail/quorumail/cluster"
	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/frontend"
	"github.com/quorumail/quorumail/ops/frontend/gateway"
	"github.com/quorumail/quorumail/ops/health"
	"github.com/quorumail/quorumail/ops/internal/applications/maildrop"
	"github.com/quorumail/quorumail/ops/node/internal/pickup"
	"github.com/quorumail/quorumail/protocol/smtp/smtpd"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// runPickup sends the mail of this machine's programs. A store node also takes that of the machines
// that cannot submit mail themselves.
func (n *node) runPickup(ctx context.Context) error {
	p := n.newPickup(n.configFile)
	p.Send, p.Queue = n.sendToStoreNode, n.listQueued
	p.SizeLimit = func() int64 { return config.SMTPMaxMessageBytes.From(n.directory.Lookup) }
	if n.role != store.RoleStore {
		return p.Run(ctx)
	}
	cfg := n.smtpConfig(smtpd.Sendmail, nil)
	server, err := smtpd.New(cfg)
	if err != nil {
		return err
	}
	receiver := &pickup.Receiver{Store: n.replica, SMTP: server, Ready: n.ready.Check, Postmaster: n.directory.PostmasterIn,
		Letters: n.mailflow.Letters(), TempDir: cfg.SpoolDir, NewRoom: cfg.SpoolRoom,
		Lifetime: func() time.Duration { return config.QueueMaxAge.From(n.directory.Lookup) }}
	n.cluster.HandleStream(pickup.Method, func(ctx context.Context, _ cluster.ServerID, c net.Conn) { receiver.Serve(ctx, c, false) })
	var frontEnds sync.WaitGroup
	defer frontEnds.Wait()
	frontEnds.Go(func() { receiver.ServeFrontEnds(ctx, n.gateway.Listen(gateway.Sendmail)) })
	p.Send = func(ctx context.Context, r pickup.Request, content *io.SectionReader) (pickup.Reply, error) {
		reply, err := receiver.Receive(ctx, r, content)
		if err != nil { // drained, or low on disk space
			if reply, err := n.sendToStoreNode(ctx, r, content); err == nil || errors.Is(err, pickup.ErrTransfer) {
				return reply, err
			}
		}
		return reply, err
	}
	return p.Run(ctx)
}

func (h *host) newPickup(configFile string) *pickup.Pickup {
	return &pickup.Pickup{Spools: func() []maildrop.Spool { return maildrop.Of(h.cfg, configFile) },
		Hostname: h.cfg.Hostname, Logger: h.log.With("pkg", "pickup")}
}

// frontEndPickup returns the pickup of a front end, which knows neither the settings nor the queue.
func (h *host) frontEndPickup(f *frontend.FrontEnd, configFile string) *pickup.Pickup {
	p := h.newPickup(configFile)
	p.SizeLimit = func() int64 { return maildrop.MaxMessageBytes }
	p.Queue = func(func(maildrop.Queued)) error { return nil }
	p.Send = func(ctx context.Context, r pickup.Request, content *io.SectionReader) (reply pickup.Reply, err error) {
		err = f.Sendmail(ctx, func(c net.Conn) (err error) {
			reply, err = pickup.Call(ctx, c, r, content)
			return err
		})
		return reply, err
	}
	return p
}

// sendToStoreNode tries the other store nodes in turn. If all fail, pickup.ErrTransfer takes
// precedence over the errors of nodes that are down.
func (n *node) sendToStoreNode(ctx context.Context, r pickup.Request, content *io.SectionReader) (reply pickup.Reply, err error) {
	err = errors.New("no store node is known")
	var transferErr error
	for _, server := range n.roster.StoreNodes() {
		if server.ID == n.id.ID {
			continue
		}
		var c net.Conn
		if c, err = n.cluster.OpenStream(ctx, server.ID, pickup.Method); err != nil {
			continue
		}
		reply, err = pickup.Call(ctx, c, r, content)
		_ = c.Close() // the reply has been read
		if err == nil {
			return reply, nil
		}
		if errors.Is(err, pickup.ErrTransfer) {
			transferErr = err
		}
	}
	return reply, cmp.Or(transferErr, err)
}

func (n *node) listQueued(each func(maildrop.Queued)) error {
	if !n.ready.ServesReaders() {
		return errors.New("the node is starting or has no quorum")
	}
	v := n.replica.View()
	defer v.Close()
	return v.QueueMessages(func(m *storepb.QueueMessage) {
		each(maildrop.Queued{ID: m.QueueId, Bytes: int64(m.RawBytes), Time: time.UnixMilli(m.ReceivedUnixMs)})
	})
}

// pickupFindings reports mail that sendmail has accepted and that does not leave the spool.
func (n *node) pickupFindings() []health.Finding {
	for _, s := range maildrop.Of(n.cfg, n.configFile) {
		if stuck, err := s.Stuck(time.Now().Add(-time.Hour)); stuck > 0 || err != nil {
			return []health.Finding{health.NewFinding(health.Warning, "sendmail.stuck", n.cfg.Name,
				i18n.New("sendmail.stuck", "local mail in %s on %s is unreadable or has waited for more than an hour", s.Path(""), n.cfg.Name),
				i18n.New("sendmail.stuck-remedy", "run `quorumail mailq` on that node and read its log; inspect and delete files named *.invalid"))}
		}
	}
	return nil
}
