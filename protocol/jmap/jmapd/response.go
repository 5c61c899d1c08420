package jmapd

import (
	"bytes"
	"encoding/json"
	"io"
	"slices"

	"github.com/quorumail/quorumail/protocol/jmap"
)

// pieces is a JSON text in several slices. Encoding a large value that is JSON already would make
// several copies of it, one for each level that contains it.
type pieces [][]byte

// joinUpToBytes is up to which size a response is sent as one piece.
const joinUpToBytes = 256 << 10

func (p pieces) size() (n int) {
	for _, piece := range p {
		n += len(piece)
	}
	return n
}

func (p pieces) writeTo(w io.Writer) error {
	for _, piece := range p {
		if _, err := w.Write(piece); err != nil {
			return err
		}
	}
	return nil
}

// splice encodes v, and inserts items into its empty array of the given name.
func splice(v any, name string, items []pieces) (pieces, error) {
	raw, err := jmap.Marshal(v)
	if err != nil {
		return nil, err
	}
	open, comma := []byte(`"`+name+`":[`), []byte(",")
	at := bytes.Index(raw, open) + len(open) // a quote within a string is escaped, so this is the name
	out := pieces{raw[:at]}
	for i, item := range items {
		if i > 0 {
			out = append(out, comma)
		}
		out = append(out, item...)
	}
	return append(out, raw[at:]), nil
}

// encodeResult encodes the result of a method.
func encodeResult(result any) (json.RawMessage, error) {
	get, ok := result.(*jmap.GetResult)
	if !ok || get == nil {
		return jmap.Marshal(result)
	}
	items := make([]pieces, len(get.List))
	for i, record := range get.List {
		raw, encoded := record.(json.RawMessage)
		if !encoded {
			var err error
			if raw, err = jmap.Marshal(record); err != nil {
				return nil, err
			}
		}
		items[i] = pieces{raw}
	}
	head := *get
	head.List = nil
	all, err := splice(head, "list", items)
	return slices.Concat(all...), err
}

// encodeResponse encodes a response without copying its results. head is nil except on a WebSocket.
func encodeResponse(head *socketHead, res *jmap.Response) (pieces, error) {
	items := make([]pieces, len(res.MethodResponses))
	for i, answer := range res.MethodResponses {
		name, _ := jmap.Marshal(answer.Name) // strings can always be encoded
		id, _ := jmap.Marshal(answer.CallID)
		items[i] = pieces{slices.Concat([]byte("["), name, []byte(",")), answer.Args, slices.Concat([]byte(","), id, []byte("]"))}
	}
	rest := *res
	rest.MethodResponses = []jmap.Invocation{}
	return splice(struct {
		*socketHead
		*jmap.Response
	}{head, &rest}, "methodResponses", items)
}
