package contacts

import (
	"context"
	"maps"
	"slices"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
)

// setCards is ContactCard/set. It takes several commands if the cards do not fit into one, as when
// cards with large photos go to the trash. RFC 8620 §5.3 makes only each record's change atomic.
func setCards(ctx context.Context, c *jmapd.Call, args *jmap.SetArgs) (*jmap.SetResult, error) {
	res, err := setCardsOnce(ctx, c, args)
	for err == nil && isCutShort(res) {
		args = refusedPart(c, args, res)
		next, err := setCardsOnce(ctx, c, args)
		if err != nil {
			return nil, jmap.Fail("serverPartialFail", "only some of the cards were changed: %v", err)
		}
		addResult(res, next)
	}
	return res, err
}

func isCutShort(res *jmap.SetResult) bool {
	return slices.ContainsFunc([]map[string]*jmap.SetError{res.NotCreated, res.NotUpdated, res.NotDestroyed}, func(refusals map[string]*jmap.SetError) bool {
		return slices.Contains(slices.Collect(maps.Values(refusals)), errFull)
	})
}

// refusedPart returns all changes that were refused, since some may depend on those that did not fit.
func refusedPart(c *jmapd.Call, args *jmap.SetArgs, res *jmap.SetResult) *jmap.SetArgs {
	rest := &jmap.SetArgs{AccountID: args.AccountID}
	if args.IfInState != nil {
		rest.IfInState = new(res.NewState)
	}
	for name := range res.NotCreated {
		jmap.Put(&rest.Create, name, args.Create[name])
	}
	for name, patch := range args.Update {
		if res.NotUpdated[c.Resolve(name)] != nil {
			jmap.Put(&rest.Update, name, patch)
		}
	}
	for _, name := range args.Destroy {
		if res.NotDestroyed[c.Resolve(name)] != nil {
			rest.Destroy = append(rest.Destroy, name)
		}
	}
	return rest
}

func addResult(res, next *jmap.SetResult) {
	// If another client came in between, the earlier state makes this client fetch that change too.
	if next.OldState == res.NewState {
		res.NewState = next.NewState
	}
	for name, card := range next.Created {
		jmap.Put(&res.Created, name, card)
	}
	for id, card := range next.Updated {
		jmap.Put(&res.Updated, id, card)
	}
	res.Destroyed = append(res.Destroyed, next.Destroyed...)
	res.NotCreated, res.NotUpdated, res.NotDestroyed = next.NotCreated, next.NotUpdated, next.NotDestroyed
}
