package approval

import "github.com/quorumail/quorumail/internal/pause"

// Job expires requests. It is paused in a copy of the cluster, which would bounce mail that the
// original has delivered.
var Job = &pause.Job{Name: "approval-expiry", HasWork: pause.HasRecords(requests)}
