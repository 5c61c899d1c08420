package reach

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/membudget"
	"github.com/quorumail/quorumail/protocol/sieve"
	"github.com/quorumail/quorumail/protocol/sieve/scripts"
	"github.com/quorumail/quorumail/queue/dsn"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

var scriptIndex = TableIn(scripts.Tables, state.RulesMemo)

// Forwarding leads from accounts to their forwarding addresses.
var Forwarding = &Way{Name: "forwarding", Find: findForwarding, End: Editor.endForwarding, Table: scriptIndex,
	From: func(s *Scan, a *storepb.Account) error {
		index, err := scripts.ReadIndex(s.View, idOf(a))
		s.Add(Forwards, a.Address, index.Forwarding.Addresses...)
		return err
	}}

// Scripts leads from accounts to the addresses to which their scripts redirect or notify.
var Scripts = &Way{Name: "script", Find: findScripts, End: Editor.disableScript, Table: scriptIndex,
	From: func(s *Scan, a *storepb.Account) error {
		return s.addScripts(idOf(a), Edge{Kind: Forwards, From: a.Address})
	}}

// SiteScripts is Scripts for the scripts of the site.
var SiteScripts = &Way{Name: "site_script", All: func(s *Scan) error { return s.addScripts(scripts.Site, Edge{From: AllMail, Pattern: true}) }}

// AutoReply answers everybody who writes to an account, in its name.
var AutoReply = &Way{Name: "auto_reply", Find: findAutoReply, End: Editor.endAutoReply, Table: scriptIndex, OwnPage: true}

// eachSendingScript includes inactive scripts, because the active one may include them.
func eachSendingScript(v *state.View, lease *membudget.Lease, owner store.AccountID, f func(scripts.Script, []byte)) error {
	index, err := scripts.ReadIndex(v, owner)
	if err != nil {
		return err
	}
	memory := lease.Scratch()
	defer memory.Release()
	if err := memory.Need(index.SendingMemory()); err != nil {
		return err
	}
	for _, s := range index.Scripts {
		if !s.Sends {
			continue
		}
		text, err := scripts.ReadText(v, owner, s.ID)
		if err != nil {
			return err
		}
		f(s, text)
	}
	return nil
}

// addScripts adds a copy of e for each recipient of an owner's scripts.
func (s *Scan) addScripts(owner store.AccountID, e Edge) error {
	return eachSendingScript(s.View, s.Memory, owner, func(script scripts.Script, text []byte) {
		if compiled, err := sieve.Compile(script.Name, string(text)); err == nil { // otherwise it cannot run
			for _, e.To = range compiled.Recipients() {
				s.add(e)
			}
		}
	})
}

func findScripts(v *state.View, a *storepb.Account) (paths []Path, err error) {
	err = eachSendingScript(v, nil, idOf(a), func(s scripts.Script, text []byte) {
		p := Path{ID: s.ID, Name: s.Name}
		if compiled, err := scripts.Check(text); err == nil { // one that is over a newer limit is listed all the same
			p.To = compiled.Destinations()
		}
		paths = append(paths, p)
	})
	return paths, err
}

// disableScript deactivates a script and comments it out. The owner can still read their rules,
// but activating or including the script does not bring the redirects back.
func (e Editor) disableScript(ctx context.Context, a *storepb.Account, p Path) error {
	v := e.Store.View()
	text, err := scripts.ReadText(v, idOf(a), p.ID)
	if v.Close(); err != nil {
		return err
	}
	return e.Scripts.Edit(ctx, idOf(a), func(d *scripts.Draft) error {
		s := d.Find(func(s scripts.Script) bool { return s.ID == p.ID })
		if s == nil {
			return nil
		}
		s.Active = false
		return d.Put(s.Name, commentedOut(text))
	})
}

// commentedOut returns a script of comments only. Lines that would exceed the size limit are lost.
func commentedOut(script []byte) []byte {
	note := i18n.New("node.script-turned-off", "Turned off because it sends mail to other addresses.")
	out := fmt.Appendf(nil, "# %s\r\n# %s\r\n", note.Text, note.In(string(dsn.Vietnamese)))
	for line := range strings.FieldsFuncSeq(string(script), func(r rune) bool { return r == '\r' || r == '\n' }) {
		if line = "# " + line + "\r\n"; len(out)+len(line) <= scripts.MaxScriptBytes {
			out = append(out, line...)
		}
	}
	return out
}

func findForwarding(v *state.View, a *storepb.Account) ([]Path, error) {
	index, err := scripts.ReadIndex(v, idOf(a))
	return Paths(index.Forwarding.Addresses, func(to string) Path { return Path{ID: to, To: []string{to}} }), err
}

// endForwarding removes one address. If the others can no longer be saved, as when one of them is
// an account that was removed since, it turns forwarding off.
func (e Editor) endForwarding(ctx context.Context, a *storepb.Account, p Path) error {
	return e.Scripts.Edit(ctx, idOf(a), func(d *scripts.Draft) error {
		rest := slices.DeleteFunc(slices.Clone(d.Forwarding.Addresses), func(to string) bool { return to == p.ID })
		if len(rest) > 0 && d.SetForwarding(scripts.Forwarding{Addresses: rest, KeepCopy: d.Forwarding.KeepCopy}) == nil {
			return nil
		}
		return d.SetForwarding(scripts.Forwarding{})
	})
}

func findAutoReply(v *state.View, a *storepb.Account) ([]Path, error) {
	reply, err := scripts.ReadVacation(v, idOf(a))
	if !reply.Enabled {
		return nil, err
	}
	return []Path{{Name: reply.Subject}}, err
}

// endAutoReply keeps the text, so that the user can turn their own reply on again.
func (e Editor) endAutoReply(ctx context.Context, a *storepb.Account, _ Path) error {
	return e.Scripts.Edit(ctx, idOf(a), func(d *scripts.Draft) error {
		reply, err := d.Vacation()
		if reply.Enabled = false; err != nil {
			return err
		}
		return d.SetVacation(reply)
	})
}
