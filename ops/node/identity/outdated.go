package identity

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"

	"github.com/quorumail/quorumail/store/durable"
)

// StartFile, in the body directory, holds the number of the node's latest start with that directory.
// A copy has the same mark as the original, so only this number shows that the node has run without it.
const StartFile = "last-start"

// RecordStart writes StartFile. It must come before node.json gets that number as BodiesStart.
func RecordStart(bodyDir string, start uint64) error {
	return durable.WriteFile(filepath.Join(bodyDir, StartFile), strconv.AppendUint(nil, start, 10), 0o600)
}

// mayHaveCopies reports whether the node has ever used body_dir or begun a move.
func (id Node) mayHaveCopies(dataDir string) bool {
	return id.BodiesStart > 0 || BodiesLinked(dataDir) || present(NextBodies(dataDir)) || present(FormerBodies(dataDir))
}

// startIn returns 0 if dir has no StartFile that can be read.
func startIn(dir string) uint64 {
	raw, _ := os.ReadFile(filepath.Join(dir, StartFile))
	start, _ := strconv.ParseUint(string(raw), 10, 64)
	return start
}

// checkBodiesCurrent keeps a node from voting without bodies that it has acknowledged (B5).
func (id Node) checkBodiesCurrent(dataDir string) error {
	if startIn(Bodies(dataDir)) >= id.BodiesStart {
		return nil
	}
	return fmt.Errorf(`the body directory %[1]s is an outdated copy: node %[2]s has since run with another, and may have stored mail there.
  If that directory still exists, mount it, set body_dir to it, and try again.
  If it is lost and other nodes are running: run "quorumail node replace %[2]s" on one of them, empty %[3]s, and join again with that token.
  If it is lost and no other node is left: empty %[3]s and run "quorumail restore BACKUP"`, BodyDir(dataDir), id.ID, dataDir)
}
