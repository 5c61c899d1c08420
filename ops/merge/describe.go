package merge

import (
	"fmt"
	"maps"
	gomime "mime"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

// DescribeMessage names a message by its subject, sender and time of arrival.
func DescribeMessage(summary []byte, from string, unixMs int64) string {
	subject := ""
	if s, err := mime.UnmarshalSummary(summary); err == nil {
		subject, _, _ = s.Field("subject")
		if text, err := new(gomime.WordDecoder).DecodeHeader(subject); err == nil {
			subject = text
		}
	}
	return fmt.Sprintf("%.100q from %.100q, %s", strings.TrimSpace(subject), from, time.UnixMilli(unixMs).UTC().Format(time.DateTime))
}

// NameEmails names emails by the mailboxes that show them.
func NameEmails(v *state.View, emails []store.EmailID) (names []string, err error) {
	refs, err := v.References(emails)
	if err != nil {
		return nil, err
	}
	shown := map[store.EmailID]bool{}
	for _, in := range refs.Mailboxes {
		a, err := v.Account(store.AccountID(in.Account))
		if err != nil {
			return nil, err
		}
		for _, uid := range slices.Sorted(maps.Keys(in.Emails)) {
			shown[in.Emails[uid]] = true
			names = append(names, fmt.Sprintf("%s, %s, UID %d: %s", a.Address, in.Mailbox.Name, uid, describeEmail(v, in.Emails[uid])))
		}
	}
	for _, id := range emails {
		if !shown[id] {
			names = append(names, "in no mailbox (deleted, uploaded, or waiting in a queue): "+describeEmail(v, id))
		}
	}
	return names, nil
}

func describeEmail(v *state.View, id store.EmailID) string {
	e, err := v.Email(id)
	if err != nil {
		return err.Error()
	}
	return DescribeMessage(e.Summary, e.EnvelopeFrom, e.ReceivedUnixMs)
}
