package intake

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/bodywait"
	"github.com/quorumail/quorumail/store/storepb"
)

// exportFolders lists the mailboxes of an account.
func (i *Intake) exportFolders(ctx context.Context, r admin.AccountRequest) (out admin.AccountFolders, err error) {
	v, err := i.view(ctx)
	if err != nil {
		return out, err
	}
	defer v.Close()
	a, err := account(v, r.Address)
	if err != nil {
		return out, err
	}
	boxes, err := v.Mailboxes(store.AccountID(a.Id))
	if err != nil {
		return out, err
	}
	subscribed, err := v.Subscriptions(store.AccountID(a.Id))
	if err != nil {
		return out, err
	}
	out = admin.AccountFolders{Account: a.Id, Address: a.Address, Folders: []admin.MovedFolder{}}
	for _, mb := range boxes {
		out.Folders = append(out.Folders, admin.MovedFolder{Name: mb.Name, Use: mb.SpecialUse, Subscribed: slices.Contains(subscribed, mb.Name), Mailbox: mb.Id,
			Messages: int64(mb.Messages), Bytes: mb.SizeBytes, UIDValidity: mb.UidValidity, UIDNext: mb.UidNext})
	}
	return out, nil
}

// exportPart is how many messages are listed at a time: a View should not stay open while a slow reader takes them.
const exportPart = 500

// exportMessages writes the messages of a mailbox from a UID on.
func (i *Intake) exportMessages(ctx context.Context, r admin.ExportRequest, w io.Writer) error {
	for from := store.UID(r.From); ; {
		part, err := i.exportPart(store.AccountID(r.Account), store.MailboxID(r.Mailbox), from)
		if err != nil || len(part) == 0 {
			return err
		}
		for _, m := range part {
			if err := i.exportMessage(ctx, m, w); err != nil {
				return fmt.Errorf("export the message with UID %d: %w", m.head.UID, err)
			}
		}
		from = store.UID(part[len(part)-1].head.UID) + 1
	}
}

// exported is a message on its way out.
type exported struct {
	head  admin.MovedMessage
	email store.EmailID
	body  store.BodyID
}

func (i *Intake) exportPart(a store.AccountID, m store.MailboxID, from store.UID) (part []exported, err error) {
	v := i.replica.View()
	defer v.Close()
	if _, err := v.Mailbox(a, m); err != nil {
		return nil, fmt.Errorf("mailbox %d: %w", m, err)
	}
	if err := v.Entries(a, m, from, func(uid store.UID, e *storepb.Entry) bool {
		part = append(part, exported{email: store.EmailID(e.Email), head: admin.MovedMessage{UID: uint32(uid), Flags: e.Flags, Keywords: slices.Clone(e.Keywords),
			DateUnix: e.InternalDateUnix, ZoneMinutes: e.InternalDateZone, Bytes: e.RawBytes}})
		return len(part) < exportPart
	}); err != nil {
		return nil, err
	}
	for n := range part {
		e, err := v.Email(part[n].email)
		if err != nil {
			return nil, err
		}
		part[n].head.UIDL = e.Pop3Uidl
		if part[n].body, err = store.BodyIDFromBytes(e.BodyId); err != nil {
			return nil, err
		}
	}
	return part, nil
}

func (i *Intake) exportMessage(ctx context.Context, m exported, w io.Writer) error {
	body, err := bodywait.Open(ctx, &i.exportWait, i.replica.OpenBody, m.body)
	switch {
	case errors.Is(err, store.ErrNotFound): // it was expunged since
		return nil
	case errors.Is(err, store.ErrUnavailable): // the client names the message, and its export fails
		m.head.Bytes = -1
	case err != nil:
		return err
	default:
		defer body.Close()
	}
	if err := json.NewEncoder(w).Encode(m.head); err != nil || m.head.Bytes < 0 {
		return err
	}
	n, err := io.Copy(w, body)
	if err == nil && n != m.head.Bytes {
		err = fmt.Errorf("expected %d bytes, read %d", m.head.Bytes, n)
	}
	return err
}
