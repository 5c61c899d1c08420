package placement

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/moby/sys/mountinfo"
)

func mount(minor int, root, at, kind string) *mountinfo.Info {
	return &mountinfo.Info{Major: 8, Minor: minor, Root: root, Mountpoint: at, FSType: kind}
}

func TestAssess(t *testing.T) {
	ok := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	// sda has the partitions 8:1 and 8:2, and the volume 8:99 is on the second. 8:16 is another disk.
	sysfs := t.TempDir()
	for _, dir := range []string{"dev/block", "sda/sda1/partition", "sda/sda2/partition", "sdb", "dm-0/slaves"} {
		ok(os.MkdirAll(filepath.Join(sysfs, dir), 0o700))
	}
	for link, to := range map[string]string{"dev/block/8:1": "sda/sda1", "dev/block/8:2": "sda/sda2", "dev/block/8:16": "sdb",
		"dev/block/8:99": "dm-0", "dm-0/slaves/sda2": "sda/sda2"} {
		ok(os.Symlink(filepath.Join(sysfs, to), filepath.Join(sysfs, link)))
	}
	links := t.TempDir()
	ok(os.Symlink("/var/tmp", filepath.Join(links, "to-tmp")))

	host := []*mountinfo.Info{
		mount(1, "/", "/", "ext4"), mount(2, "/", "/m/partition", "ext4"), mount(99, "/", "/m/volume", "xfs"), mount(16, "/", "/m/disk", "ext4"),
		mount(50, "/", "/run", "tmpfs"), mount(51, "/", "/m/ram", "ramfs"), mount(16, "/", "/run/media/usb", "ext4"), mount(60, "/", "/m/nfs", "nfs4"),
		mount(1, "/var/tmp/kept", "/m/bound-tmp", "ext4"), mount(1, "/q/data/sub", "/m/bound-data", "ext4"),
	}
	unit := append(host[:len(host):len(host)], mount(1, "/var/tmp/systemd-private-1-quorumail.service-x/tmp", "/var/tmp", "ext4"),
		mount(50, "/systemd/inaccessible/dir", "/m/home", "tmpfs"))
	for dir, want := range map[string][2]Risk{ // on the host, and under the unit
		"/m/disk/mail":         {None, None},
		"/m/nfs/tmp":           {None, None},
		"/run/media/usb/mail":  {None, None},
		"/var/tmp/new/mail":    {Temporary, Private},
		links + "/to-tmp/mail": {Temporary, Private},
		"/m/home/an":           {DataDisk, Private},
		"/run/quorumail/mail":  {Temporary, Private},
		"/m/bound-tmp/mail":    {Temporary, Temporary},
		"/m/ram":               {Temporary, Temporary},
		"/m/bound-data/mail":   {InDataDir, InDataDir},
		"/q/data":              {InDataDir, InDataDir},
		"/q/data-backups":      {DataDisk, DataDisk},
		"/m/partition/mail":    {DataDisk, DataDisk},
		"/m/volume/mail":       {DataDisk, DataDisk},
	} {
		got := [2]Risk{system{mounts: host, sysfs: sysfs}.assess(dir, "/q/data"),
			system{mounts: unit, sysfs: sysfs, runtimeDirs: []string{"/run/quorumail"}}.assess(dir, "/q/data")}
		if got != want {
			t.Errorf("%s: %q, want %q", dir, got, want)
		}
	}
}
