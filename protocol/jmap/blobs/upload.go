package blobs

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/store"
)

// maxSources is the least that RFC 9404 §3.1 allows.
const maxSources = 64

type uploadArgs struct {
	AccountID string
	Create    map[string]json.RawMessage
}

// source is one piece of a new blob.
type source struct {
	Text   *string `json:"data:asText"`
	Bytes  []byte  `json:"data:asBase64"`
	BlobID string
	span
}

// uploader is one call of Blob/upload (RFC 9404 §4.1).
type uploader struct {
	call       *jmapd.Call
	toDo       map[string]json.RawMessage
	created    map[string]jmap.Object
	notCreated map[string]*jmap.SetError
}

func upload(ctx context.Context, c *jmapd.Call, args *uploadArgs) (jmap.Object, error) {
	if len(args.Create) > jmap.MaxSet {
		return nil, jmap.Fail("requestTooLarge", "at most %d blobs can be created at once", jmap.MaxSet)
	}
	u := &uploader{call: c, toDo: args.Create}
	for _, creationID := range slices.Sorted(maps.Keys(args.Create)) {
		if err := u.settle(ctx, creationID); err != nil {
			return nil, err
		}
	}
	return jmap.Object{"accountId": args.AccountID, "created": u.created, "notCreated": u.notCreated}, nil
}

// settle makes or refuses a blob, unless that is done or under way.
func (u *uploader) settle(ctx context.Context, creationID string) error {
	raw, ok := u.toDo[creationID]
	if !ok {
		return nil
	}
	delete(u.toDo, creationID)
	return jmapd.Refused(&u.notCreated, creationID, u.create(ctx, creationID, raw))
}

// newBlob is an UploadObject.
type newBlob struct {
	Data []source
	Type *string
}

func readNewBlob(raw json.RawMessage) (blob newBlob, _ error) {
	var given map[string]json.RawMessage
	var errs []error
	if json.Unmarshal(raw, &given) != nil || jmap.Decode(given["data"], &blob.Data) != nil || blob.Data == nil || len(blob.Data) > maxSources {
		errs = append(errs, jmap.InvalidProperty("data", "data must be a list of at most %d sources (text, base64 or a range of another blob)", maxSources))
	}
	for _, name := range slices.Sorted(maps.Keys(given)) {
		if name != "data" && !jmap.IsNull(given[name]) && (name != "type" || json.Unmarshal(given[name], &blob.Type) != nil) {
			errs = append(errs, jmap.InvalidProperty(name, "only data and type can be set, and type must be a string"))
		}
	}
	return blob, jmap.JoinInvalid(errs...)
}

func (u *uploader) create(ctx context.Context, creationID string, raw json.RawMessage) error {
	blob, err := readNewBlob(raw)
	if err != nil {
		return err
	}
	for _, s := range blob.Data { // RFC 8620 §5.3: what is referred to comes first
		if other, ok := strings.CutPrefix(s.BlobID, "#"); ok {
			if err := u.settle(ctx, other); err != nil {
				return err
			}
		}
	}
	id, size, err := u.call.UploadFrom(ctx, func(w io.Writer) error {
		for _, s := range blob.Data {
			if err := s.write(ctx, u.call, w); err != nil {
				return err
			}
		}
		return nil
	})
	if err == nil {
		u.call.Created(creationID, id)
		jmap.Put(&u.created, creationID, jmap.Object{"id": id, "type": blob.Type, "size": size})
	}
	return err
}

func (s source) write(ctx context.Context, c *jmapd.Call, w io.Writer) (err error) {
	switch text, bytes, blob := s.Text != nil, s.Bytes != nil, s.BlobID != "" || s.span != (span{}); {
	case text && !bytes && !blob:
		_, err = io.WriteString(w, *s.Text)
	case bytes && !text && !blob:
		_, err = w.Write(s.Bytes)
	case blob && !text && !bytes:
		err = s.writeSpan(ctx, c, w)
	default:
		err = jmap.InvalidProperty("data", "each source must have exactly one of data:asText, data:asBase64 and blobId")
	}
	return err
}

func (s source) writeSpan(ctx context.Context, c *jmapd.Call, w io.Writer) error {
	content, err := c.OpenBlob(ctx, s.BlobID)
	if errors.Is(err, store.ErrNotFound) {
		return jmap.InvalidProperty("data", "blob %q not found", s.BlobID)
	} else if err != nil {
		return err
	}
	defer content.Close()
	size, truncated, err := s.copy(w, content)
	if truncated {
		return jmap.InvalidProperty("data", "the blob %q has only %d bytes", s.BlobID, size)
	}
	return err
}
