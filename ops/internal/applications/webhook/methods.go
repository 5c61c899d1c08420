package webhook

import (
	"cmp"
	"context"
	"strings"

	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/seal"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// Register adds the methods to the admin API.
func (s *Service) Register(server *admin.Server) {
	server.DescribeResource(Resource)
	server.Describe(
		admin.Method{Name: "webhook.rotate", Summary: "Replace a webhook's signing secret", Who: admin.SiteAdmins, Logged: "name overlap", Needs: admin.JustLoggedIn},
		admin.Method{Name: "webhook.test", Summary: "Send a test event to a webhook", Who: admin.SiteAdmins, Logged: "name"})
	admin.Handle(server, "webhook.list", s.list)
	admin.Handle(server, "webhook.show", s.show)
	admin.Handle(server, "webhook.add", s.add)
	admin.Handle(server, "webhook.set", s.set)
	admin.Handle(server, "webhook.rotate", s.rotate)
	admin.Handle(server, "webhook.test", s.test)
	admin.Handle(server, "webhook.remove", s.remove)
}

var validName = lazy.Regexp(`^[a-z0-9][a-z0-9._-]{0,63}$`)

// parseName does not quote a bad name, which may be a URL in the wrong place.
func parseName(text string) (string, error) {
	name := strings.ToLower(strings.TrimSpace(text))
	if !validName().MatchString(name) {
		return "", store.Errorf(store.ErrInvalid, `a webhook's name has 1 to 64 letters, digits, ".", "_" or "-", and starts with a letter or digit`)
	}
	return name, nil
}

// read calls f with a view that shows every acknowledged write.
func (s *Service) read(ctx context.Context, f func(*state.View, []*storepb.Webhook) error) error {
	if err := record.BarrierWithin(ctx, storeTimeout, s.Store); err != nil {
		return err
	}
	v := s.Store.View()
	defer v.Close()
	hooks, err := v.Webhooks()
	if err != nil {
		return err
	}
	return f(v, hooks)
}

// withWebhook is read for one webhook.
func (s *Service) withWebhook(ctx context.Context, name string, f func(*state.View, *storepb.Webhook) error) error {
	name, err := parseName(name)
	if err != nil {
		return err
	}
	return s.read(ctx, func(v *state.View, hooks []*storepb.Webhook) error {
		for _, h := range hooks {
			if h.Name == name {
				return f(v, h)
			}
		}
		return store.Errorf(store.ErrNotFound, "there is no webhook named %s", name)
	})
}

// save stores and describes a webhook. A secret that is not nil becomes its signing secret.
func (s *Service) save(ctx context.Context, v *state.View, h *storepb.Webhook, secret []byte) (admin.MailWebhook, error) {
	h.ChangedBy = admin.CallerOf(ctx).Name
	out, err := describe(v, h)
	if err == nil && secret != nil {
		out.Secret = formatSecret(secret)
		h.SealedSecret, err = s.Sealer.Seal(secretSealName(h), secret)
	}
	if err != nil {
		return admin.MailWebhook{}, err
	}
	return out, s.propose(ctx, &storepb.Command{Op: &storepb.Command_PutWebhook{PutWebhook: &storepb.PutWebhook{Hook: h}}})
}

func (s *Service) list(ctx context.Context, _ admin.Empty) (list []admin.MailWebhook, err error) {
	err = s.read(ctx, func(v *state.View, hooks []*storepb.Webhook) (err error) {
		list = make([]admin.MailWebhook, len(hooks))
		for i := 0; i < len(hooks) && err == nil; i++ {
			list[i], err = describe(v, hooks[i])
		}
		return err
	})
	return list, err
}

func (s *Service) show(ctx context.Context, r admin.MailWebhookName) (out admin.MailWebhook, err error) {
	err = s.withWebhook(ctx, r.Name, func(v *state.View, h *storepb.Webhook) (err error) {
		out, err = describe(v, h)
		return err
	})
	return out, err
}

func (s *Service) add(ctx context.Context, r admin.MailWebhookRequest) (out admin.MailWebhook, err error) {
	h := &storepb.Webhook{Types: eventTypes, MaxBacklog: state.MaxWebhookBacklog}
	if h.Name, err = parseName(r.Name); err != nil {
		return out, err
	}
	if r.URL == nil {
		return out, store.Errorf(store.ErrInvalid, "a webhook needs a URL")
	}
	err = s.read(ctx, func(v *state.View, _ []*storepb.Webhook) (err error) {
		if err = s.configure(ctx, v, h, r); err == nil {
			out, err = s.save(ctx, v, h, seal.RandomKey())
		}
		return err
	})
	return out, err
}

func (s *Service) set(ctx context.Context, r admin.MailWebhookRequest) (out admin.MailWebhook, err error) {
	err = s.withWebhook(ctx, r.Name, func(v *state.View, h *storepb.Webhook) (err error) {
		if err = s.configure(ctx, v, h, r); err == nil {
			out, err = s.save(ctx, v, h, nil)
		}
		return err
	})
	return out, err
}

func (s *Service) rotate(ctx context.Context, r admin.MailWebhookRotation) (out admin.MailWebhook, err error) {
	overlap, err := store.ParseDuration(cmp.Or(r.Overlap, "24h"))
	if err != nil {
		return out, store.Errorf(store.ErrInvalid, "overlap: %v", err)
	}
	secret := seal.RandomKey()
	if r.Secret != "" {
		if secret, err = parseSecret(r.Secret); err != nil {
			return out, err
		}
	}
	err = s.withWebhook(ctx, r.Name, func(v *state.View, h *storepb.Webhook) (err error) {
		h.SealedOldSecret, h.OldSecretUntilUnixMs = nil, 0
		if overlap > 0 {
			h.SealedOldSecret, h.OldSecretUntilUnixMs = h.SealedSecret, s.Now().Add(overlap).UnixMilli()
		}
		out, err = s.save(ctx, v, h, secret)
		return err
	})
	return out, err
}

// test sends from this node and bypasses the backlog, so it also works for a paused webhook.
func (s *Service) test(ctx context.Context, r admin.MailWebhookName) (out admin.MailWebhookTest, err error) {
	err = s.withWebhook(ctx, r.Name, func(_ *state.View, h *storepb.Webhook) error {
		p := testPayload(h.Name, s.Now())
		to, err := s.openEndpoint(h)
		res := response{err: err}
		if err == nil {
			defer to.close()
			res = to.post(ctx, p, s.Now())
		}
		out = admin.MailWebhookTest{EventID: p.ID, Status: res.status, Error: res.errorText()}
		return nil
	})
	return out, err
}

func (s *Service) remove(ctx context.Context, r admin.MailWebhookName) (admin.Empty, error) {
	return admin.Empty{}, s.withWebhook(ctx, r.Name, func(_ *state.View, h *storepb.Webhook) error {
		return s.propose(ctx, &storepb.Command{Op: &storepb.Command_RemoveWebhook{RemoveWebhook: &storepb.RemoveWebhook{Id: h.Id}}})
	})
}
