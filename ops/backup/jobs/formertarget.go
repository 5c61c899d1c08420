package jobs

import "github.com/quorumail/quorumail/store/state"

// TargetIn returns the target of scheduled backups that a state records, or "" if there is none.
func TargetIn(v *state.View) (location string, encrypted bool, err error) {
	r, err := readRecord(v)
	if err != nil {
		return "", false, err
	}
	return r.Target.Location, r.Target.Encrypted, nil
}
