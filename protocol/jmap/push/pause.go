package push

import (
	"github.com/quorumail/quorumail/internal/pause"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// Job is paused in a copy of the cluster, which would send devices wrong states and old reminders.
var Job = &pause.Job{Name: "push", HasWork: func(v *state.View) (found bool, err error) {
	err = v.Accounts(0, func(a *storepb.Account) bool {
		devices, err := Devices(v, store.AccountID(a.Id))
		found = len(devices) > 0 || err != nil
		return !found
	})
	return found, err
}}
