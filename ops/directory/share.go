package directory

import (
	"fmt"

	"github.com/quorumail/quorumail/protocol/sasl"
	"github.com/quorumail/quorumail/protocol/sharedcount"
)

// maxBatchBytes bounds one batch of failed logins, so that it fits into one datagram of the gossip; what does not fit comes with the next.
const maxBatchBytes = 1000

// FailedLogins takes what this node has to tell the others of failed logins since the last call; nil when there is nothing. A batch may be
// lost on its way: the other nodes then count less.
func (d *Directory) FailedLogins() []byte { return d.secrets.throttle.Export(maxBatchBytes) }

// KnownLogins takes what this node has to tell the others of who logged in, as FailedLogins does.
func (d *Directory) KnownLogins() []byte { return d.secrets.throttle.ExportKnown(maxBatchBytes) }

// Receive takes what another node told of logins. Hearing it twice does no harm.
func (d *Directory) Receive(batch []byte) error {
	take := d.secrets.throttle.Import
	if sharedcount.Kind(batch) == sasl.KnownKind {
		take = d.secrets.throttle.ImportKnown
	}
	if err := take(batch); err != nil {
		return fmt.Errorf("import login counters from another node: %w", err)
	}
	d.cfg.Metrics.Received.Inc()
	return nil
}
