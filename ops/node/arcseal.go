package node

import (
	"cmp"
	"context"
	"io"
	"slices"
	"time"

	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/protocol/dkim"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/queue"
	"github.com/quorumail/quorumail/queue/filter/origin"
)

// chainTime bounds the questions to the DNS about the seals that a message has already.
const chainTime = 10 * time.Second

// sealForwarded adds an ARC set to mail from outside that an address here passes on, with the DKIM key of that address's domain. What cannot be sealed
// leaves as it is.
func (f *mailflow) sealForwarded(ctx context.Context, m *queue.Message, open func() (io.ReadCloser, error)) ([]byte, error) {
	by, err := smtp.ParseAddress(m.PassedBy)
	if err != nil || !config.DeliveryARC.From(f.directory.Lookup) {
		return nil, nil
	}
	return f.signAs(by.Domain, m, func(signer *dkim.Signer) ([]byte, error) {
		message, header, err := dkim.ReadMessage(open)
		if err != nil {
			return nil, err
		}
		ctx, cancel := context.WithTimeout(ctx, chainTime)
		defer cancel()
		keys := origin.Texts{Resolver: f.rules.checks.origin.resolver.Load()}
		return signer.Seal(ctx, message, keys, cmp.Or(ownResults(header), f.cfg.Hostname+"; none"), time.Now())
	})
}

// ownResults is what this site found of a message's origin: it stands above our Received field, where no sender can write.
func ownResults(h mime.Header) string {
	ours := slices.IndexFunc(h, func(f mime.Field) bool { return f.Name == "Received" })
	return h[:max(0, ours)].Get("Authentication-Results")
}
