package moving

import (
	"sync"
	"time"
)

// maxProblems bounds the problems that a report lists.
const maxProblems = 10_000

// Report is what became of an import or an export.
type Report struct {
	Address  string    `json:"address"`
	Imported int64     `json:"messages"`        // moved now
	Bytes    int64     `json:"bytes"`           // of these
	Known    int64     `json:"known"`           // moved before
	Refused  int64     `json:"refused"`         // what could not be moved: messages, files or folders
	Problems []Problem `json:"problems"`        // why not; at most 10,000
	Error    string    `json:"error,omitempty"` // why it ended early

	Doubtful int64     `json:"doubtful"`         // problems with mail that was imported nevertheless
	Folders  []Planned `json:"folders,omitzero"` // of an import: where the messages went
}

// Planned is a folder of a source and the destination of its messages. A source folder whose
// messages have labels appears once for each destination.
type Planned struct {
	Folder   string `json:"folder"`
	Into     string `json:"into"`
	Work     int64  `json:"size"`     // in the source's Unit
	Messages int64  `json:"messages"` // imported by this run
	Bytes    int64  `json:"bytes"`    // of these
	Known    int64  `json:"known"`    // imported earlier
	Source   string `json:"source"`   // the source's own spelling of Folder, or the file with the labels
}

func (r *Report) add(p Problem) {
	switch {
	case p.Note:
	case p.Doubtful:
		r.Doubtful++
	default:
		r.Refused++
	}
	if len(r.Problems) < maxProblems {
		r.Problems = append(r.Problems, p)
	}
}

// Progress tells people how far it is. A nil one takes everything, and tells nothing.
type Progress struct {
	mu    sync.Mutex
	state State // guarded by mu
}

// State is how far it is at a moment.
type State struct {
	Total, Done int64 // in the source's Unit
	Messages    int64
	Folder      string    // the one that was begun last
	Waiting     time.Time // since when the node cannot go on; zero: it can
	Reason      string    // why it cannot
}

// State is how far it is now.
func (p *Progress) State() State {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.state
}

func (p *Progress) change(f func(*State)) {
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	f(&p.state)
}

func (p *Progress) expect(work int64)   { p.change(func(s *State) { s.Total += work }) }
func (p *Progress) begin(folder string) { p.change(func(s *State) { s.Folder = folder }) }

func (p *Progress) done(work, messages int64) {
	p.change(func(s *State) { s.Done, s.Messages = s.Done+work, s.Messages+messages })
}

// wait notes why the node is waited for; nil: it is not any longer.
func (p *Progress) wait(reason error) {
	p.change(func(s *State) {
		if reason == nil {
			s.Waiting, s.Reason = time.Time{}, ""
			return
		}
		if s.Reason = reason.Error(); s.Waiting.IsZero() {
			s.Waiting = time.Now()
		}
	})
}
