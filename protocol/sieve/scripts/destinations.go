package scripts

import (
	"maps"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/protocol/sieve"
	"github.com/quorumail/quorumail/store"
)

// hasVariable reports whether a destination may be a different address after any change of a script.
func hasVariable(destination string) bool { return strings.Contains(destination, "${") }

// noteDestinations notes the destinations that no script had before the edit, and those with a variable.
func (d *Draft) noteDestinations(destinations []string) error {
	if len(destinations) == 0 {
		return nil
	}
	if d.stored == nil {
		stored, err := d.storedDestinations()
		if err != nil {
			return err
		}
		d.stored = stored
	}
	for _, a := range destinations {
		if !d.stored[a] || hasVariable(a) {
			d.newAddresses[a] = true
		}
	}
	return nil
}

// storedDestinations returns the destinations of all scripts as they were before the edit.
func (d *Draft) storedDestinations() (map[string]bool, error) {
	stored := map[string]bool{}
	for _, s := range d.before {
		if !s.Sends {
			continue
		}
		o, err := d.outline(d.account, &s)
		if err != nil {
			return nil, err
		}
		for _, a := range o.destinations {
			stored[a] = true
		}
	}
	return stored, nil
}

// outline is the part of a compiled script that tells where mail can go. It is far smaller than the script.
type outline struct {
	destinations []string
	includes     []sieve.Include
}

func outlineOf(s *sieve.Script) outline { return outline{s.Destinations(), s.Includes()} }

// outline returns that of a script of the account or the site. It is empty if this version cannot
// compile the script, which then does not run.
func (d *Draft) outline(of store.AccountID, s *Script) (outline, error) {
	if o, ok := d.outlines[s.Hash]; ok {
		return o, nil
	}
	if err := d.prepareToCompile(s.SizeBytes); err != nil {
		return outline{}, err
	}
	r, err := d.keeper.load(d.view, of, s)
	if err != nil || r.Err != nil {
		return outline{}, err
	}
	d.outlines[s.Hash] = outlineOf(r.Script)
	return d.outlines[s.Hash], nil
}

// addsDestination reports whether the edit stores a new destination, or puts a stored one into
// effect by activating, including or renaming a script.
func (d *Draft) addsDestination() (bool, error) {
	if len(d.newAddresses) > 0 || slices.Equal(d.Scripts, d.before) {
		return len(d.newAddresses) > 0, nil
	}
	before, err := d.inEffect(Index{Scripts: d.before})
	if err != nil {
		return false, err
	}
	after, err := d.inEffect(d.Index)
	if err != nil {
		return false, err
	}
	sameScripts := maps.Equal(before.visited, after.visited)
	for a := range after.destinations {
		if !before.destinations[a] || hasVariable(a) && !sameScripts {
			return true, nil
		}
	}
	return false, nil
}

// includeWalk follows the includes of the scripts that run for an account.
type includeWalk struct {
	draft        *Draft
	own, site    Index
	visited      map[visit]bool
	destinations map[string]bool // of the account's scripts, and of the site scripts that these include
}

// visit is a script that can run. byOwner is set if one of the account's scripts leads to it.
type visit struct {
	name, hash      string
	global, byOwner bool
}

// inEffect walks the scripts that can run when own is the account's index.
func (d *Draft) inEffect(own Index) (*includeWalk, error) {
	site, err := ReadIndex(d.view, Site)
	if err != nil {
		return nil, err
	}
	w := &includeWalk{draft: d, own: own, site: site, visited: map[visit]bool{}, destinations: map[string]bool{}}
	roots := []sieve.Include{{Name: Before, Global: true}, {Name: After, Global: true}}
	if active := own.Active(); active != nil {
		roots = append(roots, sieve.Include{Name: active.Name})
	}
	return w, w.follow(roots, false)
}

func (w *includeWalk) follow(includes []sieve.Include, byOwner bool) error {
	for _, include := range includes {
		index, of := &w.own, w.draft.account
		if include.Global {
			index, of = &w.site, Site
		}
		if s, _ := index.Named(include.Name); s != nil { // A missing script sends nothing.
			if err := w.enter(of, s, byOwner || !include.Global); err != nil {
				return err
			}
		}
	}
	return nil
}

func (w *includeWalk) enter(of store.AccountID, s *Script, byOwner bool) error {
	v := visit{name: s.Name, hash: s.Hash, global: of == Site, byOwner: byOwner}
	if w.visited[v] {
		return nil
	}
	w.visited[v] = true
	o, err := w.draft.outline(of, s)
	if err != nil {
		return err
	}
	if byOwner {
		for _, a := range o.destinations {
			w.destinations[a] = true
		}
	}
	return w.follow(o.includes, byOwner)
}
