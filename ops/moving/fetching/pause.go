package fetching

import "github.com/quorumail/quorumail/internal/pause"

// Job is paused in a copy of the cluster, which would take users' mail from their providers.
var Job = &pause.Job{Name: "fetching", HasWork: pause.HasRecords(statuses)}
