package submission

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/protocol/smtp/smtpd"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// deliveryStatus is what became of a message for one recipient (RFC 8621 §7).
type deliveryStatus struct {
	SMTPReply string `json:"smtpReply"`
	Delivered string `json:"delivered"`
	Displayed string `json:"displayed"`
}

// The values of Delivered.
const (
	queued  = "queued"
	yes     = "yes"
	no      = "no"
	unknown = "unknown"
)

// maxFollowed bounds the recipients of a submission that has a deliveryStatus, so that its record fits a memo.
const maxFollowed = 200

var enhancedCode = lazy.Regexp(`^[245]\.\d+\.\d+ `)

// status writes a reply as code, enhanced code and text.
func status(delivered string, code uint32, enhanced, text string) deliveryStatus {
	text = strings.TrimPrefix(strings.Join(strings.Fields(text), " "), fmt.Sprint(code, " "))
	if !enhancedCode().MatchString(text) {
		text = cmp.Or(enhanced, fmt.Sprint(code/100, ".0.0")) + " " + text
	}
	return deliveryStatus{fmt.Sprintf("%d %.300s", code, text), delivered, unknown}
}

func waiting() deliveryStatus { return status(queued, 250, "", "Queued") }

// route is how the queues and the trace know a recipient. Where an alias, a group or a recipient's own rules lead is none of the sender's business.
type route struct {
	Named   string `json:"named"`
	Mailbox string `json:"mailbox,omitempty"` // the address of the one account here that it leads to
}

func (r route) is(address string) bool {
	return strings.EqualFold(address, r.Named) || r.Mailbox != "" && address == r.Mailbox
}

// begin completes a new record.
func (r *record) begin(receipt smtpd.Receipt) {
	r.ID, r.Unrouted, r.UndoStatus, r.Open = idPrefix+receipt.QueueID, receipt.Unrouted, final, true
	if r.Unrouted > 0 {
		r.UndoStatus = pending
	}
	if len(receipt.To) > maxFollowed {
		return
	}
	r.Routes, r.DeliveryStatus = map[string]route{}, map[string]deliveryStatus{}
	for i, to := range receipt.To {
		way := route{Named: to.Named}
		if len(to.Boxes) == 1 && !to.Boxes[0].Remote {
			way.Mailbox = to.Boxes[0].Address
		}
		address := r.Envelope.RcptTo[i].Email
		r.Routes[address], r.DeliveryStatus[address] = way, waiting()
	}
}

func (r *record) cancel() {
	r.UndoStatus, r.Open, r.Routes, r.HeldBytes = canceled, false, nil, 0
	for address := range r.DeliveryStatus {
		r.DeliveryStatus[address] = status(no, 554, "", "Canceled by the sender")
	}
}

func (r *record) reachedNobody() bool {
	for _, s := range r.DeliveryStatus {
		if s.Delivered != no {
			return false
		}
	}
	return len(r.DeliveryStatus) > 0
}

// catchUp makes the record say what the queues and the trace know.
func (r *record) catchUp(v *state.View, account store.AccountID) (changed bool, err error) {
	if !r.Open {
		return false, nil
	}
	entries, err := v.SubmittedEntries(account, r.queueID())
	if err != nil || r.UndoStatus == pending && state.Recallable(entries, r.Unrouted) {
		return false, err
	}
	var events []*storepb.TraceEvent
	if err := v.TraceOf(r.queueID(), func(e *storepb.TraceEvent) bool { events = append(events, e); return true }); err != nil {
		return false, err
	}
	changed = r.UndoStatus != final
	for address, way := range r.Routes {
		now, waits := way.inQueue(entries)
		if !waits {
			now = way.outcome(events)
			delete(r.Routes, address)
		}
		changed = changed || now != r.DeliveryStatus[address]
		r.DeliveryStatus[address] = now
	}
	r.UndoStatus, r.HeldBytes, r.Open = final, 0, len(r.Routes) > 0
	return changed || !r.Open, nil
}

func (r route) inQueue(entries []*storepb.QueueEntry) (_ deliveryStatus, waits bool) {
	for _, e := range entries {
		switch notice := store.Notice(e.Notice); {
		case !r.is(e.Address), notice != store.NoticeNone && notice != store.NoticeDelayed:
		case e.Held || store.Queue(e.Queue) == store.QueueIn: // what checks and administrators say is not for the sender
			return waiting(), true
		case e.Code == 0 && strings.HasPrefix(e.Status, "4."): // the attempt failed without a reply, such as to connect
			return status(queued, 451, e.Status, e.Reason), true
		case e.Code == 0:
			return waiting(), true
		default:
			return status(queued, e.Code, e.Status, e.Reason), true
		}
	}
	return deliveryStatus{}, false
}

// outcome is the status of a recipient for whom the message waits no longer.
func (r route) outcome(events []*storepb.TraceEvent) deliveryStatus {
	last := status(unknown, 250, "", "Relayed")
	if r.Mailbox != "" && len(events) > 0 { // else the trace has expired
		last = status(yes, 250, "2.1.5", "Delivered")
	}
	for _, e := range events {
		switch {
		case !r.is(e.Address):
		case e.Kind == "failed":
			last = status(no, cmp.Or(e.Code, 554), e.Status, e.Text)
		case e.Kind == "discarded":
			last = status(unknown, 250, "", "Relayed")
		case e.Kind == "bounced" || e.Kind == "deleted":
			last = status(no, 554, "5.7.0", "Removed from the queue")
		case e.Kind == "delivered" && r.Mailbox == "": // RFC 8621 §7: that another server took it does not say that it arrived
			return status(unknown, cmp.Or(e.Code, 250), "", cmp.Or(e.Text, "Relayed"))
		}
	}
	return last
}
