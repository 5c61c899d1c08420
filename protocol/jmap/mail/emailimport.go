package mail

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"strings"
	"time"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
)

type importArgs struct {
	AccountID string
	IfInState *string
	Emails    map[string]json.RawMessage
}

// importEmails is RFC 8621 §4.8.
func (a *account) importEmails(ctx context.Context, args *importArgs) (jmap.Object, error) {
	return a.addEach(args.IfInState, args.Emails, func(s *setter, id string) (jmap.Object, error) { return s.importEmail(ctx, args.Emails[id]) })
}

// addEach is what Email/import and Email/copy share.
func (a *account) addEach(ifInState *string, records map[string]json.RawMessage, add func(*setter, string) (jmap.Object, error)) (jmap.Object, error) {
	if records == nil {
		return nil, jmap.InvalidArguments("emails is required")
	}
	if len(records) > jmap.MaxSet {
		return nil, tooMany(jmap.MaxSet)
	}
	s, err := a.beginEmails(ifInState)
	if err != nil {
		return nil, err
	}
	if err := s.createEach(sortedKeys(records), func(id string) (jmap.Object, error) { return add(s, id) }); err != nil {
		return nil, err
	}
	s.finishEmails()
	r := &s.result
	return jmap.Object{"accountId": r.AccountID, "oldState": orNull(r.OldState), "newState": r.NewState, "created": r.Created, "notCreated": r.NotCreated}, nil
}

func (s *setter) importEmail(ctx context.Context, raw json.RawMessage) (jmap.Object, error) {
	given, err := readProperties(raw)
	if err != nil {
		return nil, err
	}
	invalid := given.only("blobId", "mailboxIds", "keywords", "receivedAt")
	id, _ := given.value("blobId", nil).(string)
	content, err := s.call.OpenBlob(ctx, id)
	if errors.Is(err, store.ErrNotFound) {
		return nil, s.withFilingErrors(given, jmap.JoinInvalid(invalid, jmap.InvalidProperty("blobId", "blob %.60q not found", id)))
	} else if err != nil {
		return nil, err
	}
	defer content.Close()
	if invalid != nil {
		return nil, s.withFilingErrors(given, invalid)
	}
	head, err := io.ReadAll(io.LimitReader(content, mime.MaxHeaderBytes))
	if err != nil {
		return nil, err
	}
	if head = head[len(preamble().Find(head)):]; !messageStart().Match(head) {
		return nil, errNoMessage
	}
	return s.addEmail(ctx, given, jmap.Object{"receivedAt": jmap.UTCDate(lastReceived(head))}, func(w io.Writer) error {
		// A file with the line ends of Unix gets those of mail. Any other message stays as it is, for it may have binary parts.
		if line, _, _ := bytes.Cut(head, []byte("\n")); !bytes.HasSuffix(line, []byte("\r")) {
			w = mime.WithCRLF(w)
		}
		_, err := io.Copy(w, io.MultiReader(bytes.NewReader(head), content))
		return err
	})
}

// lastReceived is the time of the topmost Received field, or now.
func lastReceived(head []byte) time.Time {
	field := mime.ParseHeader(head).Get("Received")
	if t, err := mime.ParseDate(field[strings.LastIndexByte(field, ';')+1:]); err == nil {
		return t
	}
	return time.Now()
}
