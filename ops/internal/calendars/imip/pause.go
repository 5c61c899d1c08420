package imip

import (
	"github.com/quorumail/quorumail/internal/pause"
	"github.com/quorumail/quorumail/store/calstore"
)

// Job sends the outbox. It is paused in a copy of the cluster, which would send old invitations again.
var Job = &pause.Job{Name: "calendar-mail", HasWork: pause.HasRecords(calstore.Outbox)}
