package imip

import (
	"cmp"
	"slices"

	"github.com/quorumail/quorumail/protocol/smtp/smtpd"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// The delivery ledger has an event for every message that is put into a mailbox. Deliveries are
// exempt from its budget, so none is missing, and its records last as long as the traces.

// place is that of an event in the ledger.
type place struct {
	state.LedgerPosition
	Event int
}

func (p place) isBefore(q place) bool {
	return cmp.Or(cmp.Compare(p.Day, q.Day), cmp.Compare(p.Generation, q.Generation), cmp.Compare(p.Index, q.Index), cmp.Compare(p.Event, q.Event)) < 0
}

// cursors has one record: all events before its place have been handled.
var cursors = record.Declare[place]("calendar-mail-cursor", record.OfSite, record.Transient)

// delivery is a message that an account has received.
type delivery struct {
	Account store.AccountID `json:"account"`
	Email   store.EmailID   `json:"email"`
	Copies  []filed         `json:"copies"` // Sieve can file a message more than once
	UnixMs  int64           `json:"unixMs"`

	at place
}

// filed is where a message was put.
type filed struct {
	Mailbox store.MailboxID `json:"mailbox"`
	UID     store.UID       `json:"uid"`
}

// next returns the place after a delivery.
func (d *delivery) next() place { return place{d.at.LedgerPosition, d.at.Event + 1} }

// deliverySources are the sources of mail that somebody sent. Others are APPEND, imports, merges and
// the site's own notifications.
var deliverySources = []string{smtpd.MX.String(), smtpd.LMTP.String(), smtpd.Submission.String(), smtpd.Submissions.String(), smtpd.JMAP.String()}

// deliveriesOf returns the deliveries of a ledger record, one for each account and email.
func deliveriesOf(at state.LedgerPosition, r *storepb.LedgerRecord) (list []*delivery) {
	seen := map[[2]uint64]*delivery{}
	isSent := false
	for i, e := range r.Events {
		switch kind := state.LedgerKind(e.Kind); {
		case kind == state.LedgerAccepted:
			isSent = slices.Contains(deliverySources, e.Source)
		case kind == state.LedgerStored && (isSent || e.Parent != 0): // a parent is a queued message
			key := [2]uint64{e.Account, e.Email}
			if seen[key] == nil {
				seen[key] = &delivery{Account: store.AccountID(e.Account), Email: store.EmailID(e.Email), UnixMs: r.UnixMs, at: place{at, i}}
				list = append(list, seen[key])
			}
			seen[key].Copies = append(seen[key].Copies, filed{store.MailboxID(e.Mailbox), store.UID(e.Uid)})
		}
	}
	return list
}

// maxScanned bounds the ledger records that are read from one view.
const maxScanned = 500

// scanned is the result of reading a piece of the ledger.
type scanned struct {
	candidates []*delivery // these may have a calendar part
	records    int
	end        place
}

// scan reads the ledger from a place on. It reads summaries, but no bodies.
func scan(v *state.View, from place) (scanned, error) {
	s := scanned{end: from}
	var last store.EmailID // the recipients of one message follow each other
	var isCandidate bool
	err := v.Ledger(from.LedgerPosition, func(at state.LedgerPosition, r *storepb.LedgerRecord) bool {
		for _, d := range deliveriesOf(at, r) {
			if d.Email != last {
				last, isCandidate = d.Email, mayHaveCalendar(v, d.Email)
			}
			if isCandidate && !d.at.isBefore(from) {
				s.candidates = append(s.candidates, d)
			}
		}
		at.Index++
		s.end, s.records = place{LedgerPosition: at}, s.records+1
		return s.records < maxScanned && len(s.candidates) < maxScanned
	})
	return s, err
}

// firstPlace returns the place of the first record that was written at a time or later.
func firstPlace(v *state.View, unixMs int64) (place, error) {
	start, err := v.LedgerStart(0)
	if err != nil {
		return place{}, err
	}
	err = v.Ledger(start, func(at state.LedgerPosition, r *storepb.LedgerRecord) bool {
		if start = at; r.UnixMs < unixMs {
			start.Index++
		}
		return r.UnixMs < unixMs
	})
	return place{LedgerPosition: start}, err
}
