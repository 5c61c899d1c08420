package mailflow

import (
	"github.com/quorumail/quorumail/internal/pause"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// HeldMail delivers the outgoing mail that a copy of the cluster has inherited. New mail never waits.
var HeldMail = &pause.Job{Name: "held-mail", Command: "queue release --restored", Waits: func(v *state.View) (found bool, err error) {
	err = v.QueueEntries(0, 0, func(e *storepb.QueueEntry) bool { found = state.HeldByRestore(e); return !found })
	return found, err
}}

// SpamTraining is paused in a copy of the cluster, which may share its scanners with the original.
var SpamTraining = &pause.Job{Name: "spam-training", HasWork: func(v *state.View) (bool, error) {
	settings, err := v.Settings()
	lookup := func(name string) (string, bool) { value, ok := settings[name]; return value, ok }
	return len(config.SpamRspamdController.From(lookup)) > 0 || config.SpamTeachSpamd.From(lookup) && len(config.ChecksSpamd.From(lookup)) > 0, err
}}
