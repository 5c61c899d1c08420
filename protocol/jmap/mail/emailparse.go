package mail

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"slices"

	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/email"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/protocol/membudget"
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
	preamble = lazy.Regexp(`^\x{FEFF}?(From +[^: ].*\n)?`)
	// messageStart is a header field. Whatever follows can be read somehow.
	messageStart = lazy.Regexp(`^[A-Za-z0-9][!-9;-~]*[ \t]*:`)
	errNoMessage = jmap.Refuse("invalidEmail", "the blob is not a message: it does not begin with a header field")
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
	answer := newAnswer(c.Memory(), 3)
	for _, id := range args.BlobIDs {
		raw, err := answer.add(func() (jmap.Object, error) { return parseBlob(ctx, c, c.Resolve(id), args.Properties, selection) })
		switch {
		case errors.Is(err, membudget.ErrTooLarge):
			return nil, err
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
	object := jmap.Object{}
	return object, c.WithBlob(ctx, id, c.MaxUploadBytes(), func(raw *io.SectionReader) error {
		blob, ok := jmap.ParseBlobID(id)
		if !ok {
			return errNoMessage
		}
		scratch := c.Memory().Scratch()
		defer scratch.Release()
		summary, err := summarize(&scratch, raw)
		if err != nil {
			return err
		}
		known := jmap.Object{"blobId": id, "size": raw.Size()}
		for _, p := range metadata {
			if slices.Contains(properties, p) {
				object[p] = known[p]
			}
		}
		return selection.Read(email.Message{Summary: summary, Memory: c.Memory(), Open: func() (io.ReaderAt, error) { return raw, nil },
			BlobID: func(part []int) string { return blob.Within(part).String() }}, object)
	})
}

// summarize parses a blob, or returns errNoMessage.
func summarize(scratch *membudget.Scratch, raw *io.SectionReader) (*mime.Summary, error) {
	if err := scratch.Need(mime.SummarizeMemory(raw.Size())); err != nil {
		return nil, err
	}
	head, err := io.ReadAll(io.NewSectionReader(raw, 0, min(raw.Size(), mime.MaxHeaderBytes)))
	if err != nil {
		return nil, err
	}
	if !messageStart().Match(head[len(preamble().Find(head)):]) {
		return nil, errNoMessage
	}
	return mime.Summarize(raw)
}
