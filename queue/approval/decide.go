package approval

import (
	"context"
	"errors"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// Via says how a decision was made.
type Via string

// The ways to decide.
const (
	ViaWebmail Via = "webmail"
	ViaMail    Via = "mail"
	ViaAdmin   Via = "admin" // the caller has authorised and audited the administrator
	ViaExpiry  Via = "expiry"
)

// Decision is the answer to a request.
type Decision struct {
	State  State           // Approved or Rejected; Expired only with ViaExpiry
	Reason string          // of a rejection, for the sender
	By     store.AccountID // 0: the expiry, or an administrator without an account
	Who    string          // names By in the trace and the audit log
	Via    Via
}

// Decide records the decision about a pending request, and releases its entries. Repeating a
// decision changes nothing. The error is store.ErrNotFound if there is no such request for the
// account, and store.ErrDenied if the account sent the message, the request was decided otherwise,
// or an approval is for a recalled message.
func (d *Desk) Decide(ctx context.Context, id string, decision Decision) error {
	v, err := record.Latest(ctx, d.cfg.Store)
	if err != nil {
		return err
	}
	row, err := d.decidable(v, id, decision)
	v.Close()
	if err != nil {
		return err
	}
	commit := func() error { return d.commitDecision(ctx, id, decision) }
	switch {
	case row.Value.State != Pending:
	case decision.Via == ViaAdmin:
		err = commit()
	default:
		err = d.cfg.Audit(ctx, row.Value, decision, commit)
	}
	if err == nil {
		d.settleSoon(ctx, id)
	}
	return err
}

func (d *Desk) commitDecision(ctx context.Context, id string, decision Decision) error {
	_, err := record.Transact(ctx, d.cfg.Store, func(v *state.View) ([]record.Change, error) {
		row, err := d.decidable(v, id, decision)
		if err != nil || row.Value.State != Pending {
			return nil, err
		}
		row.Value.State, row.Value.DecidedBy = decision.State, shown(decision.Who)
		if decision.State == Rejected {
			row.Value.Reason = strings.TrimSpace(oneLine(decision.Reason, MaxReasonBytes))
		}
		return []record.Change{requests.Save(row)}, nil
	})
	return err
}

// Withdraw rejects a request in the name of its sender, if it is still pending. The next sweep
// releases its entries, which then fail.
func Withdraw(ctx context.Context, s record.Store, id, sender string) error {
	err := New(Config{Store: s}).commitDecision(ctx, id, Decision{State: Rejected, Who: sender, Via: ViaAdmin})
	if errors.Is(err, store.ErrDenied) { // it was decided meanwhile
		return nil
	}
	return err
}

// decidable returns a request that is pending or already has this decision.
func (d *Desk) decidable(v *state.View, id string, decision Decision) (record.Row[Request], error) {
	row, err := getRow(v, id)
	if err != nil {
		return row, err
	}
	r := row.Value
	if decision.By != 0 && decision.By == r.Sender {
		return row, i18n.Errorf(store.ErrDenied, "approval.own-message", "you cannot approve or reject your own message")
	}
	if decision.Via != ViaAdmin && decision.Via != ViaExpiry {
		if may, err := d.MayDecide(v, r, decision.By); err != nil {
			return row, err
		} else if !may {
			return row, ErrNotFound
		}
	}
	if r.State != Pending && r.State != decision.State {
		return row, i18n.Errorf(store.ErrDenied, "approval.decided", "the approval request has already been decided or has expired")
	}
	if r.State == Pending && decision.State == Approved {
		return row, r.checkNotRecalled(v)
	}
	return row, nil
}

var errRecalled = i18n.Errorf(store.ErrDenied, "approval.recalled", "the message was recalled: it can be approved only after an administrator undoes the recall")

// checkNotRecalled refuses an approval that would send nothing now, and take effect unnoticed when
// the recall is undone.
func (r Request) checkNotRecalled(v *state.View) error {
	recalled := false
	err := eachEntry(v, r.Message, func(e *storepb.QueueEntry) { recalled = recalled || r.governs(e) && state.IsRecalled(e) })
	if recalled {
		return errRecalled
	}
	return err
}
