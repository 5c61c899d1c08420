package filters

import (
	"context"
	"errors"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/protocol/sieve"
	"github.com/quorumail/quorumail/protocol/sieve/scripts"
	"github.com/quorumail/quorumail/store"
)

// Guard says whether a user may set up forwarding now. Its error is that of the method.
type Guard func(context.Context, *jmapd.Call) error

// Scripts is the module of SieveScript.
func Scripts(k *scripts.Keeper, mayForward Guard) jmapd.Module {
	return jmapd.Module{Capability: jmap.Sieve,
		Methods: map[string]jmapd.Method{
			"SieveScript/get":      jmapd.Handle(getScripts),
			"SieveScript/set":      jmapd.Handle(scriptSetter{k, mayForward}.set),
			"SieveScript/query":    jmapd.Handle(queryScripts),
			"SieveScript/validate": jmapd.Handle(validateScript),
		},
		ForServer: func(context.Context, *jmapd.Call) (jmap.Object, error) {
			return jmap.Object{"implementation": "Quorumail"}, nil
		},
		ForAccount: func(context.Context, *jmapd.Call) (jmap.Object, error) { // RFC 9661 §1.2.1
			return jmap.Object{"maxSizeScriptName": scripts.MaxNameBytes, "maxSizeScript": scripts.MaxScriptBytes, "maxNumberScripts": scripts.MaxScripts,
				"maxNumberRedirects": sieve.DefaultMaxRedirects, "sieveExtensions": sieve.Extensions(), "notificationMethods": []string{"mailto"}, "externalLists": nil}, nil
		},
		States: func(_ context.Context, c *jmapd.Call) (map[string]string, error) {
			x, err := scripts.ReadIndex(c.View(), c.Account)
			return map[string]string{"SieveScript": stateOf(x)}, err
		},
		Blob:      scriptBlob,
		Referrers: map[string]func(context.Context, *jmapd.Call, string) ([]string, error){"SieveScript": scriptsWithBlob},
	}
}

// stateOf does not depend on the order of the scripts, which a draft has not sorted yet.
func stateOf(x scripts.Index) string {
	byID := map[string]jmap.Object{}
	for _, s := range x.Scripts {
		byID[s.ID] = scriptObject(s)
	}
	return jmap.Digest(byID)
}

func blobID(s scripts.Script) string { return "Z" + s.Hash }

func scriptObject(s scripts.Script) jmap.Object {
	return jmap.Object{"id": s.ID, "name": s.Name, "blobId": blobID(s), "isActive": s.Active}
}

func getScripts(_ context.Context, c *jmapd.Call, a *jmap.GetArgs) (*jmap.GetResult, error) {
	x, err := scripts.ReadIndex(c.View(), c.Account)
	if err != nil {
		return nil, err
	}
	var all []jmap.Object
	for _, s := range x.Scripts {
		all = append(all, scriptObject(s))
	}
	return a.Answer(stateOf(x), all, []string{"name", "blobId", "isActive"})
}

func scriptBlob(_ context.Context, c *jmapd.Call, id string) ([]byte, error) {
	v := c.Store.View()
	defer v.Close()
	x, err := scripts.ReadIndex(v, c.Account)
	if err != nil {
		return nil, err
	}
	if s := x.Find(func(s scripts.Script) bool { return blobID(s) == id }); s != nil {
		return scripts.ReadText(v, c.Account, s.ID)
	}
	return nil, store.ErrNotFound
}

func scriptsWithBlob(_ context.Context, c *jmapd.Call, id string) (ids []string, err error) {
	x, err := scripts.ReadIndex(c.View(), c.Account)
	for _, s := range x.Scripts {
		if blobID(s) == id {
			ids = append(ids, s.ID)
		}
	}
	return ids, err
}

type validateArgs struct {
	AccountID string `json:"accountId"`
	BlobID    string `json:"blobId"`
}

// RFC 9661 §2.6.
func validateScript(ctx context.Context, c *jmapd.Call, a *validateArgs) (jmap.Object, error) {
	if a.BlobID == "" {
		return nil, jmap.InvalidArguments("blobId is required")
	}
	text, err := readScript(ctx, c, a.BlobID)
	if err == nil {
		_, err = scripts.Check(text)
	}
	refused := setError(err)
	if err != nil && refused == nil {
		return nil, err
	}
	return jmap.Object{"accountId": a.AccountID, "error": refused}, nil
}

func readScript(ctx context.Context, c *jmapd.Call, id string) ([]byte, error) {
	text, err := c.ReadBlob(ctx, id, scripts.MaxScriptBytes)
	if errors.Is(err, store.ErrNotFound) {
		return nil, &jmap.SetError{Type: "blobNotFound", NotFound: []string{id}}
	}
	return text, err
}
