package lists

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/pipeline"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/queue"
	"github.com/quorumail/quorumail/queue/approval"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// accepted has a record for each post that a list has taken. Without it, lists that contain each
// other would distribute a post once for every path. It outlasts moderation at each list of a path.
var accepted = record.DeclareStrings("mailing-list-post", record.OfSite, record.Ledger|record.MergedWithMail).Expiring((maxLists + 1) * approval.DefaultWait)

// Tables lists the tables of this package.
var Tables = record.Tables{accepted, subscriptions, additions, settings}

func acceptedKey(p *post, l List) string {
	sum := sha256.Sum256([]byte(p.QueueId + " " + l.Address))
	return string(sum[:16])
}

// takePost carries out the decision about a post.
func (s *Service) takePost(ctx context.Context, e *storepb.QueueEntry, p *post, d decision, split queue.Splitter) (*queue.ListOutcome, error) {
	question := approval.Question{Kind: approval.ListPost, Topic: d.list.Address, Domain: smtp.DomainOf(d.list.Address),
		Sender: store.AccountID(p.Account), Approvers: d.list.Owners}
	var asked bool // then the owners' answer counts, even if the settings have changed since
	var earlier record.Row[string]
	err := s.read(ctx, func(v *state.View) (err error) {
		if earlier, err = accepted.Get(v, record.Site, acceptedKey(p, d.list)); err != nil {
			return err
		}
		asked, err = question.Asked(v, e.Message)
		return err
	})
	switch {
	case err != nil:
		return nil, err
	case earlier.Exists():
		return handled(i18n.Stored("mailing-list.repeat", "the mailing list has already distributed this message")), nil
	case asked || d.moderate:
		request, err := s.cfg.Approvals.Await(ctx, question, []*storepb.QueueEntry{e})
		if err != nil || request.State == approval.Pending {
			return nil, err
		} else if request.State != approval.Approved {
			return p.fail(ctx, request.Refusal()), nil
		}
	case p.EnvelopeFrom == "" && p.Client == "" && p.Account == 0:
		// The site's own alerts must not vanish if its postmaster is a list.
		return s.tellOwners(ctx, e, p, d.list, split)
	case d.refusal != "":
		return p.fail(ctx, refused(d.refusal)), nil
	}
	if reason, err := s.whyUndeliverable(d.list, split); err != nil {
		return nil, err
	} else if reason != "" {
		return p.fail(ctx, refused(reason)), nil
	}
	return nil, s.accept(ctx, e, p, d.list)
}

// whyUndeliverable returns why a post would reach neither a member nor the archive, or "". It is
// asked before the list accepts the post, because the author gets no DSN afterwards. With a nil
// split, all subscribed members are assumed to accept the post.
func (s *Service) whyUndeliverable(l List, split queue.Splitter) (reason string, err error) {
	if l.Archive {
		return "", nil
	}
	v := s.cfg.Store.View()
	members, err := MembersOf(v, l.Address)
	if v.Close(); err != nil {
		return "", err
	}
	reason = i18n.Stored("mailing-list.no-recipients", "the mailing list %s has no subscribed members", l.Address)
	for _, m := range members {
		if m.Status != Subscribed {
			continue
		} else if split == nil {
			return "", nil
		}
		if _, reason, err = split([]state.Recipient{m.Recipient}); err != nil || reason == "" {
			return "", err
		}
	}
	return reason, nil
}

// accept makes the list's copy of a post, which then waits in the queue for the other stages.
func (s *Service) accept(ctx context.Context, e *storepb.QueueEntry, p *post, l List) error {
	var once *storepb.MemoChange
	return pipeline.List.RunRange(pipeline.Receive, pipeline.Normalize, pipeline.Steps{
		pipeline.Receive: func() (err error) {
			// If another path wins the race, the command conflicts, and the queue's next attempt ends the entry.
			once, err = accepted.Put(record.Site, acceptedKey(p, l), "").IfRevision(0).Memo()
			return err
		},
		pipeline.Normalize: func() error { return s.replaceByCopy(ctx, e, p, l, once) },
	})
}

// replaceByCopy replaces a post by the list's copy, and files that in the archive, in one command.
func (s *Service) replaceByCopy(ctx context.Context, e *storepb.QueueEntry, p *post, l List, once *storepb.MemoChange) error {
	rewrite, err := p.needsRewrite(ctx, l)
	if err != nil {
		return err
	}
	next := pipeline.Entry(state.Recipient{Address: l.Address, List: true}, store.NotifyNever)
	next.ListStage, next.ListRewriteFrom = uint32(store.ListFanOut), rewrite
	// The queue id and the origin stay: the trace continues, and the sender's restrictions still apply.
	op := &storepb.AddMessage{QueueId: p.QueueId, EnvelopeFrom: l.address(store.ListBounce), Envelope: p.Envelope,
		Origin: &storepb.Origin{Listener: store.ListenerList, Client: p.Client, Helo: p.Helo, Account: p.Account, MessageId: p.MessageId},
		Memos:  []*storepb.MemoChange{once},
		Ends:   []*storepb.QueueEnd{{Ref: refOf(e), Moved: true}},
		Queued: []*storepb.QueueEntry{next}}
	if l.Archive {
		archive := pipeline.ExemptTarget(state.Recipient{Account: l.ArchiveAccount, Mailbox: l.ArchiveFolder}, s.cfg.Now())
		archive.EnforceQuota, op.Targets = true, []*storepb.Target{archive}
	}
	_, err = s.cfg.Store.AddMessage(ctx, op, func(w io.Writer) error {
		body, err := p.open(ctx)
		if err != nil {
			return err
		}
		defer body.Close()
		_, err = io.Copy(w, l.listCopy(body, s.cfg.WebURL()))
		return err
	})
	if err != nil {
		return fmt.Errorf("store the list's copy of %s: %w", p.QueueId, err)
	}
	return nil
}

// fanOut serves the subscribed members behind the entry's cursor. Other commands get their turn
// between two batches.
func (s *Service) fanOut(ctx context.Context, msg *queue.Message, e *storepb.QueueEntry, split queue.Splitter) (*queue.ListOutcome, error) {
	var members []Member
	var added map[string]addition
	err := s.read(ctx, func(v *state.View) (err error) {
		if members, err = MembersOf(v, e.Address); err == nil {
			added, err = additionsOf(v, e.Address)
		}
		return err
	})
	if errors.Is(err, store.ErrNotFound) {
		return &queue.ListOutcome{Outcome: refused(i18n.Stored("mailing-list.gone", "the mailing list no longer exists")), Silent: true}, nil
	} else if err != nil {
		return nil, err
	}
	members = slices.DeleteFunc(members, func(m Member) bool { return m.Status != Subscribed || m.key <= string(e.ListCursor) })
	for cursor := e.ListCursor; ; {
		op := &storepb.QueueFanOut{Ref: refOf(e), From: cursor}
		var batch []state.Recipient
		var to *storepb.QueueRoute
		err := pipeline.List.RunRange(pipeline.Expand, pipeline.Queue, pipeline.Steps{
			pipeline.Expand: func() error { batch, members, op.To = nextBatch(members); return nil },
			pipeline.Authorize: func() (err error) {
				if to, _, err = split(batch); err != nil { // members of other batches may accept the post
					return err
				}
				return s.limit(ctx, msg, e.Address, added, to.Entries)
			},
			pipeline.Store: func() error { op.Targets, op.Entries = to.Targets, asMemberCopies(to.Entries, e); return nil },
			pipeline.Queue: func() error { return s.serve(ctx, op) },
		})
		if err != nil || op.To == nil {
			return nil, err
		}
		cursor = op.To
	}
}

// nextBatch takes as many members as one command serves. The cursor is nil after the last batch.
func nextBatch(members []Member) (batch []state.Recipient, rest []Member, cursor []byte) {
	n := min(len(members), state.MaxFanOut)
	for _, m := range members[:n] {
		batch = append(batch, m.Recipient)
	}
	if n < len(members) {
		cursor = []byte(members[n-1].key)
	}
	return batch, members[n:], cursor
}

func asMemberCopies(entries []*storepb.QueueEntry, post *storepb.QueueEntry) []*storepb.QueueEntry {
	for _, e := range entries {
		if store.Queue(e.Queue) == store.QueueRemote && e.ListStage == 0 {
			e.ListStage, e.ListRewriteFrom = uint32(store.ListCopy), post.ListRewriteFrom
		}
	}
	return entries
}

func (s *Service) serve(ctx context.Context, op *storepb.QueueFanOut) error {
	for _, t := range op.Targets {
		t.EnforceQuota = true // the copy for a full mailbox waits in the queue "local"
	}
	_, err := s.cfg.Store.Propose(ctx, func(c *storepb.Command) { c.Op = &storepb.Command_QueueFanOut{QueueFanOut: op} })
	return err
}

// tellOwners delivers a message to the list's owners as it is.
func (s *Service) tellOwners(ctx context.Context, e *storepb.QueueEntry, p *post, l List, split queue.Splitter) (*queue.ListOutcome, error) {
	v := s.cfg.Store.View()
	owners, err := l.owners(v)
	if v.Close(); err != nil {
		return nil, err
	} else if len(owners) == 0 {
		return p.fail(ctx, refused(i18n.Stored("mailing-list.no-owner", "the mailing list has no owner"))), nil
	}
	to, refusal, err := split(owners)
	if err != nil {
		return nil, err
	} else if refusal != "" {
		return p.fail(ctx, refused(refusal)), nil
	}
	return nil, s.serve(ctx, &storepb.QueueFanOut{Ref: refOf(e), Targets: to.Targets, Entries: to.Entries})
}
