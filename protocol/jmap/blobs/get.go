package blobs

import (
	"bytes"
	"context"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/base64"
	"errors"
	"hash"
	"io"
	"math"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/protocol/membudget"
	"github.com/quorumail/quorumail/store"
)

// maxDataBytes bounds the data in one answer. For more there is the download.
const maxDataBytes = 8 << 20

const (
	asEither = "data"
	asText   = "data:asText"
	asBase64 = "data:asBase64"
)

var digests = map[string]func() hash.Hash{"digest:sha": sha1.New, "digest:sha-256": sha256.New, "digest:sha-512": sha512.New}

// span is a part of a blob.
type span struct {
	Offset uint64
	Length *uint64 // nil: to the end
}

// copy writes the span of a blob, and tells how much of that was read, and whether it ended too early.
func (s span) copy(w io.Writer, blob io.Reader) (read int64, truncated bool, err error) {
	read, err = io.CopyN(io.Discard, blob, int64(min(s.Offset, math.MaxInt64)))
	var n int64
	if err == nil && s.Length == nil {
		n, err = io.Copy(w, blob)
	} else if err == nil {
		n, err = io.CopyN(w, blob, int64(min(*s.Length, math.MaxInt64)))
	}
	if err == io.EOF {
		return read + n, true, nil
	}
	return read + n, false, err
}

type getArgs struct {
	jmap.GetArgs
	span
}

func (a *getArgs) wants(properties ...string) bool {
	return slices.ContainsFunc(properties, func(p string) bool { return slices.Contains(a.Properties, p) })
}

// get is RFC 9404 §4.2.
func get(ctx context.Context, c *jmapd.Call, args *getArgs) (*jmap.GetResult, error) {
	if args.IDs == nil {
		return nil, jmap.InvalidArguments("ids is required")
	}
	if args.Properties == nil {
		args.Properties = []string{asEither, "size"}
	}
	for _, p := range args.Properties {
		if strings.HasPrefix(p, "digest:") && digests[p] == nil {
			return nil, jmap.InvalidArguments("unsupported digest algorithm in %.80q", p)
		}
	}
	res, data := &jmap.GetResult{AccountID: args.AccountID}, &boundedData{memory: c.Memory().Scratch()}
	for _, id := range args.IDs {
		switch blob, err := args.read(ctx, c, id, data); {
		case errors.Is(err, store.ErrNotFound):
			res.NotFound = append(res.NotFound, id)
		case err != nil:
			return nil, err
		default:
			res.List = append(res.List, blob)
		}
	}
	return res, nil
}

// boundedData holds the data of all blobs of an answer.
type boundedData struct {
	all    bytes.Buffer
	memory membudget.Scratch
}

// dataFactor is the memory for each byte of data: the buffer, the text and its base64, and their
// JSON, in which a control character takes six bytes.
const dataFactor = 20

func (d *boundedData) Write(p []byte) (int, error) {
	if d.all.Len()+len(p) > maxDataBytes {
		return 0, jmap.Fail("requestTooLarge", "a response can contain at most %d bytes of data: request a range, or download the blob", maxDataBytes)
	}
	if err := d.memory.Need(dataFactor * int64(d.all.Len()+len(p))); err != nil {
		return 0, err
	}
	return d.all.Write(p)
}

func (a *getArgs) read(ctx context.Context, c *jmapd.Call, id string, data *boundedData) (jmap.Object, error) {
	content, err := c.OpenBlob(ctx, id)
	if err != nil {
		return nil, err
	}
	defer content.Close()
	var writers []io.Writer
	hashes, start := map[string]hash.Hash{}, data.all.Len()
	for name, newHash := range digests {
		if a.wants(name) {
			hashes[name] = newHash()
			writers = append(writers, hashes[name])
		}
	}
	if a.wants(asEither, asText, asBase64) {
		writers = append(writers, data)
	}
	read, truncated, err := a.copy(io.MultiWriter(writers...), content)
	if err != nil {
		return nil, err
	}
	blob := a.withData(data.all.Bytes()[start:])
	if blob["id"] = id; truncated {
		blob["isTruncated"] = true
	}
	for name, h := range hashes {
		blob[name] = h.Sum(nil)
	}
	if a.wants("size") {
		var rest int64
		rest, err = io.Copy(io.Discard, content)
		blob["size"] = read + rest
	}
	return blob, err
}

func (a *getArgs) withData(data []byte) jmap.Object {
	blob, isText := jmap.Object{}, utf8.Valid(data)
	switch {
	case isText && a.wants(asText, asEither):
		blob[asText] = string(data)
	case a.wants(asText):
		blob[asText], blob["isEncodingProblem"] = nil, true
	case a.wants(asEither):
		blob["isEncodingProblem"] = true
	}
	if a.wants(asBase64) || !isText && a.wants(asEither) {
		blob[asBase64] = base64.StdEncoding.EncodeToString(data)
	}
	return blob
}
