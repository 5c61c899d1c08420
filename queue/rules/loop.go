package rules

import (
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/pipeline"
	"github.com/quorumail/quorumail/protocol/sieve"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/queue/filter/origin"
	"github.com/quorumail/quorumail/store/storepb"
)

const (
	// maxVia bounds the local accounts that forward a message one after the other.
	maxVia = 10
	// forwardedFor is how long an account does not forward the same message to the same address
	// again. That ends a loop through a site that removes our header fields, and the flood when many
	// members of a group forward to it.
	forwardedFor = 12 * time.Hour
	// maxRepliesPerDay bounds the bounces and auto-replies that an account forwards. A destination
	// that answers each of them makes a loop of new messages, which no header field reveals.
	maxRepliesPerDay = 100
)

func goesRound() withheld {
	return withheld(i18n.Stored("userfilter.loop", "forwarding would create a mail loop"))
}

// checkLoop returns an error of type withheld if a redirect may be part of a loop. Otherwise it
// returns the memos that must be stored with the forward.
func (r *run) checkLoop(a sieve.Action) ([]*storepb.MemoChange, error) {
	id := r.header.Get("Message-ID")
	if id == "" {
		id = r.message.QueueId
	}
	once, before, err := r.memo(r.account, memoForwarded, forwardedFor, id, r.header.Get("Date"), r.header.Get("Subject"), strings.ToLower(a.Address))
	forwardedBy := pipeline.DeliveredTo(r.header, origin.IsFetched(r.message.Client))
	if _, isNamed := forwardedBy[strings.ToLower(a.Address)]; isNamed { // the destination may refuse it as a loop
		r.keepInstead(a)
	}
	switch {
	case err != nil:
		return nil, err
	case len(r.message.Via) >= maxVia, forwardedBy[strings.ToLower(r.owner.Address)], forwardedBy[strings.ToLower(a.Address)], r.automatic() != "" && r.isFrom(a.Address):
		return nil, goesRound()
	case before:
		return nil, withheld(i18n.Stored("userfilter.already-forwarded", "the message was already forwarded to this address"))
	case !r.isAutomaticReply():
		return []*storepb.MemoChange{once}, nil
	}
	today, count, err := r.view.DailyCount(r.account, memoRepliesForwarded)
	if err == nil && today >= maxRepliesPerDay {
		err = withheld(i18n.Stored("userfilter.reply-limit", "the account has forwarded %d bounces and auto-replies today, which may be a mail loop", maxRepliesPerDay))
	}
	return []*storepb.MemoChange{once, count}, err
}

// isFrom reports whether an address is the message's author or envelope sender.
func (r *run) isFrom(address string) bool {
	return strings.EqualFold(r.originalSender(), address) ||
		slices.ContainsFunc(r.addressesIn("From"), func(a smtp.Address) bool { return strings.EqualFold(a.String(), address) })
}
