package renewal

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/health"
	"github.com/quorumail/quorumail/ops/seal"
	storerecord "github.com/quorumail/quorumail/store/record"
)

const (
	showTimeout = 2 * time.Second // after which this node's copy has to do
	// toldFailures is after how many failed orders a renewal is a finding: servers have their hiccups.
	toldFailures = 4
	keysLost     = "the ACME keys were encrypted with a different " + seal.File + "; to generate new keys, run: quorumail certificate on"
)

// Show tells how things are. It works without a majority.
func (s *Service) Show(ctx context.Context, _ admin.Empty) (admin.ClientCertificate, error) {
	_ = storerecord.BarrierWithin(ctx, showTimeout, s.cfg.Store)
	r, err := s.local()
	if err != nil {
		return admin.ClientCertificate{}, err
	}
	s.shown.expire()
	return s.report(r)
}

func (s *Service) report(r *record) (admin.ClientCertificate, error) {
	out := admin.ClientCertificate{On: r.On, Server: r.Server, Account: r.Account, Error: r.Error}
	out.Origin, out.Until = s.cfg.Shown()
	for _, k := range r.keys() {
		out.TLSA = append(out.TLSA, k.tlsa())
	}
	if r.leaf != nil {
		out.Issued = admin.IssuedCertificate{Issuer: oneLine(r.leaf.Issuer.String()), Serial: r.leaf.SerialNumber.Text(16), Until: r.leaf.NotAfter}
	}
	if r.Stolen != nil {
		out.Revoking = admin.Revocation{Serial: r.Stolen.leaf.SerialNumber.Text(16), Shown: r.exposed(), Error: r.Stolen.Error}
		out.Working = !r.exposed() && r.Stolen.Error == ""
	}
	if !r.On {
		return out, nil
	}
	wanted, surplus, err := s.wanted(r)
	if err != nil {
		return out, err
	}
	for _, n := range wanted {
		out.Names = append(out.Names, r.describeName(n))
	}
	for _, n := range surplus {
		out.Names = append(out.Names, admin.CertifiedName{Name: n.Host, Needed: n.Needed, Certified: r.certifies(n.Host),
			Trouble: fmt.Sprintf("a certificate can have at most %d names; exclude some with tls.acme_skip", r.room())})
	}
	j, found := r.next(wanted, s.cfg.Now())
	switch out.Issued.Renews = r.RenewAt; {
	case s.keysLost(r):
		out.Error = keysLost
	case !found && r.Error != "":
		out.Error = "" // it was a trial that failed, which its names tell, or what failed is wanted no more
	case found && (r.Error != "" || s.cfg.Now().Before(r.LimitedUntil)):
		out.Error, out.NextTry = cmp.Or(r.Error, "the ACME server asked to retry later"), r.earliest(j)
	default:
		out.Working = out.Working || found
	}
	return out, nil
}

func (r *record) describeName(n Name) admin.CertifiedName {
	state := r.Names[n.Host]
	out := admin.CertifiedName{Name: n.Host, Needed: n.Needed, Certified: r.certifies(n.Host), Challenge: state.Works}
	if state.Troubled && state.Rounds > 0 { // in the first round another challenge may still pass
		out.Trouble, out.NextTry = strings.Join(state.Causes, "; "), state.RetryAt
	}
	return out
}

// Findings are the same at every node.
func (s *Service) Findings() (out []health.Finding) {
	r, err := s.local()
	if err != nil || !r.On && r.Stolen == nil { // a state that cannot be read is a finding of its own
		return nil
	}
	report, err := s.report(r)
	if err != nil {
		return nil
	}
	if report.Error != "" && (r.leaf == nil || r.Failures >= toldFailures || report.Error == keysLost || s.cfg.Now().Before(r.LimitedUntil)) {
		out = append(out, health.OrderFails(report.Error))
	}
	if v := report.Revoking; v.Error != "" || v.Shown && !report.Working {
		out = append(out, health.NotRevoked(v.Serial, v.Error))
	}
	var spare []string
	var cause string
	for _, n := range report.Names {
		switch {
		case n.Trouble == "":
		case n.Needed:
			out = append(out, health.NameNotValidated(n.Name, n.Trouble, n.Certified))
		default:
			spare, cause = append(spare, n.Name), cmp.Or(cause, n.Trouble)
		}
	}
	return append(out, health.NamesLeftOut(spare, cause)...)
}
