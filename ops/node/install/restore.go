package install

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorumail/quorumail/internal/runas"
	"github.com/quorumail/quorumail/internal/unit"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/node"
	"github.com/quorumail/quorumail/ops/node/identity"
	"github.com/quorumail/quorumail/ops/node/offline"
)

// Restoration is one run of "restore". Its data directory is filled from a backup between Look and
// Start.
type Restoration struct {
	*Installation
	// Owner is the user who will run the node, and as whom the data directory is written.
	Owner runas.User
}

// PlanRestore settles the configuration and the owner of the node. formerNodes are the cluster
// addresses in the backup, which help to choose this machine's address.
func PlanRestore(o Options, formerNodes []string) (*Restoration, error) {
	in := &Installation{o: o, restoring: true}
	if err := in.compose(formerNodes); err != nil {
		return nil, err
	}
	if in.Config.FrontEnd() {
		return nil, fmt.Errorf("%s configures a front end, which stores no mail: restore on another machine, or choose a new file with --config", in.o.ConfigFile)
	}
	dir := in.Config.DataDir
	r := &Restoration{in, runas.OwnerOf(dir)}
	_, missing := os.Stat(dir)
	if u, ok := packageUser(in.o.ConfigFile); ok && (r.Bare() || missing != nil || r.Owner.IsRoot()) {
		r.Owner = u
	}
	return r, runas.Check(dir)
}

// defaultDataDir keeps a restore with a configuration of its own, such as a restore test, away from
// the data directory of the machine's real node.
func (in *Installation) defaultDataDir() string {
	if in.restoring && !strings.HasPrefix(in.o.ConfigFile, "/etc/") {
		return filepath.Join(filepath.Dir(in.o.ConfigFile), "data")
	}
	return config.DefaultDataDir
}

// Bare reports whether the machine has no configuration yet.
func (r *Restoration) Bare() bool { return r.text != "" }

// Occupied reports whether the data directory holds a node, or data of one.
func (r *Restoration) Occupied() bool {
	return node.Exists(r.Config.DataDir) || offline.Occupied(r.Config.DataDir)
}

// PlanStart settles how the node will run. Look, Start and Await require it.
func (r *Restoration) PlanStart(ctx context.Context) error {
	if err := r.planService(ctx); err != nil {
		return err
	}
	if d, ok := r.service.(*detached); ok {
		d.owner = r.Owner
	}
	return nil
}

// Fill calls restore as the owner of the data directory, which it creates if necessary. If only
// root can read the backup at source, root restores it and hands the files over afterwards.
func (r *Restoration) Fill(source string, restore func() error) error {
	dir := r.Config.DataDir
	if err := r.prepareFolder(); err != nil {
		return err
	}
	if os.Geteuid() == 0 && runas.OwnerOf(dir).UID != r.Owner.UID {
		if err := checkUnshared(dir); err != nil {
			return err
		}
	}
	if err := identity.CheckNewBodyDir(dir, r.Config.BodyDir); err != nil {
		return err
	}
	if err := giveDirs(r.Owner, r.Config); err != nil {
		return err
	}
	if !r.Owner.CanRead(source) {
		return errors.Join(restore(), giveDirs(r.Owner, r.Config))
	}
	return r.Owner.Do(restore)
}

// Enable makes the packaged unit start at boot, if it runs this node, and returns the command that
// starts the node.
func (r *Restoration) Enable(ctx context.Context) (start string) {
	if systemdUsable(ctx, r.o.ConfigFile) != nil {
		return unit.For(r.o.ConfigFile).Start
	}
	if os.Geteuid() == 0 {
		if _, err := systemctl(ctx, "enable"); err == nil {
			return "sudo systemctl start quorumail"
		}
	}
	return "sudo systemctl enable --now quorumail" // which shows the error, if there was one
}

// SetAside returns the shell commands that stop the node and move its data out of the way. They
// delete nothing. A line that is not a command is a shell comment.
func (r *Restoration) SetAside(ctx context.Context, quote func(string) string) (commands []string) {
	dir, sudo := filepath.Clean(r.Config.DataDir), ""
	if os.Geteuid() == 0 && os.Getenv("SUDO_USER") != "" {
		sudo = "sudo "
	}
	switch pid := backgroundPID(dir); {
	case pid != 0:
		commands = []string{fmt.Sprintf("%skill %d", sudo, pid), fmt.Sprintf("%sflock %s true   # waits until the node has stopped", sudo, quote(dir))}
	case systemdUsable(ctx, r.o.ConfigFile) == nil:
		commands = []string{"sudo systemctl stop quorumail"}
	case locked(dir):
		commands = []string{"# First stop the running \"quorumail serve\" and wait until it has exited."}
	}
	now := time.Now()
	command, kept := moveAside(dir, now, sudo, quote)
	return append(append(commands, command), setBodiesAside(dir, kept, now, sudo, quote)...)
}

// backgroundPID returns the process that runs the node in the background, or 0.
func backgroundPID(dataDir string) (pid int) {
	raw, _ := os.ReadFile(filepath.Join(dataDir, pidFile)) // then there is none
	if _, err := fmt.Sscan(string(raw), &pid); err != nil || !locked(dataDir) {
		return 0
	}
	// The file may be stale. The background node is the process that writes to the log file.
	if log, _ := os.Readlink(fmt.Sprintf("/proc/%d/fd/2", pid)); filepath.Base(log) != logFile {
		return 0
	}
	return pid
}

// movable reports whether renaming dir frees its path on the same disk. That is not so for a mount
// point or a symbolic link.
func movable(dir string) bool {
	var own, parent syscall.Stat_t
	if syscall.Lstat(dir, &own) != nil || syscall.Stat(filepath.Dir(dir), &parent) != nil {
		return false
	}
	mounts, _ := os.ReadFile("/proc/self/mountinfo") // shows bind mounts, which keep their device
	return own.Mode&syscall.S_IFMT == syscall.S_IFDIR && own.Dev == parent.Dev && !strings.Contains(string(mounts), " "+dir+" ") &&
		unix.Access(filepath.Dir(dir), unix.W_OK) == nil
}
