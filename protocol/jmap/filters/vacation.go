package filters

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/protocol/sieve/scripts"
	"github.com/quorumail/quorumail/store"
)

// singleton is the id of an account's one VacationResponse.
const singleton = "singleton"

// Vacation is the module of VacationResponse.
func Vacation(k *scripts.Keeper) jmapd.Module {
	set := func(ctx context.Context, c *jmapd.Call, a *jmap.SetArgs) (res *jmap.SetResult, err error) {
		err = k.Edit(ctx, c.Account, func(d *scripts.Draft) (err error) {
			res, err = setVacation(d, a)
			return err
		})
		return res, err
	}
	return jmapd.Module{Capability: jmap.Vacation,
		Methods: map[string]jmapd.Method{"VacationResponse/get": jmapd.Handle(getVacation), "VacationResponse/set": jmapd.Handle(set)},
		States: func(_ context.Context, c *jmapd.Call) (map[string]string, error) {
			v, err := scripts.ReadVacation(c.View(), c.Account)
			return map[string]string{"VacationResponse": jmap.Digest(vacationObject(v))}, err
		}}
}

// vacationObject leaves out what is null.
func vacationObject(v scripts.Vacation) jmap.Object {
	record := jmap.Object{"id": singleton, "isEnabled": v.Enabled}
	for p, text := range map[string]string{"subject": v.Subject, "textBody": v.Text, "htmlBody": v.HTML} {
		if text != "" {
			record[p] = text
		}
	}
	for p, t := range map[string]time.Time{"fromDate": v.From, "toDate": v.Until} {
		if !t.IsZero() {
			record[p] = jmap.UTCDate(t)
		}
	}
	return record
}

func getVacation(_ context.Context, c *jmapd.Call, a *jmap.GetArgs) (*jmap.GetResult, error) {
	v, err := scripts.ReadVacation(c.View(), c.Account)
	if err != nil {
		return nil, err
	}
	record := vacationObject(v)
	return a.Answer(jmap.Digest(record), []jmap.Object{record}, []string{"isEnabled", "fromDate", "toDate", "subject", "textBody", "htmlBody"})
}

func setVacation(d *scripts.Draft, a *jmap.SetArgs) (*jmap.SetResult, error) {
	old, err := d.Vacation()
	if err != nil {
		return nil, err
	}
	state := jmap.Digest(vacationObject(old))
	res := &jmap.SetResult{AccountID: a.AccountID, OldState: state, NewState: state}
	onlyOne := jmap.Refuse("singleton", "an account has one VacationResponse, which can only be updated")
	for id := range a.Create {
		jmap.Put(&res.NotCreated, id, onlyOne)
	}
	for _, id := range a.Destroy {
		jmap.Put(&res.NotDestroyed, id, onlyOne)
	}
	for id, patch := range a.Update {
		v, err := patchVacation(old, id, patch)
		if err == nil {
			err = d.SetVacation(v)
		}
		if err == nil {
			res.Updated, res.NewState = map[string]jmap.Object{id: nil}, jmap.Digest(vacationObject(v))
		} else if err := noteRefusal(&res.NotUpdated, id, err); err != nil {
			return nil, err
		}
	}
	return res, a.CheckState(state)
}

func patchVacation(v scripts.Vacation, id string, patch jmap.Patch) (scripts.Vacation, error) {
	if id != singleton {
		return v, store.ErrNotFound
	}
	takers := map[string]func(json.RawMessage) bool{"id": taker(&id), "isEnabled": taker(&v.Enabled), "fromDate": taker(&v.From), "toDate": taker(&v.Until),
		"subject": taker(&v.Subject), "textBody": taker(&v.Text), "htmlBody": taker(&v.HTML)}
	var errs []error
	for _, p := range slices.Sorted(maps.Keys(patch)) {
		if strings.Contains(p, "/") {
			return v, jmap.Refuse("invalidPatch", "cannot patch %q: no property has nested values", p)
		}
		if takers[p] == nil || !takers[p](patch[p]) || p == "id" && id != singleton {
			errs = append(errs, jmap.InvalidProperty(p, "unknown property or invalid value"))
		}
	}
	for _, fault := range v.Faults() {
		errs = append(errs, asSetError(fault))
	}
	return v, jmap.JoinInvalid(errs...)
}

// taker reads a value into a field, and null as the zero value.
func taker[T any](field *T) func(json.RawMessage) bool {
	return func(raw json.RawMessage) bool {
		*field = *new(T)
		return json.Unmarshal(raw, field) == nil
	}
}
