package placement

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/moby/sys/mountinfo"
)

// Risk is a reason why backups in a directory would not last. Its values are stored.
type Risk string

// The risks, most serious first.
const (
	// Private is a directory that systemd gives to the service alone, and hides or deletes.
	Private Risk = "private"
	// InDataDir is the data directory, the body directory, or a directory inside one of them.
	InDataDir Risk = "data-directory"
	// Temporary is in memory, or in a directory that the system cleans.
	Temporary Risk = "temporary"
	// DataDisk is on the same disk as the data directory or the body directory.
	DataDisk Risk = "data-disk"
	// None means that no risk is known.
	None Risk = ""
)

// Assess returns the most serious risk of dir, which need not exist, as this process sees it.
// dataDirs are the directories with the node's data. Empty ones are ignored.
func Assess(dir string, dataDirs ...string) Risk {
	mounts, err := mountinfo.GetMounts(nil)
	if err != nil {
		mounts = nil // without /proc, only the names can be compared
	}
	return system{mounts: mounts, sysfs: "/sys", runtimeDirs: filepath.SplitList(os.Getenv("RUNTIME_DIRECTORY"))}.worst(dir, dataDirs)
}

func (s system) worst(dir string, dataDirs []string) Risk {
	order := []Risk{Private, InDataDir, Temporary, DataDisk, None}
	worst := len(order) - 1
	for _, dataDir := range dataDirs {
		if dataDir != "" {
			worst = min(worst, slices.Index(order, s.assess(dir, dataDir)))
		}
	}
	return order[worst]
}

type system struct {
	mounts      []*mountinfo.Info // in the order of mounting
	sysfs       string
	runtimeDirs []string // systemd deletes these when the service stops
}

func (s system) assess(dir, dataDir string) Risk {
	target, data := s.locate(resolve(dir)), s.locate(resolve(dataDir))
	contains := func(parent string) bool {
		parent = resolve(parent)
		// The second form finds the system's /tmp, although PrivateTmp mounts another one over it.
		covered := s.locate(filepath.Dir(parent))
		covered.path = filepath.Join(covered.path, filepath.Base(parent))
		return target.within(s.locate(parent)) || target.within(covered)
	}
	switch {
	case target.private() || slices.ContainsFunc(s.runtimeDirs, contains):
		return Private
	case target.within(data):
		return InDataDir
	case slices.Contains([]string{"tmpfs", "ramfs", "devtmpfs"}, target.mount.FSType),
		slices.ContainsFunc([]string{"/tmp", "/var/tmp", "/run", "/dev/shm"}, contains):
		return Temporary
	case s.mounts != nil && s.shareDisk(target.mount, data.mount):
		return DataDisk
	}
	return None
}

// Inside reports whether path is parent or lies below it, both as it is written and after symbolic
// links are followed. It does not touch a path that is written outside parent.
func Inside(parent, path string) bool {
	if _, ok := below(parent, path); !ok || !filepath.IsAbs(path) {
		return false
	}
	_, ok := below(resolve(parent), resolve(path))
	return ok
}

// resolve follows the symbolic links in the part of path that exists.
func resolve(path string) string {
	if real, err := filepath.EvalSymlinks(path); err == nil {
		return real
	}
	parent := filepath.Dir(filepath.Clean(path))
	if parent == path {
		return path
	}
	return filepath.Join(resolve(parent), filepath.Base(path))
}

// location is a path within a file system.
type location struct {
	mount mountinfo.Info
	path  string
}

func (s system) locate(path string) location {
	at := location{path: path}
	for _, m := range s.mounts {
		if rest, ok := below(m.Mountpoint, path); ok && len(m.Mountpoint) >= len(at.mount.Mountpoint) {
			at = location{*m, filepath.Join("/", m.Root, rest)}
		}
	}
	return at
}

func below(parent, path string) (rest string, ok bool) {
	rest, err := filepath.Rel(parent, path)
	return rest, err == nil && filepath.IsLocal(rest)
}

func (l location) within(parent location) bool {
	_, ok := below(parent.path, l.path)
	return ok && device(l.mount) == device(parent.mount)
}

// private recognizes the mounts of PrivateTmp, and of ProtectHome and InaccessiblePaths.
func (l location) private() bool {
	return strings.Contains(l.mount.Root, "/systemd-private-") || strings.Contains(l.mount.Root, "/systemd/inaccessible/")
}

func device(m mountinfo.Info) string { return fmt.Sprintf("%d:%d", m.Major, m.Minor) }

// shareDisk reports whether two file systems are the same, or are partitions or volumes of one disk.
func (s system) shareDisk(a, b mountinfo.Info) bool {
	disks := s.disks(a)
	return device(a) == device(b) || slices.ContainsFunc(s.disks(b), func(disk string) bool { return slices.Contains(disks, disk) })
}

func (s system) disks(m mountinfo.Info) []string {
	switch {
	case m.FSType == "zfs":
		pool, _, _ := strings.Cut(m.Source, "/")
		return []string{"zfs:" + pool}
	case m.FSType == "btrfs": // its device number is not that of a block device
		return disksBelow(filepath.Join(s.sysfs, "class/block", filepath.Base(resolve(m.Source))))
	}
	return disksBelow(filepath.Join(s.sysfs, "dev/block", device(m)))
}

// disksBelow follows a block device in sysfs down through LVM, LUKS, RAID and partitions.
func disksBelow(link string) (disks []string) {
	dir, err := filepath.EvalSymlinks(link)
	if err != nil {
		return nil
	}
	if _, err := os.Stat(filepath.Join(dir, "partition")); err == nil {
		dir = filepath.Dir(dir)
	}
	lower, _ := os.ReadDir(filepath.Join(dir, "slaves")) // a plain disk has none
	if len(lower) == 0 {
		return []string{dir}
	}
	for _, e := range lower {
		disks = append(disks, disksBelow(filepath.Join(dir, "slaves", e.Name()))...)
	}
	return disks
}
