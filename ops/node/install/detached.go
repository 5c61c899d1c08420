package install

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"

	"github.com/quorumail/quorumail/internal/runas"
	"github.com/quorumail/quorumail/ops/config"
)

// detached is a node that outlives the command and its terminal.
type detached struct {
	configFile string
	cfg        *config.Config
	owner      runas.User    // applies only if this process runs as root
	exited     chan struct{} // closed when it has
}

// newDetached runs the package's node as the package's user, also without systemd.
func newDetached(configFile string, cfg *config.Config) (service, error) {
	d := &detached{configFile: configFile, cfg: cfg, exited: make(chan struct{})}
	if o, ok := packageUser(configFile); ok {
		d.owner = o
		return d, checkUnshared(cfg.DataDir)
	}
	return d, nil
}

const (
	logFile = "node.log"
	pidFile = "node.pid"
)

func (d *detached) start(context.Context) (Process, error) {
	bin, err := os.Executable()
	if err != nil {
		return Process{}, err
	}
	if err := giveDirs(d.owner, d.cfg); err != nil {
		return Process{}, err
	}
	folder, err := os.OpenRoot(d.cfg.DataDir) // root must not follow a link that the node's user put there
	if err != nil {
		return Process{}, err
	}
	defer folder.Close()
	var log *os.File
	if err := d.owner.Do(func() (err error) {
		log, err = folder.OpenFile(logFile, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
		return err
	}); err != nil {
		return Process{}, err
	}
	defer log.Close()
	cmd := exec.Command(bin, "serve", "--config", d.configFile)
	cmd.Dir, cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = "/", log, log, &syscall.SysProcAttr{Setsid: true}
	if os.Geteuid() == 0 && !d.owner.IsRoot() {
		cmd.SysProcAttr.Credential = &syscall.Credential{Uid: uint32(d.owner.UID), Gid: uint32(d.owner.GID)}
		allowLowPorts(cmd.SysProcAttr)
	}
	if err := cmd.Start(); err != nil {
		return Process{}, fmt.Errorf("start the node: %w", err)
	}
	p := Process{Service: Background, PID: cmd.Process.Pid, Log: filepath.Join(d.cfg.DataDir, logFile)}
	go func() { _ = cmd.Wait(); close(d.exited) }()
	return p, d.owner.Do(func() error { return folder.WriteFile(pidFile, fmt.Appendln(nil, p.PID), 0o644) })
}

func (d *detached) ended(context.Context) error {
	select {
	case <-d.exited:
		return stoppedWith(d.lastLines())
	default:
		return nil
	}
}

func (d *detached) lastLines() []byte {
	f, err := os.OpenInRoot(d.cfg.DataDir, logFile)
	if err != nil {
		return fmt.Appendln(nil, err)
	}
	defer f.Close()
	_, _ = f.Seek(-4096, io.SeekEnd) // a shorter one is read from its start
	raw, _ := io.ReadAll(f)
	lines := bytes.SplitAfter(raw, []byte("\n"))
	return bytes.Join(lines[max(0, len(lines)-6):], nil)
}
