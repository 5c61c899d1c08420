package diskcrypt

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/moby/sys/mountinfo"
)

// fakeSysfs builds a tree from lines of the forms "path=content" and "path->target".
func fakeSysfs(t *testing.T, layout string) sysfs {
	root := t.TempDir()
	for _, line := range strings.Fields(layout) {
		name, target, isLink := strings.Cut(line, "->")
		name, content, _ := strings.Cut(name, "=")
		name = filepath.Join(root, name)
		err := os.MkdirAll(filepath.Dir(name), 0o700)
		if err == nil && isLink {
			err = os.Symlink(filepath.Join(root, target), name)
		} else if err == nil {
			err = os.WriteFile(name, []byte(content+"\n"), 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return sysfs(root)
}

func TestEncryptionOfStackedDevices(t *testing.T) {
	sys := fakeSysfs(t, `
		sda/sda1/partition=1 sda/sda2/partition=2 sdb/size=1 dev/block/8:1->sda/sda1
		dm-0/dm/uuid=CRYPT-LUKS2-0a-mail dm-0/dm/name=mail dm-0/slaves/sda2->sda/sda2 dev/block/253:0->dm-0
		dm-1/dm/uuid=LVM-a dm-1/slaves/dm-0->dm-0 dev/block/253:1->dm-1
		dm-2/dm/uuid=LVM-b dm-2/slaves/dm-0->dm-0 dm-2/slaves/sdb->sdb dev/block/253:2->dm-2
		dm-3/dm/uuid=CRYPT-INTEGRITY-x dm-3/slaves/sdb->sdb dev/block/253:3->dm-3
		dm-4/dm/uuid=CRYPT-PLAIN-half dm-4/dm/name=half
		md0/slaves/dm-0->dm-0 md0/md0p1/partition=1 dev/block/259:1->md0/md0p1
		loop0/loop/backing_file=/image dev/block/7:0->loop0
		fs/btrfs/a/devices/dm-0->dm-0 fs/btrfs/b/devices/dm-4->dm-4 fs/btrfs/b/devices/sdb->sdb`)
	mounts, err := mountinfo.GetMountsFromReader(strings.NewReader(`1 0 8:1 / / rw shared:1 - ext4 /dev/sda1 rw
2 1 8:1 / /luks rw - ext4 /dev/sda1 rw
3 2 253:0 / /luks rw - ext4 /dev/mapper/mail rw
4 1 253:1 / /lvm\040on\040luks rw - xfs /dev/mapper/vg-a rw
5 1 253:2 / /partly rw - xfs /dev/mapper/vg-b rw
6 1 253:3 / /integrity rw - ext4 /dev/mapper/x rw
7 1 259:1 / /raid rw - ext4 /dev/md0p1 rw
8 1 7:0 / /image rw - ext4 /dev/loop0 rw
9 1 0:31 /@mail /btrfs rw - btrfs /dev/mapper/mail rw
10 1 0:32 / /half rw - btrfs /dev/mapper/half rw
11 1 0:33 / /zfs rw - zfs tank/mail rw
12 3 0:34 / /luks/memory rw - tmpfs tmpfs rw
`), nil)
	if err != nil {
		t.Fatal(err)
	}
	for dir, want := range map[string]Encryption{
		"/var/lib/quorumail": None, "/luks": DMCrypt, "/luks/data": DMCrypt, "/luks2": None, "/lvm on luks/data": DMCrypt, "/partly": None, "/integrity": None,
		"/raid": DMCrypt, "/image": Unknown, "/btrfs/data": DMCrypt, "/half": None, "/zfs": Unknown, "/luks/memory": None,
	} {
		if got := sys.ofMount(mountOf(mounts, dir)); got != want {
			t.Errorf("%s: %s, want %s", dir, got, want)
		}
	}
	if got := Of(filepath.Join(t.TempDir(), "missing")); got != Unknown {
		t.Errorf("a missing directory: %s", got)
	}
}
