package reports

import "github.com/quorumail/quorumail/internal/pause"

// Job sends reports. It is paused in a copy of the cluster, which would report the same days again.
var Job = &pause.Job{Name: "reports", HasWork: pause.HasRecords(observations)}
