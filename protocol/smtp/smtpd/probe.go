package smtpd

import (
	"strings"

	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// ProbeDomain is the domain of a failover drill's probes (reserved by RFC 2606 §2). A probe's
// sender and its only recipient are the same address, whose local part is the drill's secret.
//
// A probe is received, replicated and acknowledged like other mail. It skips what depends on a
// site's users and policy: rate limits, the directory, filtering, Sieve, traces and statistics.
const ProbeDomain = "drill.invalid"

// Probes returns the account that receives the probes with this secret, or 0 if no running drill
// has that secret.
type Probes func(secret string) store.AccountID

func (s *intake) isProbe(sender smtp.Address) bool {
	return s.srv.cfg.Mode == MX && s.srv.cfg.Probes != nil && strings.EqualFold(sender.Domain, ProbeDomain)
}

// probeSender begins the transaction of a probe. A probe that is late must be refused here: as
// ordinary mail from a trusted network it would be relayed, and then bounce.
func (s *intake) probeSender(t *transaction, sender smtp.Address) error {
	if t.probe = s.srv.cfg.Probes(sender.Local); t.probe == 0 {
		return reply(550, 5, 1, 8, "Sender domain does not exist")
	}
	t.from = sender
	return nil
}

// probeRecipient adds the one recipient that a probe may have.
func (t *transaction) probeRecipient(name string, path smtp.Address) error {
	if len(t.recipients) > 0 || path.Canonical() != t.from.Canonical() {
		return reply(550, 5, 7, 1, "A probe can only be sent to its own address")
	}
	t.spellings = []spelling{{name: name, address: path}}
	t.recipients = []recipient{{name: name, address: path, notify: notifyNever,
		boxes: []state.Recipient{{Address: state.DrillAddress, Account: t.probe}}}}
	return nil
}

func (t *transaction) isProbe() bool { return t != nil && t.probe != 0 }

// hideProbe removes the fields for which the store would run rules and keep a trace.
func hideProbe(msg *storepb.AddMessage) { msg.Origin, msg.QueueId = nil, "" }
