package s3proxy

import (
	"net/http"
	"strings"
)

// Step is a part of the leader's work on the tier.
type Step string

// The steps, and the requests by which they are recognized.
const (
	Upload       Step = "upload"        // the PUT of a pack of new mail
	Commit       Step = "commit"        // the first GET of that pack; the leader records the pack after the last byte
	Repack       Step = "repack"        // the PUT of a pack that merges older ones
	RepackCommit Step = "repack commit" // the first GET of that pack
	Delete       Step = "delete"        // the DELETE of a pack, which the leader has already removed from the state
)

// Steps returns all steps.
func Steps() []Step { return []Step{Upload, Commit, Repack, RepackCommit, Delete} }

// mergedPacks is how many small packs the leader merges at least.
const mergedPacks = 8

// tracker infers steps from requests. Packs are encrypted, so a repack is known only by what precedes
// it: since its last upload, the node has read at least mergedPacks packs, the newest among them. Reads
// for clients seldom look like that, because nodes cache them.
type tracker struct {
	unread map[string]Step            // packs that were not read back yet, and the step that will do it
	read   map[string]map[string]bool // by node, the packs that it has read since its last upload
	newest string                     // the pack that was read back last
	seen   map[Step]int
}

func newTracker() *tracker {
	return &tracker{unread: map[string]Step{}, read: map[string]map[string]bool{}, seen: map[Step]int{}}
}

func isPack(path string) bool { return strings.Contains(path, "/packs/") }

// next returns the step that a request begins, or "".
func (t *tracker) next(from, method, path string) (step Step) {
	if !isPack(path) {
		return ""
	}
	switch method {
	case http.MethodPut:
		step = t.put(from, path)
	case http.MethodGet:
		step = t.get(from, path)
	case http.MethodDelete:
		step = Delete
	}
	t.seen[step]++
	return step
}

func (t *tracker) put(from, path string) Step {
	if t.unread[path] != "" {
		return "" // a retry
	}
	read := t.read[from]
	delete(t.read, from)
	if len(read) >= mergedPacks && read[t.newest] {
		t.unread[path] = RepackCommit
		return Repack
	}
	t.unread[path] = Commit
	return Upload
}

func (t *tracker) get(from, path string) Step {
	if step := t.unread[path]; step != "" {
		delete(t.unread, path)
		delete(t.read, from) // a repack reads its packs after this
		t.newest = path
		return step
	}
	if t.read[from] == nil {
		t.read[from] = map[string]bool{}
	}
	t.read[from][path] = true
	return ""
}
