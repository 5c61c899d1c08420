package imapd

import (
	"context"

	"github.com/quorumail/quorumail/protocol/imap"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// replace is REPLACE and UID REPLACE (RFC 8508): the new message comes and the old one goes in one step, which clients see as one.
func (s *session) replace(ctx context.Context, cmd *imap.Command) (answer, error) {
	args := cmd.Args.(*imap.ReplaceArgs)
	if err := s.cfg.Store.Ready(); err != nil {
		return answer{}, err
	}
	ranges, err := s.sel.resolve(imap.NumSet{Ranges: []imap.Range{{First: args.Num, Last: args.Num}}}, cmd.UID)
	if err != nil {
		return answer{}, err
	}
	if len(ranges) == 0 {
		return answer{}, no(imap.CodeNonExistent, "No such message")
	}
	old := &storepb.Replaced{Account: uint64(s.sel.owner), Mailbox: uint64(s.sel.id), Uid: s.sel.uids[ranges[0].first-1]}
	to, err := s.destination(ctx, args.Mailbox)
	if err != nil {
		return answer{}, err
	}
	in := arriving{replaced: old}
	defer in.abort()
	if err := s.receiveAll(ctx, to, &in, 1); err != nil {
		return answer{}, err
	}
	if err := s.stillMay(ctx, to); err != nil {
		return answer{}, err
	}
	if err := s.sharedRights(ctx); err != nil {
		return answer{}, err
	}
	if err := s.sel.may(store.RightDeleteMessages | store.RightExpunge); err != nil {
		return answer{}, err
	}
	res, err := s.handOver(ctx, &in)
	if err != nil {
		return answer{}, s.unlessGone(args.Mailbox, to, err)
	}
	// RFC 8508 §4.3: before the EXPUNGE response, so that the client knows what took the message's place.
	s.w.Status("", imap.StatusOK, appendUID(res), "Replacement message ready")
	return answer{highest: true}, nil
}
