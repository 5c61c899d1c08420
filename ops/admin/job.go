package admin

// PausedJob is a background job that a restore, a recovery or a promotion has paused.
type PausedJob struct {
	Name string `json:"name"`
	// Command has the arguments of the quorumail command that resumes the job. It is empty if
	// "job.resume" does.
	Command string `json:"command,omitempty"`
}

// JobRequest is the request of "job.resume". It has one of its fields.
type JobRequest struct {
	Name string `json:"name,omitempty"`
	All  bool   `json:"all,omitempty"` // all jobs that have no Command
}
