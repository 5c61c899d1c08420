package node

import (
	"context"
	"errors"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/quorumail/quorumail/internal/drain"
	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/certificate"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/dnsplan"
	"github.com/quorumail/quorumail/ops/frontend"
	"github.com/quorumail/quorumail/ops/frontend/gateway"
	"github.com/quorumail/quorumail/ops/membership/join"
	"github.com/quorumail/quorumail/ops/metrics"
	"github.com/quorumail/quorumail/ops/node/internal/process"
	"github.com/quorumail/quorumail/ops/node/internal/serving"
	"github.com/quorumail/quorumail/ops/node/internal/status"
	"github.com/quorumail/quorumail/ops/node/listen"
	"github.com/quorumail/quorumail/ops/node/supervisor"
	"github.com/quorumail/quorumail/protocol/smtp"
)

// serveFrontEnd is the rest of Serve on a front end, which has none of a store node's parts.
func (h *host) serveFrontEnd(ctx context.Context, start join.Start) error {
	if err := start.EnrolFrontEnd(ctx); err != nil {
		return err
	}
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	background, stop := context.WithCancel(context.WithoutCancel(ctx))
	parts := serving.Group{Fail: fail}
	defer func() { stop(); parts.Wait() }()

	f, err := h.newFrontEnd(background, &parts)
	if err != nil {
		return err
	}
	parts.Start(background, "store nodes", f.Run)
	parts.Start(background, "sendmail pickup", h.frontEndPickup(f, start.ConfigFile).Run)
	if err := h.startFrontEndServices(background, &parts, f); err != nil {
		return err
	}
	h.supervisor.Watch(func() string { return frontEndCondition(f) }, func() supervisor.Startup { return frontEndStartup(f) })
	for f.Able() != nil {
		if !task.Sleep(ctx, 20*time.Millisecond) {
			return stopped(ctx)
		}
	}
	return errors.Join(h.serveFrontEndClients(ctx, fail, f), stopped(ctx))
}

func (h *host) newFrontEnd(ctx context.Context, parts *serving.Group) (*frontend.FrontEnd, error) {
	hostname, err := smtp.ASCIIDomain(h.cfg.Hostname)
	if err != nil {
		return nil, err
	}
	cfg := frontend.Config{Name: h.cfg.Name, Hostname: hostname, Version: h.version, DataDir: h.cfg.DataDir, Stores: config.List(h.cfg.Cluster.Stores),
		Face: dnsplan.FaceOf(h.cfg), MaxConnections: h.cfg.Limits.MaxConnections, Logger: h.log}
	if !h.cfg.TLS.Automatic() {
		files := certificate.New(certificate.Config{Node: h.cfg.Name, Cert: h.cfg.TLS.Cert, Key: h.cfg.TLS.Key, Now: time.Now, Logger: h.log})
		if err := files.Open(ctx); err != nil {
			return nil, err
		}
		parts.Start(ctx, "certificate", files.Run)
		cfg.Files = files.Get
	}
	return frontend.New(cfg)
}

// serveFrontEndClients returns when ctx and the last session have ended.
func (h *host) serveFrontEndClients(ctx context.Context, fail context.CancelCauseFunc, f *frontend.FrontEnd) error {
	sessions, end := context.WithCancel(context.WithoutCancel(ctx))
	listeners := serving.Group{Fail: fail}
	defer func() { end(); listeners.Wait() }()
	ports, open := map[string]uint16{}, []*listen.Drained(nil)
	for _, name := range slices.Sorted(maps.Keys(gateway.Listeners)) {
		address := h.cfg.Listeners.ByName()[name]
		if address == "" {
			continue
		}
		var openWhile func() bool
		if name == "https" {
			openWhile = func() bool { return f.Able() == nil }
		}
		l, err := h.ports.ListenClients(name, address, openWhile)
		if err != nil && h.cfg.Dispensable("listeners."+name) {
			h.ports.Skip(name, err)
			continue
		} else if err != nil {
			return err
		}
		if at, err := netip.ParseAddrPort(l.Addr().String()); err == nil {
			ports[name] = at.Port()
		}
		open = append(open, l)
		listeners.Start(sessions, name, func(ctx context.Context) error { return f.Serve(ctx, name, l) })
	}
	f.Listens(ports)
	h.log.Info("front end started", "pkg", "node", "node", h.cfg.Name)
	<-ctx.Done()
	f.Stop()
	time.Sleep(gateway.HelloEvery) // lets the name servers learn of the stop before the ports close
	h.ports.Sockets.RefuseGently(open)
	f.Drain(sessions, drain.DefaultLimits())
	return nil
}

func (h *host) startFrontEndServices(ctx context.Context, parts *serving.Group, f *frontend.FrontEnd) error {
	s, err := admin.New(h.cfg.DataDir, h.log)
	if err != nil {
		return err
	}
	s.Lacking = `it is a front end, which supports only "status" and "log-level". Run this command on a store node`
	process.RegisterLogLevel(s, h.level, h.log)
	status.Register(s, func(context.Context, admin.Empty) (admin.Status, error) {
		out := admin.Status{Name: h.cfg.Name, State: config.RoleFrontEnd, Ready: true, Members: []admin.Member{}, Stores: f.Stores(), Listeners: h.ports.Addresses(), Version: h.version}
		if err := f.Ready(); err != nil {
			out.Ready, out.NotReady = false, err.Error()
		}
		return out, nil
	})
	return h.startConfigured(ctx, parts, append(h.adminServices(s), service{"metrics", func(context.Context) (func(context.Context) error, error) {
		return h.serveMetrics(metrics.Config{Ready: f.Ready, Collectors: f.Metrics.Collectors(), Logger: h.log})
	}}))
}
