package archiveadmin

import (
	"github.com/quorumail/quorumail/internal/pause"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/store/state"
)

// Job mails the signed head. It is paused in a copy of the cluster, whose heads would look like
// proof that the original's archive was changed.
var Job = &pause.Job{Name: "archive-head", HasWork: func(v *state.View) (bool, error) {
	return len(setting(v, config.ArchiveSendHeadTo)) > 0, nil
}}
