package mail

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/email"
	"github.com/quorumail/quorumail/protocol/jmap/mailindex"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// properties are those of a record that is to be made.
type properties map[string]json.RawMessage

func readProperties(raw json.RawMessage) (p properties, _ error) {
	if json.Unmarshal(raw, &p) != nil || p == nil {
		return nil, jmap.Refuse("invalidProperties", "a record must be an object")
	}
	return p, nil
}

// only rejects all properties but the allowed ones. A property that is null counts as omitted.
func (p properties) only(allowed ...string) error {
	others := slices.DeleteFunc(without(sortedKeys(p), allowed), func(name string) bool { return jmap.IsNull(p[name]) })
	return jmap.InvalidProperties(others, "these properties do not exist, or cannot be set")
}

// value is a property as encoding/json reads it, or another value where it is null or left out.
func (p properties) value(name string, otherwise any) (v any) {
	if json.Unmarshal(p[name], &v) != nil || v == nil {
		return otherwise
	}
	return v
}

func (s *setter) createEmail(ctx context.Context, raw json.RawMessage) (jmap.Object, error) {
	given, err := readProperties(raw)
	if err != nil {
		return nil, err
	}
	scratch := s.call.Memory().Scratch()
	defer scratch.Release()
	if err := scratch.Need(email.DraftMemory(given)); err != nil {
		return nil, err
	}
	draft, err := email.ParseDraft(given)
	if invalid, ok := errors.AsType[*email.InvalidError](err); ok {
		return nil, s.withFilingErrors(given, jmap.InvalidProperties(invalid.Properties, invalid.Reason))
	} else if err != nil {
		return nil, err
	}
	if err := s.findBlobs(ctx, draft.BlobIDs()); err != nil {
		return nil, err
	}
	address := s.call.User.Address
	from := email.Source{Now: time.Now(), Domain: address[strings.LastIndexByte(address, '@')+1:],
		Open: func(id string) (io.ReadCloser, error) { return s.call.OpenBlob(ctx, id) }}
	return s.addEmail(ctx, given, jmap.Object{"receivedAt": jmap.UTCDate(from.Now)}, func(w io.Writer) error { return draft.Write(w, from) })
}

// findBlobs names all that are missing (RFC 8621 §4.6).
func (s *setter) findBlobs(ctx context.Context, ids []string) error {
	var missing []string
	for _, id := range slices.Compact(slices.Sorted(slices.Values(ids))) {
		if content, err := s.call.OpenBlob(ctx, id); err == nil {
			_ = content.Close() // it was not even read
		} else if errors.Is(err, store.ErrNotFound) {
			missing = append(missing, id)
		} else {
			return err
		}
	}
	if missing == nil {
		return nil
	}
	return &jmap.SetError{Type: "blobNotFound", Description: "blob not found: uploads expire after a day, and parts are deleted with their email", NotFound: missing}
}

// addEmail stores the message that write makes, filed as given says, or else as defaults does.
func (s *setter) addEmail(ctx context.Context, given properties, defaults jmap.Object, write func(io.Writer) error) (jmap.Object, error) {
	targets, err := s.targets(given, defaults)
	if err != nil {
		return nil, err
	}
	const bufferBytes = 1 << 20 // a frame of the blob that is read, and one of the message that is written
	scratch := s.call.Memory().Scratch()
	defer scratch.Release()
	if err := scratch.Need(bufferBytes); err != nil {
		return nil, err
	}
	body, err := s.call.Store.NewBody()
	if err != nil {
		return nil, err
	}
	defer body.Abort() // of no effect once it was added
	summarizer := mime.NewSummarizer()
	if err := write(io.MultiWriter(&sizeLimit{maxBytes: s.call.MaxUploadBytes()}, body, summarizer)); err != nil {
		return nil, err
	}
	summary := summarizer.Summary()
	res, err := s.outcome(s.call.Store.AddMessage(ctx, body, &storepb.AddMessage{Summary: summary.Marshal(), Targets: targets, IfUnchanged: s.condition}))
	if errors.Is(err, store.ErrOverQuota) {
		return nil, jmap.Refuse("overQuota", "the account is over quota")
	} else if err != nil {
		return nil, err
	}
	return s.added(res.Placed, summary.RawBytes)
}

// withFilingErrors adds mailboxIds, keywords and receivedAt to the invalid properties of a new
// email, if they are invalid too.
func (s *setter) withFilingErrors(given properties, invalid error) error {
	_, err := s.targets(given, jmap.Object{"receivedAt": jmap.UTCDate(time.Now())})
	return jmap.JoinInvalid(invalid, err)
}

func (s *setter) targets(given properties, defaults jmap.Object) (targets []*storepb.Target, _ error) {
	f, err := s.readFiling(given.value("mailboxIds", nil), given.value("keywords", defaults["keywords"]))
	date, _ := given.value("receivedAt", defaults["receivedAt"]).(string)
	received, dateErr := time.Parse(time.RFC3339, date)
	if year := received.UTC().Year(); dateErr != nil || year < 1 || year > 9999 {
		err = jmap.JoinInvalid(err, jmap.InvalidProperty("receivedAt", "receivedAt must be a date such as 2026-10-30T06:12:00Z"))
	}
	if err != nil {
		return nil, err
	}
	flags, others := mailindex.SplitKeywords(f.keywords)
	for _, m := range f.mailboxes {
		if err := s.need(m, store.RightInsert|keywordRights(f.keywords)); err != nil {
			return nil, err
		}
		targets = append(targets, &storepb.Target{Account: uint64(s.Owner), Mailbox: uint64(m), Flags: uint32(flags), Keywords: others,
			InternalDateUnix: received.Unix(), EnforceQuota: true, Reader: s.guest()})
	}
	return targets, nil
}

// added is what a client is told of a new email. That includes its mailboxes, if the quota ended or one was deleted before it was in all.
func (s *setter) added(placed []*storepb.PlacedMessage, sizeBytes int64) (jmap.Object, error) {
	id := store.EmailID(placed[0].Email)
	threads, err := s.view.Threads([]store.EmailID{id})
	if err != nil {
		return nil, err
	}
	var e mailindex.Email // not the index's, which lacks what the user may not read
	told := []string{"blobId", "threadId", "size"}
	for _, p := range placed {
		if p.Code == 0 {
			e = append(e, mailindex.Copy{Email: id, Thread: threads[0], Mailbox: store.MailboxID(p.Mailbox), SizeBytes: uint32(sizeBytes)})
		} else {
			told = append(told, "mailboxIds")
		}
	}
	return s.metadata(e, told...), nil
}

// sizeLimit fails once too much was written to it.
type sizeLimit struct{ written, maxBytes int64 }

// Write implements io.Writer.
func (l *sizeLimit) Write(p []byte) (int, error) {
	if l.written += int64(len(p)); l.written > l.maxBytes {
		return 0, jmap.Refuse("tooLarge", "a message cannot exceed %d bytes", l.maxBytes)
	}
	return len(p), nil
}
