package rollback

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/plaintext"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/protocol/sieve/scripts"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

// The memos of package scripts, as its documentation describes them.
const (
	kindScriptText = "sieve-text"
	keyVacation    = "vacation.json"
)

const maxShownBytes = 200

// earlierJSON decodes the value that a memo had at the time. It leaves into alone if there was none.
func (r *run) earlierJSON(v *state.View, class state.HistoryClass, kind, key string, into any) error {
	raw, err := r.earlierValue(v, class, kind, key)
	if err != nil || len(raw) == 0 {
		return err
	}
	return json.Unmarshal(raw, into)
}

// editing returns the do function of an action that goes through the checks of any other edit.
func (r *run) editing(change func(*scripts.Draft) error) func(context.Context) error {
	return func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, stepTimeout)
		defer cancel()
		return r.Scripts.Edit(ctx, r.account, change)
	}
}

func (r *run) planRules(v *state.View) (actions []action, _ error) {
	var before scripts.Index
	var awayBefore scripts.Vacation
	now, err := scripts.ReadIndex(v, r.account)
	away, awayErr := scripts.ReadVacation(v, r.account)
	if err := errors.Join(err, awayErr, r.earlierJSON(v, state.HistoryOfRules, state.RulesMemo, "", &before),
		r.earlierJSON(v, state.HistoryOfRules, kindScriptText, keyVacation, &awayBefore)); err != nil {
		return nil, err
	}
	if is, was := describeForwarding(now.Forwarding), describeForwarding(before.Forwarding); is != was {
		actions = append(actions, action{admin.RollbackChange{Kind: admin.RollbackForwarding, Now: is, Before: was}, r.forwarding(before.Forwarding)})
	}
	if away != awayBefore {
		actions = append(actions, action{admin.RollbackChange{Kind: admin.RollbackAutoReply, Now: describeVacation(away), Before: describeVacation(awayBefore)},
			r.editing(func(d *scripts.Draft) error { return d.SetVacation(awayBefore) })})
	}
	more, err := r.planScripts(v, now, before)
	return append(actions, more...), err
}

// forwarding first turns forwarding off. The earlier addresses may no longer be accepted, and the
// intruder's must not stay for that reason.
func (r *run) forwarding(before scripts.Forwarding) func(context.Context) error {
	return func(ctx context.Context) error {
		return cmp.Or(r.editing(func(d *scripts.Draft) error { return d.SetForwarding(scripts.Forwarding{}) })(ctx),
			r.editing(func(d *scripts.Draft) error { return d.SetForwarding(before) })(ctx))
	}
}

func describeForwarding(f scripts.Forwarding) string {
	if f.KeepCopy && len(f.Addresses) > 0 {
		return strings.Join(f.Addresses, ", ") + " + INBOX"
	}
	return strings.Join(f.Addresses, ", ")
}

func describeVacation(v scripts.Vacation) string {
	if !v.Enabled {
		return ""
	}
	return plaintext.Truncate(cmp.Or(strings.Join(strings.Fields(v.Subject+" "+cmp.Or(v.Text, v.HTML)), " "), "…"), maxShownBytes)
}

// planScripts removes scripts before it restores others, because their number is limited.
func (r *run) planScripts(v *state.View, now, before scripts.Index) (actions []action, _ error) {
	var restores []action
	for _, was := range before.Scripts {
		is, _ := now.Named(was.Name)
		if is != nil && is.Hash == was.Hash {
			continue
		}
		text, err := r.earlierValue(v, state.HistoryOfRules, kindScriptText, was.ID)
		if err != nil {
			return nil, err
		}
		if sum := sha256.Sum256(text); hex.EncodeToString(sum[:]) != was.Hash {
			r.warn(i18n.New("rollback.script-lost", "The earlier text of the script %q is not in the history.", was.Name))
			continue
		}
		restores = append(restores, action{admin.RollbackChange{Kind: admin.RollbackScript, Name: was.Name, Now: r.describeStored(v, is), Before: describeScript(text)},
			r.editing(func(d *scripts.Draft) error { return d.Put(was.Name, text) })})
	}
	for _, is := range now.Scripts {
		if !slices.ContainsFunc(before.Scripts, func(was scripts.Script) bool { return was.Name == is.Name }) {
			actions = append(actions, action{admin.RollbackChange{Kind: admin.RollbackScript, Name: is.Name, Now: r.describeStored(v, &is)},
				r.editing(func(d *scripts.Draft) error { return deleteScript(d, is.Name) })})
		}
	}
	actions = append(actions, restores...)
	if is, was := activeName(now), activeName(before); is != was {
		actions = append(actions, action{admin.RollbackChange{Kind: admin.RollbackActiveScript, Now: is, Before: was},
			r.editing(func(d *scripts.Draft) error { return d.Activate(was) })})
	}
	return actions, nil
}

func deleteScript(d *scripts.Draft, name string) error {
	if activeName(d.Index) == name {
		if err := d.Activate(""); err != nil {
			return err
		}
	}
	return store.IgnoreNotFound(d.Delete(name))
}

func activeName(x scripts.Index) string {
	if s := x.Active(); s != nil {
		return s.Name
	}
	return ""
}

func (r *run) describeStored(v *state.View, s *scripts.Script) string {
	if s == nil {
		return ""
	}
	text, err := scripts.ReadText(v, r.account, s.ID)
	if err != nil {
		return fmt.Sprintf("%d B", s.SizeBytes)
	}
	return describeScript(text)
}

// describeScript gives a script's size, and the addresses to which it can send mail.
func describeScript(text []byte) string {
	size := fmt.Sprintf("%d B", len(text))
	if compiled, err := scripts.Check(text); err == nil && len(compiled.Destinations()) > 0 {
		return plaintext.Truncate(size+" → "+strings.Join(compiled.Destinations(), ", "), maxShownBytes)
	}
	return size
}
