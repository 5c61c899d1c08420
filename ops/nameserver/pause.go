package nameserver

import (
	"github.com/quorumail/quorumail/internal/pause"
	"github.com/quorumail/quorumail/store/state"
)

// Job notifies secondaries. It is paused in a copy of the cluster, whose zones name the copy's hosts.
var Job = &pause.Job{Name: "dns-notify", HasWork: func(v *state.View) (found bool, err error) {
	sh, err := readShelf(v, nil)
	if err != nil {
		return false, err
	}
	for _, z := range sh.Zones {
		found = found || len(z.Secondaries) > 0
	}
	return found, nil
}}
