//go:build linux

package packaging

import (
	"crypto/rand"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"
)

// diskBytes is the size of each machine's disk. Only what is written takes memory.
const diskBytes = 8 << 30

// serial numbers directories, cgroups and links.
var serial atomic.Int64

// A machine is a Debian system in its own namespaces.
type machine struct {
	t       *testing.T
	site    *site
	name    string
	address string // takes effect at the next boot
	disk    string // the tmpfs with the overlay's upper directory
	root    string // the machine's file system, as the test sees it

	// These describe the current boot. init is nil while the machine is off.
	init   *os.Process
	off    chan struct{} // closed when init has exited
	cgroup string
	link   string
}

// newMachine returns a machine that is off. Its disk starts as a copy of image, which is a list of
// overlay layers.
func (s *site) newMachine(name, address, image string) *machine {
	t := s.t
	t.Helper()
	m := &machine{t: t, site: s, name: name, address: address, disk: labDir(t)}
	m.root = m.disk + "/root"
	mount(t, "tmpfs", m.disk, "tmpfs", 0, fmt.Sprintf("size=%d", diskBytes))
	for _, dir := range []string{"upper", "work", "root"} {
		must(t, os.Mkdir(filepath.Join(m.disk, dir), 0o755))
	}
	mount(t, "overlay", m.root, "overlay", 0, fmt.Sprintf("lowerdir=%s,upperdir=%s/upper,workdir=%[2]s/work", image, m.disk))
	mount(t, s.backupDisk, m.root+"/backup", "", unix.MS_BIND, "")

	id := make([]byte, 16)
	rand.Read(id)
	m.writeFile("/etc/machine-id", fmt.Appendf(nil, "%x\n", id), 0o444)
	t.Cleanup(func() {
		if t.Failed() && m.init != nil {
			out, _ := m.try("sudo journalctl --unit quorumail --lines 25 --no-pager --output cat | cut -c-300")
			t.Logf("journal of %s:\n%s", m.name, out)
		}
		m.powerOff()
	})
	return m
}

// boot starts systemd and waits until it has started all enabled units.
func (m *machine) boot() {
	m.t.Helper()
	bootAll(m)
}

// bootAll boots machines at the same time, so that no node waits in vain for a quorum.
func bootAll(machines ...*machine) {
	machines[0].t.Helper()
	for _, m := range machines {
		m.bootWith("/sbin/init")
	}
	for _, m := range machines {
		m.awaitBoot()
	}
}

func (m *machine) awaitBoot() {
	m.t.Helper()
	m.waitFor("systemd to listen", func() error { return m.exists("/run/systemd/private") })
	if out, err := m.try("sudo systemctl is-system-running --wait"); err != nil {
		m.t.Fatalf("%s did not boot: %v: %s%s", m.name, err, out, m.run("sudo systemctl --failed --no-pager"))
	}
}

// bootWith starts the machine with the given process 1.
func (m *machine) bootWith(init ...string) {
	t := m.t
	t.Helper()
	n := serial.Add(1)
	m.cgroup, m.link = fmt.Sprintf("%s/%s-%d", os.Getenv("QUORUMAIL_LAB_CGROUP"), m.name, n), fmt.Sprintf("veth%d", n)
	must(t, os.MkdirAll(m.cgroup+"/session", 0o755))
	cgroup, err := os.Open(m.cgroup)
	must(t, err)
	defer cgroup.Close()

	// User IDs are the same as on the host, but the machine's root has no capabilities there.
	ids := []syscall.SysProcIDMap{{Size: 1 << 16}}
	cmd := exec.Command("testdata/boot", append([]string{m.root, m.name, m.address, routerAddress}, init...)...)
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags: unix.CLONE_NEWUSER | unix.CLONE_NEWPID | unix.CLONE_NEWNS | unix.CLONE_NEWNET |
			unix.CLONE_NEWUTS | unix.CLONE_NEWIPC | unix.CLONE_NEWCGROUP,
		UidMappings: ids, GidMappings: ids, GidMappingsEnableSetgroups: true,
		UseCgroupFD: true, CgroupFD: int(cgroup.Fd()), Setsid: true,
	}
	console := new(transcript)
	cmd.Stdout, cmd.Stderr = console, console
	proceed, err := cmd.StdinPipe()
	must(t, err)
	must(t, cmd.Start())
	off := make(chan struct{})
	m.init, m.off = cmd.Process, off
	go func() {
		cmd.Wait() // a reboot and a power failure both end init with a signal
		close(off)
	}()

	// The hardware address follows the IP address, so that no ARP cache is stale after a boot.
	host, _ := strconv.Atoi(m.address[strings.LastIndexByte(m.address, '.')+1:])
	m.site.ip(fmt.Sprintf("link add %s master br0 up type veth peer name eth0 address 02:00:00:00:00:%02x netns %d", m.link, host, m.init.Pid))
	m.site.publish(m.name, m.address)
	fmt.Fprintln(proceed)
	m.waitFor("the boot script", func() error {
		if isClosed(off) {
			t.Fatalf("%s did not boot: %s", m.name, console)
		}
		return m.exists("/run/booted")
	})
}

// powerOff cuts the network and kills all processes at once.
func (m *machine) powerOff() {
	if m.init == nil {
		return
	}
	// The kernel also removes the link, but only some time after the machine has shut down.
	m.site.inside(exec.Command("ip", "link", "delete", m.link).Run)
	m.init.Kill()
	<-m.off
	m.init = nil
}

// shutDown stops the machine cleanly.
func (m *machine) shutDown() {
	m.t.Helper()
	m.try("sudo systemctl poweroff") // the shutdown may end the command
	m.waitFor("the shutdown", func() error {
		if !isClosed(m.off) {
			return fmt.Errorf("process %d is still running", m.init.Pid)
		}
		return nil
	})
	m.powerOff()
}

func (m *machine) reboot() {
	m.t.Helper()
	m.shutDown()
	m.boot()
}

// fillDisk shrinks the disk until only freeBytes are free.
func (m *machine) fillDisk(freeBytes int64) {
	m.t.Helper()
	size := fmt.Sprintf("size=%d", m.usedBytes()+freeBytes)
	must(m.t, unix.Mount("", m.disk, "", unix.MS_REMOUNT, size))
}

func (m *machine) usedBytes() int64 {
	m.t.Helper()
	var fs unix.Statfs_t
	must(m.t, unix.Statfs(m.disk, &fs))
	return int64(fs.Blocks-fs.Bfree) * int64(fs.Bsize)
}

// live returns the path by which the test reaches a file of the running machine, including those
// in /run, /dev and /proc.
func (m *machine) live(path string) string { return fmt.Sprintf("/proc/%d/root%s", m.init.Pid, path) }

func (m *machine) exists(path string) error {
	_, err := os.Stat(m.live(path))
	return err
}

func (m *machine) readFile(path string) []byte {
	m.t.Helper()
	data, err := os.ReadFile(m.root + path)
	must(m.t, err)
	return data
}

func (m *machine) writeFile(path string, data []byte, mode os.FileMode) {
	m.t.Helper()
	must(m.t, os.MkdirAll(filepath.Dir(m.root+path), 0o755))
	must(m.t, os.WriteFile(m.root+path, data, mode))
}

// upload makes a file of the host readable on the machine from its next boot. The file takes no
// space on the machine's disk.
func (m *machine) upload(hostPath, path string) {
	m.t.Helper()
	m.writeFile(path, nil, 0o644)
	mount(m.t, hostPath, m.root+path, "", unix.MS_BIND, "")
}

// labDir creates a directory that "try" removes.
func labDir(t *testing.T) string {
	t.Helper()
	dir := filepath.Join(os.Getenv("QUORUMAIL_LAB_DIR"), strconv.FormatInt(serial.Add(1), 10))
	must(t, os.Mkdir(dir, 0o755))
	return dir
}

func mount(t *testing.T, source, target, fstype string, flags uintptr, options string) {
	t.Helper()
	if err := unix.Mount(source, target, fstype, flags, options); err != nil {
		t.Fatalf("mount %s on %s: %v", source, target, err)
	}
	t.Cleanup(func() { unix.Unmount(target, unix.MNT_DETACH) })
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}
