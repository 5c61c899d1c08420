package identity

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/quorumail/quorumail/store/durable"
)

const bodiesName = "blobs"

// Bodies returns the path by which a node reaches its message bodies. It is a directory, or a
// symbolic link to a directory elsewhere (ADR 0145).
func Bodies(dataDir string) string { return filepath.Join(dataDir, bodiesName) }

// NextBodies returns the name of the copy that a move is making.
func NextBodies(dataDir string) string { return Bodies(dataDir) + ".new" }

// FormerBodies returns the name that Bodies gets at the end of a move, until the old copy is deleted.
func FormerBodies(dataDir string) string { return Bodies(dataDir) + ".old" }

// BodyDir returns the directory that holds the message bodies, as an administrator knows it.
func BodyDir(dataDir string) string {
	target, err := os.Readlink(Bodies(dataDir))
	switch {
	case err != nil:
		return Bodies(dataDir)
	case filepath.IsAbs(target):
		return filepath.Clean(target)
	}
	return filepath.Join(dataDir, target)
}

// BodiesLinked reports whether the message bodies are outside the data directory.
func BodiesLinked(dataDir string) bool { return BodyDir(dataDir) != Bodies(dataDir) }

// BodyDisk returns BodyDir if it is on another file system than the data directory, and otherwise "".
func BodyDisk(dataDir string) string {
	if SameDisk(dataDir, Bodies(dataDir)) {
		return ""
	}
	return BodyDir(dataDir)
}

// SameDisk reports false only if both paths exist and are on different file systems.
func SameDisk(a, b string) bool {
	var first, second syscall.Stat_t
	return syscall.Stat(a, &first) != nil || syscall.Stat(b, &second) != nil || first.Dev == second.Dev
}

// HasOwnBodies reports whether the bodies have the mark of the node's state, and are not an outdated copy.
func HasOwnBodies(dataDir string) bool { return holdsOwnBodies(dataDir, Bodies(dataDir)) }

func holdsOwnBodies(dataDir, dir string) bool {
	var id Node
	_ = durable.ReadJSON(filepath.Join(dataDir, File), &id) // a node that has never started has no outdated copy
	mark := markIn(dir)
	return mark != "" && mark == markIn(filepath.Join(dataDir, "state")) && startIn(dir) >= id.BodiesStart
}

// SameDir reports whether two paths are equal or lead to the same directory.
func SameDir(a, b string) bool {
	first, errA := os.Stat(a)
	second, errB := os.Stat(b)
	return filepath.Clean(a) == filepath.Clean(b) || errA == nil && errB == nil && os.SameFile(first, second)
}

// PlaceBodies makes the data directory agree with bodyDir, the body_dir of node.toml. For a new node
// it creates the directory and the link. It never gives an existing node an empty directory. The
// caller must hold the lock on the data directory.
func PlaceBodies(dataDir, bodyDir string) error {
	if !Exists(dataDir) {
		return placeNewBodies(dataDir, bodyDir)
	}
	if err := UndoInterruptedSwitch(dataDir); err != nil {
		return err
	}
	// A move updates node.toml after it has switched the directories.
	if bodyDir == "" || SameDir(bodyDir, BodyDir(dataDir)) || present(FormerBodies(dataDir)) {
		return nil
	}
	replaceable := BodiesLinked(dataDir) || !present(Bodies(dataDir))
	if replaceable && holdsOwnBodies(dataDir, bodyDir) && !HasOwnBodies(dataDir) {
		return linkBodies(dataDir, bodyDir) // the disk is mounted at another path now
	}
	return fmt.Errorf(`body_dir is %s, but this node keeps its message bodies in %s. To move them, run "quorumail node move-bodies %[1]s". To leave them there, correct body_dir`,
		bodyDir, BodyDir(dataDir))
}

// UndoInterruptedSwitch returns a node to its old bodies if a move died between its two renames. The
// caller must hold the lock on the data directory.
func UndoInterruptedSwitch(dataDir string) error {
	if !switchInterrupted(dataDir) {
		return nil
	}
	return durable.Rename(FormerBodies(dataDir), Bodies(dataDir))
}

func switchInterrupted(dataDir string) bool {
	return !present(Bodies(dataDir)) && present(FormerBodies(dataDir))
}

func placeNewBodies(dataDir, bodyDir string) error {
	if err := CheckNewBodyDir(dataDir, bodyDir); err != nil {
		return err
	}
	if bodyDir == "" || SameDir(bodyDir, BodyDir(dataDir)) {
		return nil
	}
	if err := durable.MkdirAll(bodyDir, 0o700); err != nil {
		return fmt.Errorf("body_dir: %w", err)
	}
	return linkBodies(dataDir, bodyDir)
}

// CheckNewBodyDir returns an error if a node that does not exist yet cannot keep its message bodies
// in bodyDir. It accepts what an interrupted first start or restore has left. It changes nothing.
func CheckNewBodyDir(dataDir, bodyDir string) error {
	current := BodyDir(dataDir)
	if bodyDir == "" || SameDir(bodyDir, current) {
		if BodiesLinked(dataDir) && markIn(current) != "" && !HasOwnBodies(dataDir) {
			return fmt.Errorf("%s holds the message bodies of another node: empty it, or choose another body_dir", current)
		}
		return nil
	}
	if name := FirstEntry(current); name != "" {
		return fmt.Errorf("body_dir is %s, but an earlier attempt has stored message bodies in %s: correct body_dir, or empty that directory", bodyDir, current)
	}
	return CheckUnusedDir(dataDir, bodyDir)
}

// CheckUnusedDir returns an error unless dir is outside the data directory and its bodies, and is
// empty or does not exist.
func CheckUnusedDir(dataDir, dir string) error {
	for parent := dir; parent != filepath.Dir(parent); parent = filepath.Dir(parent) {
		if SameDir(parent, dataDir) || SameDir(parent, Bodies(dataDir)) {
			return fmt.Errorf("%s cannot take the message bodies: choose a directory outside %s", dir, parent)
		}
	}
	if markIn(dir) != "" {
		return fmt.Errorf("%s holds the message bodies of another or a former node: empty it if they are no longer needed, or choose another directory", dir)
	}
	if name := FirstEntry(dir); name != "" {
		return fmt.Errorf("%s contains other files, such as %s: choose a new or empty directory for the message bodies", dir, name)
	}
	return nil
}

// Entries returns the names of the files in dir, or none if dir cannot be read. It skips what belongs
// to the file system, and what "quorumail restore" advises to set aside there.
func Entries(dir string) (names []string) {
	entries, _ := os.ReadDir(dir) // the first write reports a directory that cannot be used
	for _, e := range entries {
		if name := e.Name(); !slices.Contains([]string{"lost+found", ".snapshot", ".zfs"}, name) && !strings.HasPrefix(name, ".quorumail") {
			names = append(names, name)
		}
	}
	return names
}

// FirstEntry returns the first of Entries, or "".
func FirstEntry(dir string) string {
	if names := Entries(dir); len(names) > 0 {
		return names[0]
	}
	return ""
}

// linkBodies replaces a link or an empty directory.
func linkBodies(dataDir, bodyDir string) error {
	if err := os.Remove(Bodies(dataDir)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := os.Symlink(bodyDir, Bodies(dataDir)); err != nil {
		return err
	}
	return durable.OS.SyncDir(dataDir)
}

// CheckLinkedBodies is the part of Load that guards linked bodies, for a recovery. A recovery changes
// the marks one by one, so the bodies may have the state's mark or still that of node.json.
func CheckLinkedBodies(dataDir string) error {
	if !BodiesLinked(dataDir) || HasOwnBodies(dataDir) {
		return nil
	}
	var id Node
	if err := durable.ReadJSON(filepath.Join(dataDir, File), &id); err != nil {
		return err
	}
	mark := markIn(Bodies(dataDir))
	if mark == id.DataIncarnation {
		return id.checkBodiesCurrent(dataDir)
	}
	return id.wrongBodies(dataDir, mark)
}

// wrongBodies explains a linked directory that has the given mark instead of the node's (B5).
func (id Node) wrongBodies(dataDir, mark string) error {
	problem := "is missing or empty"
	if mark != "" {
		problem = "belongs to another node"
	}
	return fmt.Errorf(`the body directory %[1]s %[2]s, and node %[3]s cannot run without its message bodies.
  If its disk is not mounted, mount it and try again.
  If the disk is lost and other nodes are running: run "quorumail node replace %[3]s" on one of them, empty %[4]s, and join again with that token.
  If the disk is lost and no other node is left: empty %[4]s and run "quorumail restore BACKUP"`, BodyDir(dataDir), problem, id.ID, dataDir)
}

// markIn returns "" if dir has no mark that can be read.
func markIn(dir string) string {
	raw, _ := os.ReadFile(filepath.Join(dir, MarkFile))
	return string(raw)
}

// present does not follow a link, whose target may be on a disk that is not mounted.
func present(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}
