package submission

import (
	"context"
	"encoding/json"
	"errors"
	"io"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/protocol/mdn"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
)

// mdnObject is the MDN of RFC 9007 §2.
type mdnObject struct {
	ForEmailID             nullable          `json:"forEmailId"`
	Subject                nullable          `json:"subject"`
	TextBody               nullable          `json:"textBody"`
	IncludeOriginalMessage bool              `json:"includeOriginalMessage"`
	ReportingUA            nullable          `json:"reportingUA"`
	Disposition            mdn.Disposition   `json:"disposition"`
	Gateway                nullable          `json:"mdnGateway"`
	OriginalRecipient      nullable          `json:"originalRecipient"`
	FinalRecipient         nullable          `json:"finalRecipient"`
	OriginalMessageID      nullable          `json:"originalMessageId"`
	Error                  []string          `json:"error"`
	ExtensionFields        map[string]string `json:"extensionFields"`
}

// nullable is a string that is null in JSON when it is empty.
type nullable string

// MarshalJSON implements json.Marshaler.
func (s nullable) MarshalJSON() ([]byte, error) {
	if s == "" {
		return []byte("null"), nil
	}
	return json.Marshal(string(s))
}

const (
	maxParsedMDNs = 16
	// maxMDNBytes is how much of a notification is read. Only the original message, which comes last, is larger.
	maxMDNBytes = 128 << 10
)

type mdnParseArgs struct {
	AccountID string   `json:"accountId"`
	BlobIDs   []string `json:"blobIds"`
}

type mdnParseResult struct {
	AccountID   string               `json:"accountId"`
	Parsed      map[string]mdnObject `json:"parsed"`
	NotParsable []string             `json:"notParsable"`
	NotFound    []string             `json:"notFound"`
}

// parseMDNs is RFC 9007 §2.2. forEmailId is always null, which the RFC allows.
func parseMDNs(ctx context.Context, c *jmapd.Call, args *mdnParseArgs) (*mdnParseResult, error) {
	if len(args.BlobIDs) > maxParsedMDNs {
		return nil, jmap.Fail("requestTooLarge", "at most %d blobs can be parsed at once", maxParsedMDNs)
	}
	scratch := c.Memory().Scratch()
	defer scratch.Release()
	if err := scratch.Need(mime.HeaderMemory(maxMDNBytes) + int64(len(args.BlobIDs))*2*maxMDNBytes); err != nil {
		return nil, err
	}
	res := &mdnParseResult{AccountID: args.AccountID}
	for _, id := range args.BlobIDs {
		switch n, err := readMDN(ctx, c, id); {
		case errors.Is(err, store.ErrNotFound):
			res.NotFound = append(res.NotFound, id)
		case errors.Is(err, mdn.ErrNoReport):
			res.NotParsable = append(res.NotParsable, id)
		case err != nil:
			return nil, err
		default:
			jmap.Put(&res.Parsed, id, mdnObject{Subject: nullable(n.Subject), TextBody: nullable(n.Text), IncludeOriginalMessage: n.IncludesOriginal,
				ReportingUA: nullable(n.ReportingUA), Disposition: n.Disposition, Gateway: nullable(n.Gateway),
				OriginalRecipient: nullable(n.OriginalRecipient), FinalRecipient: nullable(n.FinalRecipient),
				OriginalMessageID: nullable(n.OriginalMessageID), Error: n.Errors, ExtensionFields: n.Extensions})
		}
	}
	return res, nil
}

func readMDN(ctx context.Context, c *jmapd.Call, blobID string) (*mdn.Notification, error) {
	blob, err := c.OpenBlob(ctx, blobID)
	if err != nil {
		return nil, err
	}
	defer blob.Close()
	raw, err := io.ReadAll(io.LimitReader(blob, maxMDNBytes))
	if err != nil {
		return nil, err
	}
	return mdn.Parse(raw)
}
