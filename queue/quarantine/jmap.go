package quarantine

import (
	"context"
	"maps"
	"slices"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/store"
)

// Module shows users their quarantine as the JMAP type QuarantinedEmail. It has no state for push, which would cost a walk through the queues for each
// message that an account gets.
func (k *Keeper) Module() jmapd.Module {
	return jmapd.Module{Capability: jmap.Own, Methods: map[string]jmapd.Method{"QuarantinedEmail/get": jmapd.Handle(k.get), "QuarantinedEmail/set": jmapd.Handle(k.set),
		"QuarantinedEmail/preview": jmapd.Handle(k.preview)}}
}

var properties = []string{"queueId", "from", "to", "subject", "reason", "receivedAt", "expiresAt", "isOutgoing", "isRequested", "mayRelease", "mayDelete", "mayPreview"}

func (m *Kept) id() string { return jmap.FormatID('Q', m.Message) }

func objects(list []*Kept) (all []jmap.Object) {
	for _, m := range list {
		all = append(all, jmap.Object{"id": m.id(), "queueId": m.QueueID, "from": m.From, "to": m.To, "subject": m.Subject, "reason": m.Reason,
			"receivedAt": jmap.UTCDate(m.Since), "expiresAt": jmap.UTCDate(m.Until), "isOutgoing": m.Outgoing, "isRequested": m.Asked,
			"mayRelease": m.MayRelease, "mayDelete": m.MayDelete, "mayPreview": m.MayPreview})
	}
	return all
}

type getResult struct {
	*jmap.GetResult
	Total int `json:"total"` // with the older ones that are not shown
}

func (k *Keeper) get(_ context.Context, c *jmapd.Call, a *jmap.GetArgs) (getResult, error) {
	list, total, err := k.KeptOf(c.View(), c.Account)
	if err != nil {
		return getResult{}, err
	}
	all := objects(list)
	res, err := a.Answer(jmap.Digest(all), all, properties)
	return getResult{res, total}, err
}

type previewArgs struct {
	AccountID string `json:"accountId"`
	ID        string `json:"id"`
}

func (k *Keeper) preview(ctx context.Context, c *jmapd.Call, a *previewArgs) (*Preview, error) {
	list, _, err := k.KeptOf(c.View(), c.Account)
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(list, func(m *Kept) bool { return m.id() == a.ID })
	switch {
	case i < 0:
		return nil, &jmap.MethodError{Type: "notFound"}
	case !list[i].MayPreview:
		return nil, &jmap.MethodError{Type: "forbidden", Description: "only an administrator can read this message"}
	}
	return ReadPreview(ctx, c.View(), k.cfg.OpenBody, list[i].Message, c.Memory())
}

func (k *Keeper) set(ctx context.Context, c *jmapd.Call, a *jmap.SetArgs) (*jmap.SetResult, error) {
	list, _, err := k.KeptOf(c.View(), c.Account)
	if err != nil {
		return nil, err
	}
	res := &jmap.SetResult{AccountID: a.AccountID, OldState: jmap.Digest(objects(list))}
	if err := a.CheckState(res.OldState); err != nil {
		return nil, err
	}
	if err := k.apply(ctx, list, a, res); err != nil && len(res.Updated)+len(res.Destroyed) > 0 {
		return nil, store.ErrUnknownOutcome // RFC 8620 §3.6.2: any other error would say that nothing has changed
	} else if err != nil {
		return nil, err
	}
	list, _, err = k.KeptOf(c.View(), c.Account)
	res.NewState = jmap.Digest(objects(list))
	return res, err
}

func (k *Keeper) apply(ctx context.Context, list []*Kept, a *jmap.SetArgs, res *jmap.SetResult) (failed error) {
	done := func(id string, refused *map[string]*jmap.SetError, act func(context.Context, *Kept) error) bool {
		err := store.ErrNotFound
		if i := slices.IndexFunc(list, func(m *Kept) bool { return m.id() == id }); i >= 0 && failed == nil {
			err = act(ctx, list[i])
		}
		if e := jmapd.AsSetError(err); e != nil {
			jmap.Put(refused, id, e)
		} else {
			failed = err
		}
		return err == nil
	}
	for id := range a.Create {
		jmap.Put(&res.NotCreated, id, jmap.Refuse("forbidden", "only filtering can quarantine a message"))
	}
	for id, patch := range a.Update {
		if slices.Contains(a.Destroy, id) {
			jmap.Put(&res.NotUpdated, id, jmap.Refuse("willDestroy", "the same call destroys this message"))
		} else if done(id, &res.NotUpdated, func(ctx context.Context, m *Kept) error { return k.update(ctx, m, patch) }) {
			jmap.Put(&res.Updated, id, nil)
		}
	}
	for _, id := range a.Destroy {
		if done(id, &res.NotDestroyed, k.Delete) {
			res.Destroyed = append(res.Destroyed, id)
		}
	}
	return failed
}

func (k *Keeper) update(ctx context.Context, m *Kept, patch jmap.Patch) error {
	invalid := slices.DeleteFunc(slices.Sorted(maps.Keys(patch)), func(p string) bool {
		return (p == "isReleased" || p == "isRequested") && string(patch[p]) == "true"
	})
	if len(invalid) > 0 {
		return &jmap.SetError{Type: "invalidProperties", Description: "only isReleased and isRequested can be set, and only to true", Properties: invalid}
	}
	switch {
	case patch["isReleased"] != nil:
		return k.Release(ctx, m)
	case patch["isRequested"] != nil:
		return k.Ask(ctx, m)
	}
	return nil
}
