package node

import (
	"net/http"
	"net/netip"
	"time"

	"github.com/quorumail/quorumail/ops/authority"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/internal/people/colleagues"
	"github.com/quorumail/quorumail/ops/internal/phishing/mailcheck"
)

func (n *node) mailCheck(book *colleagues.Book) *mailcheck.Service {
	return mailcheck.New(mailcheck.Config{
		Book:            book,
		HasWritten:      n.mailflow.SpamSite.HasWritten,
		TrustedNetworks: func() []netip.Prefix { return config.SMTPTrustedNetworks.From(n.directory.Lookup) },
		Transport:       &http.Transport{DialContext: n.imageDialer().DialContext, DisableKeepAlives: true, MaxResponseHeaderBytes: 64 << 10},
		Letters:         n.mailflow.Letters(),
		Roles:           authority.Roles,
		Postmaster:      n.directory.PostmasterIn,
		Now:             time.Now,
		Logger:          n.log,
	})
}
