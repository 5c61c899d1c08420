package moving

import (
	"maps"
	"slices"
)

func (im *importing) problem(p Problem) {
	im.mu.Lock()
	defer im.mu.Unlock()
	im.report.add(p)
}

// reportOnce reports a problem that many messages may share, such as an invalid keyword.
func (im *importing) reportOnce(p Problem) {
	im.mu.Lock()
	defer im.mu.Unlock()
	if im.reported[p] {
		return
	}
	if len(im.reported) < maxProblems {
		im.reported[p] = true
	}
	im.report.add(p)
}

func (im *importing) skipped(it *Item) {
	im.o.Progress.done(it.Work, 0)
	im.problem(Problem{Where: it.Where, Reason: it.Problem, Note: it.Note})
}

func (im *importing) countImported(j *job, it *Item, bytes int64) {
	counts := im.finished(j, it)
	counts.Messages++
	counts.Bytes += bytes
	im.mu.Lock()
	defer im.mu.Unlock()
	im.report.Imported++
	im.report.Bytes += bytes
}

func (im *importing) countKnown(j *job, it *Item) {
	im.finished(j, it).Known++
	im.mu.Lock()
	defer im.mu.Unlock()
	im.report.Known++
}

// finished records that a message is in the account, and returns the counts of its destination.
func (im *importing) finished(j *job, it *Item) *Planned {
	im.o.Progress.done(it.Work, 1)
	if it.Doubt != "" {
		im.reportOnce(Problem{Where: it.Where, Reason: it.Doubt, Doubtful: true})
	}
	counts := j.count(im.target(j, it).Name)
	if j.Labelled {
		counts.Work += max(it.Work, it.Size)
	}
	return counts
}

func (j *job) count(into string) *Planned {
	if j.counts[into] == nil {
		j.counts[into] = &Planned{Folder: j.sourceFolder, Source: j.source, Into: into}
	}
	return j.counts[into]
}

// summarize completes the report after the goroutines of all jobs have ended.
func (im *importing) summarize(jobs []*job, complete bool) {
	im.report.Folders = []Planned{}
	for _, j := range jobs {
		for _, into := range slices.Sorted(maps.Keys(j.counts)) {
			im.report.Folders = append(im.report.Folders, *j.counts[into])
		}
	}
	if r, ok := im.src.(Reviewer); ok {
		for _, p := range r.Review() {
			im.report.add(p)
		}
	}
	if complete {
		im.reportUnusedExclusions()
	}
}
