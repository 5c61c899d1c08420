package mailflow

import (
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/adminapi"
	"github.com/quorumail/quorumail/ops/health"
	"github.com/quorumail/quorumail/ops/seal"
)

// FilterFindings returns the problems with signing keys, routes, source addresses, scanners and the spam filter.
func (f *Flow) FilterFindings() []health.Finding {
	return slices.Concat(health.SecretsSealed.Of("", f.undecryptable()...), f.filters.scanners.findings(f.Node.Name, f.readersZone()), f.filters.spam.findings(),
		f.sourceFindings())
}

// undecryptable reports the secrets that were encrypted with another secrets key, which happens when
// a backup is restored without its key.
func (f *Flow) undecryptable() (out []string) {
	v := f.Replica.View()
	defer v.Close()
	domains, err := adminapi.UnopenedDKIM(v, f.Sealer)
	if err != nil {
		out = append(out, err.Error())
	}
	if len(domains) > 0 {
		out = append(out, i18n.Stored("mailflow.dkim-undecryptable", "the DKIM keys of %s were encrypted with a different %s, so mail from these domains is not signed: create new keys (quorumail dkim rotate DOMAIN), or restore the backup again with --secrets-key FILE",
			strings.Join(domains, ", "), seal.File))
	}
	if list := f.routes.noPassword.Load(); list != nil && len(*list) > 0 && f.Sealer.HasKey() {
		out = append(out, i18n.Stored("mailflow.route-password-undecryptable", "the passwords of the routes for %s were encrypted with a different %s: set them again (quorumail route set DOMAIN), or restore the backup again with --secrets-key FILE",
			strings.Join(*list, ", "), seal.File))
	}
	return out
}

// StoppedAccountFindings reports the accounts that an outbound limit has stopped. All nodes produce
// the same text, so each account is shown once.
func (f *Flow) StoppedAccountFindings() (out []health.Finding) {
	list, err := f.filters.outbound.Stopped()
	if err != nil {
		out = health.Unreadable.Of(f.Node.Name, "list the stopped accounts: "+err.Error())
	}
	for _, s := range list {
		out = append(out, health.AccountStopped(s.Address, s.Since.In(f.readersZone()), health.NewText(s.Message())))
	}
	return out
}

// RejectionFindings reports remote servers that reject the site's mail.
func (f *Flow) RejectionFindings() []health.Finding { return f.refusals.Findings() }

// LostBounceFindings reports failed mail whose bounce can be delivered to nobody.
func (f *Flow) LostBounceFindings() []health.Finding {
	if !f.Queue.Untold() {
		return nil
	}
	return health.NobodyTold.Of("", i18n.Stored("mailflow.bounce-lost",
		`mail could not be delivered, and neither its sender nor a postmaster can be notified: see "quorumail queue list", and create an account or alias for postmaster`))
}
