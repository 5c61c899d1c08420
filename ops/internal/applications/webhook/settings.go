package webhook

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/tlspin"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/scope"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// maxFilterItems bounds each list, which Apply searches for every event.
const maxFilterItems = 100

var eventTypes = []string{state.MailDelivered, state.MailDeferred, state.MailBounced, state.MailReceived}

// configure validates the settings that a request has, and copies them to h.
func (s *Service) configure(ctx context.Context, v *state.View, h *storepb.Webhook, r admin.MailWebhookRequest) error {
	err := errors.Join(
		s.setEndpoint(ctx, h, r),
		setList(&h.Types, r.Events, parseEventType),
		setList(&h.Domains, r.Domains, func(text string) (string, error) { return findDomain(v, text) }),
		setList(&h.Accounts, r.Accounts, func(text string) (uint64, error) { return findAccount(v, text) }))
	if r.MaxBacklog != nil {
		h.MaxBacklog = *r.MaxBacklog
	}
	if r.Paused != nil {
		if h.Paused = ""; *r.Paused {
			h.Paused = state.PausedByAdmin
		}
	}
	if err == nil && h.Fingerprints != "" && !strings.HasPrefix(h.Endpoint, "https:") {
		return store.Errorf(store.ErrInvalid, "a certificate fingerprint needs an https URL")
	}
	return cmp.Or(err, checkLimits(h.Types, h.MaxBacklog))
}

func checkLimits(events []string, maxBacklog uint64) error {
	switch {
	case len(events) == 0:
		return store.Errorf(store.ErrInvalid, "choose at least one of the events %s", strings.Join(eventTypes, ", "))
	case maxBacklog == 0 || maxBacklog > state.MaxWebhookBacklog:
		return store.Errorf(store.ErrInvalid, "the backlog limit must be between 1 and %d events", state.MaxWebhookBacklog)
	}
	return nil
}

func (s *Service) setEndpoint(ctx context.Context, h *storepb.Webhook, r admin.MailWebhookRequest) error {
	if r.Fingerprint != nil {
		if _, err := tlspin.ParseList(*r.Fingerprint); err != nil {
			return store.Errorf(store.ErrInvalid, "%v", err)
		}
		h.Fingerprints = strings.TrimSpace(*r.Fingerprint)
	}
	if r.URL == nil {
		return nil
	}
	u, err := parseURL(*r.URL)
	if err == nil {
		err = s.checkAddress(ctx, u)
	}
	if err != nil {
		return err
	}
	h.Endpoint = u.Scheme + "://" + u.Host
	h.SealedUrl, err = s.Sealer.Seal(urlSealName(h), []byte(*r.URL))
	return err
}

// setList replaces a list by the parsed texts without duplicates, unless texts is nil.
func setList[T comparable](list *[]T, texts *[]string, parse func(string) (T, error)) error {
	if texts == nil {
		return nil
	}
	if len(*texts) > maxFilterItems {
		return store.Errorf(store.ErrTooLarge, "a webhook's filter takes at most %d entries", maxFilterItems)
	}
	*list = nil
	for _, text := range *texts {
		item, err := parse(strings.TrimSpace(text))
		if err != nil {
			return err
		}
		if !slices.Contains(*list, item) {
			*list = append(*list, item)
		}
	}
	return nil
}

func parseEventType(text string) (string, error) {
	name := strings.TrimPrefix(strings.ToLower(text), typePrefix)
	if !slices.Contains(eventTypes, name) {
		return "", store.Errorf(store.ErrInvalid, "unknown event %q: choose from %s", text, strings.Join(eventTypes, ", "))
	}
	return name, nil
}

func findDomain(v *state.View, text string) (string, error) {
	name, err := smtp.ParseDomain(strings.TrimPrefix(text, "@"))
	if err != nil {
		return "", store.Errorf(store.ErrInvalid, "cannot use the domain %q: %v", text, err)
	}
	if _, err = v.Domain(name); errors.Is(err, store.ErrNotFound) {
		err = store.Errorf(store.ErrNotFound, "the domain %s is not hosted here", name)
	}
	return name, err
}

// findAccount returns an id, so that the filter follows a rename and not a reused address.
func findAccount(v *state.View, text string) (uint64, error) {
	address, err := smtp.ParseAddress(text)
	if err != nil {
		return 0, store.Errorf(store.ErrInvalid, "cannot use the address %q: %v", text, err)
	}
	found, err := scope.Parse(v, address.Canonical())
	if store.IgnoreNotFound(err) == nil && found.Kind() != scope.KindAccount {
		err = store.Errorf(store.ErrNotFound, "there is no account %s; give an account's own address, not an alias or a group", text)
	}
	return uint64(found.AccountID()), err
}

// describe returns a webhook as administrators see it, without its secrets.
func describe(v *state.View, h *storepb.Webhook) (admin.MailWebhook, error) {
	s, err := v.WebhookStatus(h.Id)
	out := admin.MailWebhook{Name: h.Name, Endpoint: h.Endpoint, Events: h.Types, Domains: h.Domains,
		Fingerprint: h.Fingerprints, MaxBacklog: h.MaxBacklog, Paused: h.Paused, ChangedBy: h.ChangedBy,
		Backlog: s.Backlog, Sent: s.Sent, Dropped: s.Overflowed + s.Expired,
		LastSent: timeOf(s.LastSentUnixMs), LastDropped: timeOf(s.LastDroppedUnixMs),
		LastError: s.LastError, LastErrorAt: timeOf(s.LastErrorUnixMs), FailingSince: timeOf(s.FailingSinceUnixMs)}
	for _, id := range h.Accounts {
		switch a, err := v.Account(store.AccountID(id)); {
		case err == nil:
			out.Accounts = append(out.Accounts, a.Address)
		case errors.Is(err, store.ErrNotFound):
			out.Accounts = append(out.Accounts, fmt.Sprintf("(removed account %d)", id))
		default:
			return out, err
		}
	}
	return out, err
}
