package workload

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/quorumail/quorumail/jepsen/client"
	"github.com/quorumail/quorumail/jepsen/history"
)

// An email is two registers in the history: these behind its id.
const (
	ofMailboxes = " mailboxIds"
	ofFlagged   = " $flagged"
)

func (d *device) addRoaming(ctx context.Context, n client.Node) error {
	op := d.startOperation(history.Set, n.Name)
	id, err := d.upload(ctx, n, &op, d.w.pair[0])
	if err == nil {
		op.Values = map[string]string{id + ofMailboxes: d.w.pair[0], id + ofFlagged: "false"}
		d.w.mu.Lock()
		defer d.w.mu.Unlock()
		d.w.roaming = append(d.w.roaming, id)
	}
	return d.recordOutcome(op, err)
}

// change moves or flags an email.
func (d *device) change(ctx context.Context, n client.Node, id string) error {
	op := d.startOperation(history.Set, n.Name)
	var patch client.Object
	switch r := d.rng.IntN(4); r {
	case 0, 1:
		patch, op.Values = client.Object{"mailboxIds": client.Object{d.w.pair[r]: true}}, map[string]string{id + ofMailboxes: d.w.pair[r]}
	case 2:
		patch, op.Values = client.Object{"keywords/$flagged": true}, map[string]string{id + ofFlagged: "true"}
	default:
		patch, op.Values = client.Object{"keywords/$flagged": nil}, map[string]string{id + ofFlagged: "false"}
	}
	return d.recordOutcome(op, d.client.Update(ctx, n, "Email", id, patch))
}

// get reads emails by their ids.
func (d *device) get(ctx context.Context, n client.Node, ids []string) error {
	op := d.startOperation(history.Get, n.Name)
	found, err := d.client.Emails(ctx, n, ids)
	if err == nil {
		op.Values = registers(ids, found)
	}
	return d.recordOutcome(op, err)
}

// follow brings the device's copy up to date, and records what that says as a read: a change that was not told shows as a stale one.
func (d *device) follow(ctx context.Context, n client.Node, ids []string) error {
	op := d.startOperation(history.Get, n.Name)
	if err := d.client.Follow(ctx, n, &d.copy); err != nil {
		return d.recordOutcome(op, err)
	}
	// The more the copy has, the more seldom all of it is recorded, so that the history grows evenly.
	if read := op; d.rng.IntN(len(d.copy.Emails)+1) < 20 {
		read.Kind, read.Box, read.Mailbox = history.Read, d.w.kept.String(), d.keptMail()
		_ = d.recordOutcome(read, nil)
	}
	op.Values = registers(ids, d.copy.Emails)
	return d.recordOutcome(op, nil)
}

// keptMail has no UIDs, as a read by POP3 has none.
func (d *device) keptMail() *history.Mailbox {
	seen := &history.Mailbox{}
	for _, e := range d.copy.Emails {
		if e.MailboxIDs[d.w.keptID] {
			id, _, _ := strings.Cut(strings.Join(e.MessageID, ""), "@")
			seen.Messages = append(seen.Messages, history.Message{ID: id})
		}
	}
	return seen
}

// registers shows an email that is missing as one in no mailbox.
func registers(ids []string, found map[string]client.Email) map[string]string {
	values := map[string]string{}
	for _, id := range ids {
		values[id+ofMailboxes] = strings.Join(slices.Sorted(maps.Keys(found[id].MailboxIDs)), " ")
		values[id+ofFlagged] = strconv.FormatBool(found[id].Keywords["$flagged"])
	}
	return values
}
