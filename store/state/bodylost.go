package state

import "github.com/quorumail/quorumail/store"

// IsLost reports whether waiting will not bring an unreadable body back: it is noted as missing on
// every store node, or a repair has failed to read it from its pack. A backup may still have it.
// The error is store.ErrNotFound as for BodyEmail.
func (v *View) IsLost(id store.BodyID) (bool, error) {
	tiered, err := v.TieredBody(id)
	if err != nil {
		return false, err
	}
	if tiered != nil {
		return tiered.Object.Salvaged, nil
	}
	p, err := v.Placement()
	if err != nil {
		return false, err
	}
	lacking, of, err := p.StoresLacking(id)
	return of > 0 && lacking == of, err
}
