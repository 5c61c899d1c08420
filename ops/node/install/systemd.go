package install

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"

	"github.com/quorumail/quorumail/internal/runas"
	"github.com/quorumail/quorumail/ops/config"
)

const unitName = "quorumail.service"

func systemdUsable(ctx context.Context, configFile string) error {
	if configFile != config.DefaultPath {
		return fmt.Errorf("the service reads %s, not %s", config.DefaultPath, configFile)
	}
	if _, err := os.Stat("/run/systemd/system"); err != nil { // sd_booted(3)
		return errors.New("this machine was not booted with systemd")
	}
	if state, err := unitProperty(ctx, "LoadState"); err != nil || state != "loaded" {
		return errors.Join(fmt.Errorf("%s is %s: install the package", unitName, state), err)
	}
	return nil
}

// packagedUnit is the package's service.
type packagedUnit struct {
	cfg   *config.Config
	owner runas.User
}

// CheckSandbox returns an error if the packaged unit's sandbox keeps the node from writing to dir.
func CheckSandbox(dir string) error {
	for _, hidden := range []string{"/home/", "/root/", "/tmp/", "/var/tmp/", "/etc/", "/usr/", "/boot/", "/efi/", "/dev/", "/run/user/"} {
		if strings.HasPrefix(dir+"/", hidden) {
			return fmt.Errorf("the service cannot write to %s: choose a directory elsewhere, such as %s or one below /srv", hidden, config.DefaultDataDir)
		}
	}
	return nil
}

func newUnit(cfg *config.Config) (service, error) {
	if os.Geteuid() != 0 {
		return nil, errors.New("only root can set up the service: run this command with sudo")
	}
	if err := cmp.Or(CheckSandbox(cfg.DataDir), CheckSandbox(cfg.BodyDir)); err != nil {
		return nil, err
	}
	o, err := serviceUser()
	if err != nil {
		return nil, err
	}
	return packagedUnit{cfg, o}, checkUnshared(cfg.DataDir)
}

func (u packagedUnit) start(ctx context.Context) (Process, error) {
	if err := giveDirs(u.owner, u.cfg); err != nil {
		return Process{}, err
	}
	// The stop ends the pause after an earlier failure, which would pass for a new one. The start is not waited for: Await shows how far it is.
	for _, args := range [][]string{{"enable"}, {"stop"}, {"start", "--no-block"}} {
		if _, err := systemctl(ctx, args...); err != nil {
			return Process{}, err
		}
	}
	return Process{Service: Systemd}, nil
}

func (packagedUnit) ended(ctx context.Context) error {
	if state, _ := unitProperty(ctx, "SubState"); state != "auto-restart" { // if it cannot be asked now, the next look tells
		return nil
	}
	out, _ := exec.CommandContext(ctx, "journalctl", "--unit", unitName, "--lines", "10", "--output", "cat", "--no-pager").CombinedOutput()
	return stoppedWith(out)
}

func unitProperty(ctx context.Context, name string) (string, error) {
	return systemctl(ctx, "show", "--value", "--property", name)
}

func systemctl(ctx context.Context, args ...string) (string, error) {
	out, err := exec.CommandContext(ctx, "systemctl", append(args, unitName)...).CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("systemctl %s %s: %w: %s", args[0], unitName, err, out)
	}
	return strings.TrimSpace(string(out)), nil
}
