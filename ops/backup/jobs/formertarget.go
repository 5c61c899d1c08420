package jobs

import (
	"errors"

	"github.com/quorumail/quorumail/store/state"
)

// TargetIn returns the target of scheduled backups that a state records, or "" if there is none.
func TargetIn(v *state.View) (location string, encrypted bool, err error) {
	r, err := readRecord(v)
	if err != nil {
		return "", false, err
	}
	return r.Target.Location, r.Target.Encrypted, nil
}

// LocalTargetIn is TargetIn for the own target of the off-site replica in a data directory.
func LocalTargetIn(dataDir string) (location string, encrypted bool, err error) {
	s, err := OpenLocalStore(dataDir)
	if err != nil {
		return "", false, err
	}
	v := s.View()
	defer func() { v.Close(); err = errors.Join(err, s.machine.Close()) }()
	return TargetIn(v)
}
