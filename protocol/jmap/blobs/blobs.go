// Package blobs lets JMAP clients make, read and look up blobs within a request (RFC 9404). It keeps nothing: what it makes is an upload of package jmapd.
package blobs

import (
	"context"
	"maps"
	"slices"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
)

// Module has Blob/upload, Blob/get and Blob/lookup.
func Module() jmapd.Module {
	return jmapd.Module{Capability: jmap.Blob, Shared: true, ForAccount: capability,
		Methods: map[string]jmapd.Method{"Blob/upload": jmapd.Handle(upload), "Blob/get": jmapd.Handle(get), "Blob/lookup": jmapd.Handle(lookup)}}
}

func capability(_ context.Context, c *jmapd.Call) (jmap.Object, error) {
	types := []string{}
	for _, m := range c.Modules() {
		types = append(types, slices.Sorted(maps.Keys(m.Referrers))...)
	}
	return jmap.Object{"maxSizeBlobSet": c.MaxUploadBytes(), "maxDataSources": maxSources, "supportedTypeNames": types,
		"supportedDigestAlgorithms": []string{"sha-256", "sha-512", "sha"}}, nil
}

type lookupArgs struct {
	jmap.GetArgs
	TypeNames []string
}

// lookup is RFC 9404 §4.3. A blob that does not exist is answered as one to which nothing refers, so that nobody learns of others' blobs.
func lookup(ctx context.Context, c *jmapd.Call, args *lookupArgs) (*jmap.GetResult, error) {
	modules, of := c.Modules(), map[string]int{}
	for _, name := range args.TypeNames {
		if of[name] = slices.IndexFunc(modules, func(m jmapd.Module) bool { return m.Referrers[name] != nil && c.Uses(m.Capability) }); of[name] < 0 {
			return nil, jmap.Fail("unknownDataType", `type %q cannot reference blobs, or its capability is not in "using"`, name)
		}
	}
	res := &jmap.GetResult{AccountID: args.AccountID}
	for _, id := range args.IDs {
		matched := map[string]jmap.List[string]{}
		for name, i := range of {
			var err error
			if matched[name], err = modules[i].Referrers[name](ctx, c, id); err != nil {
				return nil, err
			}
		}
		res.List = append(res.List, jmap.Object{"id": id, "matchedIds": matched})
	}
	return res, nil
}
