package admin

import (
	"bytes"
	"context"
	"runtime/pprof"
	"time"

	"github.com/quorumail/quorumail/store"
)

// ProfileRequest asks for a profile of the node's process (method "profile"): "cpu", over Seconds, or one of runtime/pprof's by its
// name, such as "heap" or "goroutine".
type ProfileRequest struct {
	Kind    string `json:"kind"`
	Seconds int    `json:"seconds"` // 1 to 60
}

// Profile is a profile as "go tool pprof" reads it.
type Profile struct {
	Data []byte `json:"data"`
}

// TakeProfile answers ProfileRequest. store.ErrInvalid: there is no such profile; store.ErrConflict: another CPU profile is being taken.
func TakeProfile(ctx context.Context, r ProfileRequest) (Profile, error) {
	var out bytes.Buffer
	if r.Kind != "cpu" {
		p := pprof.Lookup(r.Kind)
		if p == nil {
			return Profile{}, store.Errorf(store.ErrInvalid, "unknown profile %q: choose cpu, heap, allocs, goroutine, mutex or block", r.Kind)
		}
		err := p.WriteTo(&out, 0)
		return Profile{out.Bytes()}, err
	}
	if r.Seconds < 1 || r.Seconds > 60 {
		return Profile{}, store.Errorf(store.ErrInvalid, "cannot profile for %d seconds: choose 1 to 60", r.Seconds)
	}
	if err := pprof.StartCPUProfile(&out); err != nil {
		return Profile{}, store.Errorf(store.ErrConflict, "start profiling: %w", err)
	}
	t := time.NewTimer(time.Duration(r.Seconds) * time.Second)
	defer t.Stop()
	select {
	case <-t.C:
	case <-ctx.Done():
	}
	pprof.StopCPUProfile()
	return Profile{out.Bytes()}, ctx.Err()
}
