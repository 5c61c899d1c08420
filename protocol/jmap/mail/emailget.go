package mail

import (
	"cmp"
	"context"
	"encoding/json"
	"io"
	"slices"
	"time"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/email"
	"github.com/quorumail/quorumail/protocol/jmap/mailindex"
	"github.com/quorumail/quorumail/protocol/jmap/mailquery"
	"github.com/quorumail/quorumail/protocol/membudget"
)

// metadata are the properties of an Email that do not come from its bytes (RFC 8621 §4.1.1).
var metadata = []string{"id", "blobId", "threadId", "mailboxIds", "keywords", "size", "receivedAt"}

type emailGetArgs struct {
	jmap.GetArgs
	email.Args
}

// getEmails is RFC 8621 §4.2.
func (a *account) getEmails(ctx context.Context, args *emailGetArgs) (*jmap.GetResult, error) {
	if args.Properties == nil {
		args.Properties = slices.Concat(metadata, email.DefaultProperties)
	}
	selection, err := email.Select(args.Properties, args.Args)
	if err != nil {
		return nil, jmap.InvalidArguments("%v", err)
	}
	if args.IDs == nil {
		if a.Len() > jmap.MaxGet {
			return nil, tooMany(jmap.MaxGet)
		}
		for e := range a.ByDate(true) {
			args.IDs = append(args.IDs, e.ID().String())
		}
	}
	res := &jmap.GetResult{AccountID: args.AccountID, State: a.emailState()}
	answer := newAnswer(a.call.Memory(), 2)
	for _, id := range args.IDs {
		e := a.email(id)
		if e == nil {
			res.NotFound = append(res.NotFound, id)
			continue
		}
		raw, err := answer.add(func() (jmap.Object, error) { return a.emailObject(ctx, e, args.Properties, selection) })
		if err != nil {
			return nil, err
		}
		res.List = append(res.List, raw)
	}
	return res, nil
}

func tooMany(limit int) error {
	return jmap.Fail("requestTooLarge", "at most %d emails are allowed per call", limit)
}

// answer counts the emails of one answer, all of which are in memory at once.
type answer struct {
	lease     *membudget.Lease
	copies    int64 // of its JSON that exist while the answer is encoded
	sizeBytes int64
}

// maxAnswerBytes is from where on no further email is added.
const maxAnswerBytes = 32 << 20

func newAnswer(lease *membudget.Lease, copies int64) *answer {
	return &answer{lease: lease, copies: copies}
}

// add encodes the email that read returns. Of the memory that read reserves, the lease keeps only
// what the JSON needs.
func (a *answer) add(read func() (jmap.Object, error)) (json.RawMessage, error) {
	if a.sizeBytes > maxAnswerBytes {
		return nil, jmap.Fail("requestTooLarge", "the response would exceed %d bytes: request fewer emails, or set maxBodyValueBytes", maxAnswerBytes)
	}
	before := a.lease.Held()
	object, err := read()
	var raw json.RawMessage
	if err == nil {
		raw, err = jmap.Marshal(object)
	}
	size := int64(len(raw))
	a.sizeBytes += size
	a.lease.Settle(before + size)
	if err != nil {
		return nil, err
	}
	return raw, a.lease.Grow((a.copies - 1) * size)
}

func (a *account) emailObject(ctx context.Context, e mailindex.Email, properties []string, selection *email.Selection) (jmap.Object, error) {
	object := a.metadata(e, properties...)
	if selection.Empty() {
		return object, nil
	}
	record, err := a.view.Email(e.ID())
	if err = cmp.Or(err, ctx.Err()); err != nil {
		return nil, err
	}
	m := mailquery.Message{Store: a.call.Store, Record: record}
	defer m.Close()
	summary, err := m.Summary(ctx, selection.NeedsStructure())
	if err == nil && selection.NeedsStructureOf(summary) {
		summary, err = m.Summary(ctx, true)
	}
	if err != nil {
		return nil, err
	}
	return object, selection.Read(email.Message{Summary: summary, Memory: a.call.Memory(), Open: func() (io.ReaderAt, error) { return m.Open(ctx) },
		BlobID: func(part []int) string { return jmap.BlobID{Email: uint64(e.ID()), Part: part}.String() }}, object)
}

// metadata has the id, and those of the properties that the index knows.
func (a *account) metadata(e mailindex.Email, properties ...string) jmap.Object {
	object := make(jmap.Object, len(properties)+1)
	object["id"] = e.ID().String()
	for _, p := range properties {
		switch p {
		case "blobId":
			object[p] = jmap.BlobID{Email: uint64(e.ID())}.String()
		case "threadId":
			object[p] = e[0].Thread.String()
		case "mailboxIds":
			object[p] = asSet(formatIDs(e.Mailboxes()))
		case "keywords":
			object[p] = asSet(a.Keywords(e))
		case "size":
			object[p] = e[0].SizeBytes
		case "receivedAt":
			object[p] = jmap.UTCDate(time.Unix(e[0].ReceivedUnix, 0))
		}
	}
	return object
}
