package filters

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/protocol/sieve/scripts"
	"github.com/quorumail/quorumail/store"
)

type scriptSetter struct {
	keeper     *scripts.Keeper
	mayForward Guard
}

type setArgs struct {
	jmap.SetArgs
	Activate   string `json:"onSuccessActivateScript"`
	Deactivate bool   `json:"onSuccessDeactivateScript"`
}

// RFC 9661 §2.4.
func (m scriptSetter) set(ctx context.Context, c *jmapd.Call, a *setArgs) (*jmap.SetResult, error) {
	var e *edit
	editor := scripts.MailClient
	if c.User.Session != "" {
		editor = scripts.Webmail
	}
	err := m.keeper.EditAs(ctx, editor, c.Account, func(d *scripts.Draft) error {
		e = &edit{Draft: d, call: c, res: &jmap.SetResult{AccountID: a.AccountID, OldState: stateOf(d.Index)}}
		if err := e.apply(ctx, a); err != nil || !d.MayForwardMore() {
			return err
		}
		return m.mayForward(ctx, c)
	})
	if editor == scripts.Webmail && errors.Is(err, scripts.ErrTooManyChanges) {
		// The webmail translates errors by type. Other clients get the standard "forbidden".
		return nil, jmap.Fail("forwardingLimit", "%v", err)
	}
	if err != nil {
		return nil, err
	}
	for creationID, record := range e.res.Created {
		c.Created(creationID, record["id"].(string))
	}
	e.res.NewState = stateOf(e.Index)
	return e.res, nil
}

// edit is one try at a /set.
type edit struct {
	*scripts.Draft
	call *jmapd.Call
	res  *jmap.SetResult
}

func (e *edit) apply(ctx context.Context, a *setArgs) error {
	if err := a.CheckState(e.res.OldState); err != nil {
		return err
	}
	for _, id := range slices.Sorted(maps.Keys(a.Create)) {
		if err := noteRefusal(&e.res.NotCreated, id, e.create(ctx, id, a.Create[id])); err != nil {
			return err
		}
	}
	for _, id := range slices.Sorted(maps.Keys(a.Update)) {
		if err := noteRefusal(&e.res.NotUpdated, id, e.update(ctx, id, a.Update[id])); err != nil {
			return err
		}
	}
	for _, id := range a.Destroy {
		if err := noteRefusal(&e.res.NotDestroyed, id, e.destroy(id)); err != nil {
			return err
		}
	}
	if len(e.res.NotCreated)+len(e.res.NotUpdated)+len(e.res.NotDestroyed) > 0 {
		return nil
	}
	if s, err := e.script(a.Activate); err == nil || a.Deactivate { // an id that names no script is passed over
		return e.activate(s.Name)
	}
	return nil
}

// script finds one by its id or creation id.
func (e *edit) script(id string) (scripts.Script, error) {
	for creationID, record := range e.res.Created {
		if id == "#"+creationID {
			id = record["id"].(string)
		}
	}
	if s := e.Find(func(s scripts.Script) bool { return s.ID == e.call.Resolve(id) }); s != nil {
		return *s, nil
	}
	return scripts.Script{}, store.ErrNotFound
}

func (e *edit) create(ctx context.Context, creationID string, raw json.RawMessage) error {
	var given jmap.Patch
	if json.Unmarshal(raw, &given) != nil {
		return jmap.Refuse("invalidProperties", "a script must be an object")
	}
	name, text, err := e.wanted(ctx, jmap.Object{"isActive": false}, given)
	if err != nil {
		return err
	}
	if err := e.Put(name, text); err != nil {
		return err
	}
	s, err := e.Named(name)
	if err == nil {
		jmap.Put(&e.res.Created, creationID, scriptObject(*s))
	}
	return err
}

func (e *edit) update(ctx context.Context, id string, patch jmap.Patch) error {
	s, err := e.script(id)
	if err != nil {
		return err
	}
	name, text, err := e.wanted(ctx, scriptObject(s), patch)
	if err == nil && text != nil {
		err = e.Put(s.Name, text)
	}
	if err == nil {
		err = e.Rename(s.Name, name) // which is known to be valid and free, so no update is half done
	}
	if err != nil {
		return err
	}
	s, err = e.script(id)
	jmap.Put(&e.res.Updated, s.ID, jmap.Object{"name": s.Name, "blobId": blobID(s)})
	return err
}

// wanted is what a record is to be after a patch; text is nil if it stays.
func (e *edit) wanted(ctx context.Context, old jmap.Object, patch jmap.Patch) (name string, text []byte, err error) {
	record := maps.Clone(old)
	if err := patch.Apply(record); err != nil {
		return "", nil, err
	}
	denied := slices.DeleteFunc(slices.Sorted(maps.Keys(patch)), func(p string) bool {
		return p == "name" || p == "blobId" || record[p] == nil && old[p] == nil || old[p] != nil && record[p] == old[p]
	})
	record["id"] = old["id"]
	name, nameErr := e.freeName(record)
	if id, _ := record["blobId"].(string); id == "" {
		err = jmap.InvalidProperty("blobId", "blobId is required")
	} else if id != old["blobId"] {
		text, err = readScript(ctx, e.call, id)
	}
	return name, text, jmap.JoinInvalid(jmap.InvalidProperties(denied, "only name and blobId can be set"), asSetError(nameErr), err)
}

// freeName is the record's name if no other has it, and for null one of our choice (RFC 9661 §2.1).
func (e *edit) freeName(record jmap.Object) (string, error) {
	for n := 1; record["name"] == nil; n++ {
		name := fmt.Sprint("script-", n)
		if other, _ := e.Named(name); other == nil {
			return name, nil
		}
	}
	name, _ := record["name"].(string)
	if other, _ := e.Named(name); other != nil && other.ID != record["id"] {
		return "", &jmap.SetError{Type: "alreadyExists", Description: "a script with this name already exists", ExistingID: other.ID}
	}
	return scripts.CheckName(name)
}

func (e *edit) destroy(id string) error {
	s, err := e.script(id)
	if err != nil {
		return err
	}
	if err = e.Delete(s.Name); err == nil {
		e.res.Destroyed = append(e.res.Destroyed, s.ID)
	}
	return err
}

// activate reports each script whose isActive changes.
func (e *edit) activate(name string) error {
	for _, s := range e.Scripts {
		if active := s.Name == name; active != s.Active {
			e.reportOf(s.ID)["isActive"] = active
		}
	}
	return e.Activate(name)
}

func (e *edit) reportOf(id string) jmap.Object {
	for _, record := range e.res.Created {
		if record["id"] == id {
			return record
		}
	}
	if e.res.Updated[id] == nil {
		jmap.Put(&e.res.Updated, id, jmap.Object{})
	}
	return e.res.Updated[id]
}
