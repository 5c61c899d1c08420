package mail

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"regexp"
	"slices"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/email"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
)

type parseArgs struct {
	AccountID           string
	BlobIDs, Properties []string
	email.Args
}

type parseResult struct {
	AccountID   string                     `json:"accountId"`
	Parsed      map[string]json.RawMessage `json:"parsed"`
	NotParsable []string                   `json:"notParsable"`
	NotFound    []string                   `json:"notFound"`
}

var (
	// preamble is what files may have before a message: a byte order mark, and the line of the mbox format.
	preamble = regexp.MustCompile(`^\x{FEFF}?(From +[^: ].*\n)?`)
	// messageStart is a header field. Whatever follows can be read somehow.
	messageStart = regexp.MustCompile(`^[A-Za-z0-9][!-9;-~]*[ \t]*:`)
	errNoMessage = jmap.Refuse("invalidEmail", "the blob is no message: it does not begin with a header field")
)

// parseEmails is RFC 8621 §4.9.
func parseEmails(ctx context.Context, c *jmapd.Call, args *parseArgs) (*parseResult, error) {
	if len(args.BlobIDs) > jmap.MaxGet {
		return nil, tooMany(jmap.MaxGet)
	}
	if args.Properties == nil {
		args.Properties = email.DefaultProperties
	}
	selection, err := email.Select(args.Properties, args.Args)
	if err != nil {
		return nil, jmap.InvalidArguments("%v", err)
	}
	res := &parseResult{AccountID: args.AccountID}
	var size answerSize
	for _, id := range args.BlobIDs {
		switch raw, err := size.add(parseBlob(ctx, c, c.Resolve(id), args.Properties, selection)); {
		case errors.Is(err, store.ErrNotFound):
			res.NotFound = append(res.NotFound, id)
		case errors.Is(err, errNoMessage) || errors.Is(err, store.ErrTooLarge):
			res.NotParsable = append(res.NotParsable, id)
		case err != nil:
			return nil, err
		default:
			jmap.Put(&res.Parsed, id, raw)
		}
	}
	return res, nil
}

func parseBlob(ctx context.Context, c *jmapd.Call, id string, properties []string, selection *email.Selection) (jmap.Object, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	raw, err := c.ReadBlob(ctx, id, c.MaxUploadBytes())
	if err != nil {
		return nil, err
	}
	blob, ok := jmap.ParseBlobID(id)
	if !ok || !messageStart.Match(raw[len(preamble.Find(raw)):]) {
		return nil, errNoMessage
	}
	summary, err := mime.Summarize(bytes.NewReader(raw))
	if err != nil {
		return nil, err
	}
	object, known := jmap.Object{}, jmap.Object{"blobId": id, "size": len(raw)}
	for _, p := range metadata {
		if slices.Contains(properties, p) {
			object[p] = known[p]
		}
	}
	return object, selection.Read(email.Message{Summary: summary, Open: func() (io.ReaderAt, error) { return bytes.NewReader(raw), nil },
		BlobID: func(part []int) string { return blob.Within(part).String() }}, object)
}
