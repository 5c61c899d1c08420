package jmapd

import (
	"encoding/json"
	"net/http"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/membudget"
)

// What a request holds of the memory budget for its buffers, whatever it asks for.
const (
	requestBaseBytes  = 64 << 10
	transferBaseBytes = 768 << 10 // a frame of the body, plain and compressed
)

// Memory returns the request's lease on the memory budget, which the call's context also carries.
// What a method adds to it is given back when the method returns.
func (c *Call) Memory() *membudget.Lease { return c.memory }

// leased runs an endpoint with a lease that holds at least baseBytes.
func (s *Server) leased(baseBytes int64, serve endpoint) endpoint {
	return func(w http.ResponseWriter, r *http.Request, u User) error {
		w, r, lease := s.cfg.Memory.LeaseHTTP(w, r, u.Account)
		defer lease.Release()
		if err := lease.Grow(baseBytes); err != nil {
			return err
		}
		return serve(w, r, u)
	}
}

// parseRequest is jmap.ParseRequest within the limit on values and the memory budget.
func parseRequest(lease *membudget.Lease, raw []byte) (*jmap.Request, error) {
	const valueBytes = 100 // of a capability, a call or a creation id
	size, err := measureRequest(raw)
	if err != nil {
		return nil, err
	}
	scratch := lease.Scratch()
	if err := scratch.Need(size.Bytes + valueBytes*size.Values); err != nil {
		return nil, err
	}
	req, err := jmap.ParseRequest(raw)
	if err == nil {
		scratch.Keep(size.Bytes + valueBytes*int64(len(req.Using)+2*len(req.CreatedIDs)))
	}
	return req, err
}

// arguments resolves the references of a call, and reserves the memory for decoding its arguments.
func (x *exchange) arguments(call jmap.Invocation) (json.RawMessage, error) {
	scratch := x.memory.Scratch()
	if jmap.MayHaveReferences(call.Args) {
		if err := scratch.Need(4 * int64(len(call.Args)+x.answerBytes)); err != nil {
			return nil, err
		}
	}
	args, err := jmap.ResolveReferences(call.Args, x.answers)
	if err != nil {
		return nil, err
	}
	size := membudget.MeasureJSON(args)
	if size.Values > maxCallValues {
		return nil, jmap.Fail("requestTooLarge", "the arguments of a call can have at most %d values: split the call", maxCallValues)
	}
	// The decoder buffers the text, and each level of json.RawMessage copies it.
	need := 4*size.Bytes + size.DecodedBytes()
	scratch.Keep(need)
	return args, scratch.Need(need)
}
