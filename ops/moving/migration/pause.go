package migration

import "github.com/quorumail/quorumail/internal/pause"

// Job is paused in a copy of the cluster, which would use up the old server's download limits.
var Job = &pause.Job{Name: "migrations", HasWork: pause.HasRecords(queue)}
