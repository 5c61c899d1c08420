package diskcrypt

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/moby/sys/mountinfo"
)

// Encryption is how a directory is encrypted.
type Encryption string

// The results.
const (
	DMCrypt Encryption = "dm-crypt" // LUKS or plain dm-crypt, below every device of the file system
	FSCrypt Encryption = "fscrypt"
	None    Encryption = "none"
	Unknown Encryption = "unknown" // as for ZFS, a network file system or an overlay
)

// maxDepth bounds the descent through stacked devices, such as LVM on LUKS on RAID.
const maxDepth = 16

// mountOf returns the mount that holds dir, an absolute path without symbolic links.
func mountOf(mounts []*mountinfo.Info, dir string) (found mountinfo.Info) {
	for _, m := range mounts {
		if len(m.Mountpoint) >= len(found.Mountpoint) && strings.HasPrefix(dir+"/", strings.TrimSuffix(m.Mountpoint, "/")+"/") {
			found = *m
		}
	}
	return found
}

// sysfs is the directory at which sysfs is mounted.
type sysfs string

func (s sysfs) ofMount(m mountinfo.Info) Encryption {
	switch m.FSType {
	case "":
		return Unknown
	case "tmpfs", "ramfs":
		return None
	case "btrfs":
		return ofAll(s.btrfsDevices(m.Source), 0)
	}
	return ofDevice(filepath.Join(string(s), "dev/block", fmt.Sprintf("%d:%d", m.Major, m.Minor)), 0)
}

// btrfsDevices returns all devices of the file system that source belongs to. Btrfs reports an
// anonymous device number, and names only one of its devices in the mount table.
func (s sysfs) btrfsDevices(source string) []string {
	name := filepath.Base(source)
	systems, _ := filepath.Glob(filepath.Join(string(s), "fs/btrfs/*/devices"))
	for _, dir := range systems {
		devices := entries(dir)
		if slices.ContainsFunc(devices, func(d string) bool { return filepath.Base(d) == name || attribute(d, "dm/name") == name }) {
			return devices
		}
	}
	return nil
}

// ofAll returns DMCrypt only if every device is encrypted, because data may be on any of them.
func ofAll(devices []string, depth int) Encryption {
	if len(devices) == 0 {
		return Unknown
	}
	result := DMCrypt
	for _, d := range devices {
		switch ofDevice(d, depth) {
		case None:
			return None
		case Unknown:
			result = Unknown
		}
	}
	return result
}

func ofDevice(device string, depth int) Encryption {
	device, err := filepath.EvalSymlinks(device)
	if err != nil || depth > maxDepth {
		return Unknown
	}
	if attribute(device, "partition") != "" {
		device = filepath.Dir(device)
	}
	// cryptsetup names its devices CRYPT-TYPE-..., including those that only check integrity.
	kind, ok := strings.CutPrefix(attribute(device, "dm/uuid"), "CRYPT-")
	if kind, _, _ = strings.Cut(kind, "-"); ok && !slices.Contains([]string{"VERITY", "INTEGRITY", "SUBDEV"}, kind) {
		return DMCrypt
	}
	if below := entries(filepath.Join(device, "slaves")); len(below) > 0 {
		return ofAll(below, depth+1)
	}
	if attribute(device, "loop/backing_file") != "" {
		return Unknown
	}
	return None
}

func attribute(device, name string) string {
	value, _ := os.ReadFile(filepath.Join(device, name)) // most devices lack most attributes
	return strings.TrimSpace(string(value))
}

func entries(dir string) (paths []string) {
	list, _ := os.ReadDir(dir)
	for _, e := range list {
		paths = append(paths, filepath.Join(dir, e.Name()))
	}
	return paths
}
