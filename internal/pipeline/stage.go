package pipeline

import "fmt"

// Stage is one step on the path of a message.
type Stage int

// The stages, in the order in which they run.
const (
	// Receive reads or composes the message.
	Receive Stage = iota
	// Normalize makes the changes to its bytes that filters and signatures must see.
	Normalize
	// Expand finds the final recipients, each once.
	Expand
	// Authorize applies the restrictions, and counts the message against the sending limits.
	Authorize
	// Filter runs the policy rules, the scanners and the spam score.
	Filter
	// Store chooses the mailboxes, and writes the body.
	Store
	// Queue puts the message with all its mailboxes and queue entries into one command.
	Queue
)

// String returns the name that ARCHITECTURE.md uses.
func (s Stage) String() string {
	return [...]string{"receive", "normalise", "expand", "authorise", "filter", "store", "queue"}[s]
}

// Steps holds the work of each stage for one message.
type Steps [Queue + 1]func() error

// Source is a way in which messages enter the pipeline.
type Source struct {
	Name string
	// Skips has the reason for each stage that does not run.
	Skips map[Stage]string
}

// Run takes a message through all stages, and returns the error of the first step that fails.
func (s *Source) Run(steps Steps) error { return s.RunRange(Receive, Queue, steps) }

// RunRange is Run for the stages from first to last. It is for a message that waits in the queue
// between two stages, or that is only checked.
func (s *Source) RunRange(first, last Stage, steps Steps) error {
	for stage := first; stage <= last; stage++ {
		if s.Skips[stage] != "" {
			continue
		}
		if steps[stage] == nil {
			return fmt.Errorf("the source %q neither runs the stage %q nor declares that it skips it", s.Name, stage)
		}
		if err := steps[stage](); err != nil {
			return err
		}
	}
	return nil
}
