package directory

import (
	"fmt"

	"github.com/quorumail/quorumail/ops/internal/logincache"
	"github.com/quorumail/quorumail/protocol/sasl"
	"github.com/quorumail/quorumail/protocol/sharedcount"
	"github.com/quorumail/quorumail/protocol/web/access"
	"github.com/quorumail/quorumail/store"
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

// sharedAs names the account password. Unlike the credential generation, the stamp outlasts a new
// quota or display name, after which an idle session does not log in again.
func (l *login) sharedAs() logincache.Credential {
	return logincache.Credential{Account: store.AccountID(l.account.GetId()), Stamp: access.Stamp(l.credential(passwordID))}
}

// AdmitsClients reports whether, in this node's copy of the state, the account password has the
// given access.Stamp and mail clients may log in with it.
func (d *Directory) AdmitsClients(account store.AccountID, stamp string) bool {
	v := d.cfg.Store.View()
	defer v.Close()
	a, err := v.Account(account)
	if err != nil {
		return false
	}
	l, err := readLogin(v, a)
	if err != nil || l == nil || l.sharedAs().Stamp != stamp {
		return false
	}
	_, err = l.admitProgram(l.credential(passwordID))
	return err == nil
}
