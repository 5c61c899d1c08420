package scripts

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/membudget"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// Draft is an account's scripts while they are edited. A method that fails has changed nothing. The Index is for reading.
type Draft struct {
	Index

	keeper         *Keeper
	view           *state.View
	account        store.AccountID
	owner          *storepb.Account // nil: the site
	clusterVersion uint32
	cancelled      func() error      // the Err method of the edit's context
	memory         membudget.Scratch // for compiling one script at a time

	before       []Script
	texts        map[string]*storepb.MemoChange
	outlines     map[string]outline // of the scripts put or read in this edit, by hash
	stored       map[string]bool    // the destinations of before; nil until they are needed
	newAddresses map[string]bool    // of which the owner is told
	counters     []*storepb.MemoChange
}

func (k *Keeper) newDraft(ctx context.Context, v *state.View, account store.AccountID) (*Draft, error) {
	cr, err := v.Cluster()
	if err != nil {
		return nil, err
	}
	d := &Draft{keeper: k, view: v, account: account, clusterVersion: cr.Version, cancelled: ctx.Err, memory: membudget.From(ctx).Scratch(),
		texts: map[string]*storepb.MemoChange{}, outlines: map[string]outline{}, newAddresses: map[string]bool{}}
	if account != Site {
		if d.owner, err = v.Account(account); err != nil {
			return nil, err
		}
	}
	d.Index, err = ReadIndex(v, account)
	d.before = slices.Clone(d.Scripts)
	return d, err
}

// Put checks a script and stores it, in place of the one that has its name. The errors are those of [Check], ErrName and store.ErrOverQuota.
func (d *Draft) Put(name string, text []byte) error {
	name, err := d.roomFor(name)
	if err != nil {
		return err
	}
	if err := d.prepareToCompile(len(text)); err != nil {
		return err
	}
	compiled, err := Check(text)
	if err != nil {
		return err
	}
	s, _ := d.Named(name)
	hash, destinations := hashOf(text), compiled.Destinations()
	if s != nil && s.Hash == hash {
		return nil
	}
	if err := d.noteDestinations(destinations); err != nil {
		return err
	}
	if s == nil {
		d.LastID++
		d.Scripts = append(d.Scripts, Script{ID: "S" + strconv.FormatUint(d.LastID, 10), Name: name})
		s = &d.Scripts[len(d.Scripts)-1]
	}
	s.Hash, s.SizeBytes, s.Sends = hash, len(text), len(destinations) > 0
	d.outlines[hash] = outlineOf(compiled)
	d.writeText(s.ID, text)
	return nil
}

// prepareToCompile waits for the memory to compile a script, and fails if the edit was cancelled.
func (d *Draft) prepareToCompile(sizeBytes int) error {
	if err := d.cancelled(); err != nil {
		return err
	}
	return d.memory.Need(CompileMemory(min(sizeBytes, MaxScriptBytes)))
}

// roomFor gives the name under which a script would be put.
func (d *Draft) roomFor(name string) (string, error) {
	if s, _ := d.Named(name); s == nil && len(d.Scripts) >= MaxScripts {
		return "", &Refusal{i18n.Errorf(store.ErrOverQuota, "sieve-script.too-many", "the limit of %d scripts is reached: remove one first", MaxScripts)}
	}
	return CheckName(name)
}

// MayForwardMore tells whether the changes so far can have scripts send mail on that stayed here before. Scripts include each other, so any that is
// written, renamed or activated counts, as long as one of them sends.
func (d *Draft) MayForwardMore() bool {
	changed := func(s Script) bool {
		whileActive := s
		whileActive.Active = true
		return !slices.Contains(d.before, s) && !slices.Contains(d.before, whileActive)
	}
	return d.Find(changed) != nil && d.Find(func(s Script) bool { return s.Sends }) != nil
}

// Rename gives a script another name; an active one stays active. The errors are store.ErrNotFound, store.ErrExists and ErrName.
func (d *Draft) Rename(name, newName string) error {
	s, err := d.Named(name)
	if err != nil {
		return err
	}
	if newName, err = CheckName(newName); err != nil {
		return err
	}
	if other, _ := d.Named(newName); other != nil && other != s {
		return &Refusal{i18n.Errorf(store.ErrExists, "sieve-script.exists", "a script named %q already exists", newName)}
	}
	s.Name = newName
	return nil
}

// Delete removes a script. The errors are store.ErrNotFound and ErrActive.
func (d *Draft) Delete(name string) error {
	s, err := d.Named(name)
	if err != nil {
		return err
	}
	if s.Active {
		return &Refusal{i18n.Errorf(errors.Join(store.ErrConflict, ErrActive), "sieve-script.active", "the script %q is active: deactivate it first", s.Name)}
	}
	id := s.ID
	d.Scripts = slices.DeleteFunc(d.Scripts, func(s Script) bool { return s.ID == id })
	d.removeText(id)
	return nil
}

// Activate makes a script the one that runs; with an empty name, none runs. The error is store.ErrNotFound.
func (d *Draft) Activate(name string) error {
	if d.account == Site {
		return &Refusal{i18n.Errorf(store.ErrInvalid, "sieve-script.site-activation", "site scripts cannot be activated: those named %q and %q always run", Before, After)}
	}
	s, err := d.Named(name)
	if err != nil && name != "" {
		return err
	}
	for i := range d.Scripts {
		d.Scripts[i].Active = &d.Scripts[i] == s
	}
	return nil
}

func (d *Draft) writeText(id string, text []byte) {
	d.texts[id] = &storepb.MemoChange{Account: uint64(d.account), Kind: kindText, Key: []byte(id), Value: text}
}

func (d *Draft) removeText(id string) {
	d.writeText(id, nil)
	d.texts[id].Remove = true
}

// generate stores the script that a setting became; an empty one is none.
func (d *Draft) generate(id, text string) error {
	if d.account == Site {
		return &Refusal{i18n.Errorf(store.ErrInvalid, "sieve-script.account-only", "%s can be set only for an account, not for the site", id)}
	}
	if text == "" {
		delete(d.Generated, id)
		d.removeText(id)
		return nil
	}
	if _, err := Check([]byte(text)); err != nil {
		return err
	}
	if d.Generated == nil {
		d.Generated = map[string]string{}
	}
	d.Generated[id] = hashOf([]byte(text))
	d.writeText(id, []byte(text))
	return nil
}

// memos are the changes that make the draft true, the index first; none if it is true already.
func (d *Draft) memos() ([]*storepb.MemoChange, error) {
	if len(d.texts) == 0 && slices.Equal(d.Scripts, d.before) {
		return nil, nil
	}
	slices.SortFunc(d.Scripts, func(a, b Script) int { return strings.Compare(a.Name, b.Name) })
	first, err := indexes.Put(d.account, "", d.Index).IfRevision(d.Revision).Memo()
	return slices.AppendSeq(append([]*storepb.MemoChange{first}, d.counters...), maps.Values(d.texts)), err
}
