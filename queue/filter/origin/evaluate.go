package origin

import (
	"context"
	"slices"
	"sync"

	"github.com/quorumail/quorumail/protocol/dmarc"
)

// evaluate judges by each author's policy; the worst result counts. It has a time of its own, and asks about all authors at once: else a forger
// could use the time up with silent name servers of his.
func (c *Checker) evaluate(ctx context.Context, f *Findings, a authors) {
	ctx, cancel := context.WithTimeout(ctx, c.cfg.Time)
	defer cancel()
	v, results := f.verified(), make([]dmarc.Result, len(a.domains))
	var others sync.WaitGroup
	for i, domain := range slices.Backward(a.domains) {
		one := func() { results[i] = dmarc.Evaluate(ctx, Texts{c.cfg.Resolver}, domain, v) }
		if i > 0 {
			others.Go(one)
		} else {
			one()
		}
	}
	others.Wait()
	for i, r := range results {
		if i == 0 || severity(r) > severity(f.DMARC) {
			f.Author, f.DMARC = a.domains[i], r
		}
		f.Impostor = f.Impostor || c.isImpostor(a.domains[i], r, v)
	}
	f.Unclear, f.authors = a.unclear, len(a.domains)
	if unclear := (dmarc.Result{Value: "permerror", Policy: a.policy}); a.unclear != "" && severity(unclear) > severity(f.DMARC) {
		f.DMARC = unclear
	}
	if a.unclear == "" && len(a.domains) == 1 && (f.DMARC.Value == "fail" || f.Impostor) {
		f.believeForwarders(c.cfg.Forwarders())
	}
}

// How bad a result of DMARC is.
const (
	passed = iota
	unproven
	failed
	toQuarantine
	toReject
)

func severity(r dmarc.Result) int {
	switch {
	case r.Value == "pass":
		return passed
	case r.Value != "fail" && r.Value != "permerror":
		return unproven
	case r.Policy == dmarc.Reject:
		return toReject
	case r.Policy == dmarc.Quarantine:
		return toQuarantine
	}
	return failed
}

func (f *Findings) verified() (v dmarc.Verified) {
	switch f.SPF.Value {
	case "pass":
		v.SPF = f.ForSPF
	case "temperror":
		v.UnsureSPF = f.ForSPF
	}
	for _, r := range f.DKIM {
		switch r.Value {
		case "pass":
			v.DKIM = append(v.DKIM, r.Domain)
		case "temperror":
			v.UnsureDKIM = append(v.UnsureDKIM, r.Domain)
		}
	}
	return v
}

// isImpostor tells whether an author is of this site and nothing vouches for him. Where our own names begin is known without a record.
func (c *Checker) isImpostor(author string, r dmarc.Result, v dmarc.Verified) bool {
	if r.Value == "pass" {
		return false
	}
	own := enclosing(c.cfg.Names(), author)
	vouching := slices.Concat(v.DKIM, v.UnsureDKIM, []string{v.SPF, v.UnsureSPF})
	return own != "" && (r.Value == "fail" || !slices.ContainsFunc(vouching, func(d string) bool { return dmarc.Within(d, own) }))
}

// believeForwarders looks for a listed forwarder who found the message genuine when it came to him: a list seals a forger's mail, too. All who had it
// after him must be listed as well, since each of them could have put another text under his seal.
func (f *Findings) believeForwarders(listed []string) {
	for _, hop := range slices.Backward(f.ARC.Hops) {
		if !f.ARC.SignsAuthor || !slices.Contains(listed, hop.Domain) {
			return
		}
		if !proves(hop.Results, f.Author) {
			continue
		}
		if f.ARC.Value == "pass" {
			f.Forwarder, f.Impostor = hop.Domain, false
		} else if slices.Contains(listed, f.ARC.Unanswered) {
			f.DMARC.Value = "temperror"
		}
		return
	}
}
