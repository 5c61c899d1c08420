package reach

import (
	"slices"
	"strings"

	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/queue/filter"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// Aliases leads from aliases, groups and mailing lists to their members.
var Aliases = &Way{Name: "alias", All: func(s *Scan) error {
	return s.Aliases("", func(a *storepb.Alias) bool { s.Add(Delivers, a.Address, a.Targets...); return true })
}}

// CatchAlls leads from domains to their catch-alls.
var CatchAlls = &Way{Name: "catch_all", All: func(s *Scan) error {
	domains, err := s.Domains()
	for _, d := range domains {
		s.Add(Delivers, d.Name, d.CatchAll)
	}
	return err
}}

// SendAs leads from addresses and domains to the accounts that may send as them.
var SendAs = &Way{Name: "send_as", All: func(s *Scan) error {
	return s.EachAccount(func(a *storepb.Account) error {
		for _, sender := range a.MaySendAs {
			s.Add(Acts, strings.TrimPrefix(sender, "@"), a.Address)
		}
		return nil
	})
}}

// Postmaster leads to the site's postmaster.
var Postmaster = &Way{Name: "postmaster", All: func(s *Scan) error {
	if s.Postmaster == nil {
		return nil
	}
	recipients, err := s.Postmaster(s.View)
	for _, r := range recipients {
		s.Add(Delivers, AllMail, r.Address)
	}
	return store.IgnoreNotFound(err)
}}

// Settings leads to the addresses in the value of every setting, whatever its type, so that a new
// setting needs no declaration.
var Settings = &Way{Name: "setting", All: func(s *Scan) error {
	settings, err := s.Settings()
	punctuation := func(r rune) bool { return strings.ContainsRune(" \t\r\n,;:=<>()\"", r) }
	for _, value := range settings {
		s.Add(Delivers, Site, slices.Concat(config.List(value), strings.FieldsFunc(value, punctuation))...)
	}
	return err
}}

// ExemptSenders leads to the senders whose outgoing mail a policy rule exempts from later rules. A
// rule about a whole domain singles out no address.
var ExemptSenders = &Way{Name: "exempt_sender", All: func(s *Scan) error {
	rules, err := s.Rules()
	for _, r := range rules {
		if r.Action != filter.Allow || r.Direction == "in" || r.Disabled {
			continue
		}
		for _, c := range (filter.Rule{Field: r.Field, Pattern: r.Pattern}).Conditions() {
			sender := strings.TrimSpace(c.Pattern)
			local, _, isAddress := strings.Cut(sender, "@")
			if (c.Field == filter.FieldSender || c.Field == filter.FieldFrom) && isAddress && strings.Trim(local, "*?") != "" {
				s.add(Edge{From: Site, To: sender, Pattern: true})
			}
		}
	}
	return err
}}
