package workload

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/quorumail/quorumail/jepsen/client"
	"github.com/quorumail/quorumail/jepsen/history"
)

// errUndone records a sending that was taken back as one that was refused: any copy of it is a phantom.
var errUndone = &client.OpError{Outcome: history.Fail, Err: errors.New(history.Undone)}

// write imports a message and sends it. As the mail page does, it repeats the submission at the next node until that succeeds; now and then once more.
func (d *device) write(ctx, whole context.Context, n client.Node) error {
	draft := d.startOperation(history.Append, n.Name)
	draft.Box = d.w.kept.String()
	emailID, err := d.upload(whole, n, &draft, d.w.keptID)
	if d.recordOutcome(draft, err) != nil {
		return err
	}
	to, held := d.recipients(), false
	if len(d.env.Elsewhere) > 0 { // only such runs wait for the queues in the end
		// Somebody here is always among them: what has reached nobody is sent anew, under another queue id.
		to, held = append(to, others(d.mixed(), to)...), d.rng.IntN(2) == 0
	}
	undo := held && d.rng.IntN(2) == 0
	for attempt := 1; attempt <= maxAttempts && ctx.Err() == nil; attempt++ {
		if n, err = d.proc.node(); err != nil {
			return err
		}
		op := d.startOperation(history.Deliver, n.Name)
		var id string
		id, err = d.client.Create(whole, n, "EmailSubmission", d.submission(emailID, to, held))
		op.ID, op.Attempt, op.Value, op.Held, op.Queued = draft.ID, attempt, strings.TrimPrefix(id, "S"), held, d.env.Checks && !held
		op.Return = d.env.History.Now()
		outcome := err
		if err == nil && undo {
			outcome = d.undo(ctx, whole, id)
		}
		if op.Outcome = client.Outcome(outcome); outcome != nil {
			op.Error = outcome.Error()
		}
		for _, a := range to {
			d.env.History.Op(d.about(op, a))
		}
		if err == nil && (op.Outcome == history.Unknown || d.rng.IntN(4) > 0) { // an undo that is under way could hit the repetition
			break
		}
		undo = undo && err != nil
		d.moveOn()
		d.sleep(ctx, time.Duration(attempt-1)*insistPause)
	}
	return err
}

func (d *device) submission(emailID string, to []Account, held bool) client.Object {
	from := client.Object{"email": d.self.Address}
	if held {
		from["parameters"] = client.Object{"HOLDFOR": "1"}
	}
	var recipients []client.Object
	for _, a := range to {
		recipients = append(recipients, client.Object{"email": a.Address})
	}
	return client.Object{"identityId": d.w.identity, "emailId": emailID, "envelope": client.Object{"mailFrom": from, "rcptTo": recipients}}
}

// undo cancels a submission at another node: at once, or about when it is released. It returns what that makes of the sending.
func (d *device) undo(ctx, whole context.Context, id string) error {
	if d.rng.IntN(2) == 0 {
		d.sleep(ctx, time.Duration(940+d.rng.IntN(80))*time.Millisecond)
	}
	n, err := d.other(d.at)
	if err != nil {
		return nil
	}
	err = d.client.Update(whole, n, "EmailSubmission", id, client.Object{"undoStatus": "canceled"})
	switch client.Outcome(err) {
	case history.OK:
		return errUndone
	case history.Fail:
		return nil
	}
	return err
}
