package queue

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/delegation"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// fileSentCopy puts a delegate's message into the Sent folder of the mailbox that it is from. It
// runs before the message is routed, and one command adds the copy and deletes the order for it.
// So the copy is filed once whichever node dies, and not for a message that is recalled in time.
func (m *Manager) fileSentCopy(ctx context.Context, msg *Message) error {
	op, err := m.sentCopyOf(msg)
	if op != nil {
		var res *storepb.Result
		res, err = m.cfg.Store.AddMessage(ctx, op, func(w io.Writer) error { return writeAsSubmitted(ctx, w, msg) })
		if placed := res.GetPlaced(); err == nil && len(placed) > 0 {
			err = state.CodeError(placed[0].Code) // a full mailbox fails only its target
		}
	}
	switch {
	case err == nil, errors.Is(err, store.ErrConflict): // another attempt has filed it
		return nil
	case errors.Is(err, store.ErrNotFound), errors.Is(err, store.ErrOverQuota), errors.Is(err, store.ErrTooLarge), errors.Is(err, store.ErrInvalid):
		m.cfg.Logger.Warn("failed to file the sent copy in the shared mailbox; the message is sent without it",
			"msg", msg.QueueId, "sender", msg.EnvelopeFrom, "err", err)
		return nil
	}
	return fmt.Errorf("file the sent copy of %s: %w", msg.QueueId, err)
}

// sentCopyOf returns the command that files a message's sent copy, or nil if none is due.
func (m *Manager) sentCopyOf(msg *Message) (*storepb.AddMessage, error) {
	if msg.Account == 0 {
		return nil, nil
	}
	v := m.cfg.Store.View()
	defer v.Close()
	sender := store.AccountID(msg.Account)
	order, err := delegation.SentCopies.Get(v, sender, msg.QueueId)
	if err != nil || !order.Exists() {
		return nil, err
	}
	sent, err := v.MailboxForUse(order.Value, `\Sent`)
	if err != nil {
		return nil, fmt.Errorf("find the Sent folder: %w", err)
	}
	done, err := delegation.SentCopies.Delete(sender, msg.QueueId).IfRevision(order.Revision).Memo()
	if err != nil {
		return nil, err
	}
	now := m.cfg.Now()
	_, offset := now.Zone()
	target := &storepb.Target{Account: uint64(order.Value), Mailbox: uint64(sent), Flags: uint32(store.FlagSeen), Reader: msg.Account,
		InternalDateUnix: now.Unix(), InternalDateZone: int32(offset / 60), EnforceQuota: true}
	return &storepb.AddMessage{Targets: []*storepb.Target{target}, Memos: []*storepb.MemoChange{done}}, nil
}

// writeAsSubmitted copies a message without the trace fields that submission added.
func writeAsSubmitted(ctx context.Context, w io.Writer, msg *Message) error {
	body, err := msg.Open(ctx)
	if err != nil {
		return err
	}
	defer body.Close()
	_, _, rest, err := cutTrace(body)
	if err == nil {
		_, err = io.Copy(w, rest)
	}
	return err
}
