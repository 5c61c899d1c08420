package install

import (
	"fmt"
	"path/filepath"
	"time"

	"github.com/quorumail/quorumail/internal/runas"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/node/identity"
)

// giveDirs makes u the owner of the data directory and of body_dir. The caller must have checked that
// both hold nothing else.
func giveDirs(u runas.User, cfg *config.Config) error {
	if err := u.Give(cfg.DataDir); err != nil || cfg.BodyDir == "" || cfg.FrontEnd() {
		return err
	}
	// An existing node's body_dir may be wrong, which the node reports when it starts.
	if identity.Exists(cfg.DataDir) && !identity.SameDir(cfg.BodyDir, identity.BodyDir(cfg.DataDir)) {
		return nil
	}
	return u.Give(cfg.BodyDir)
}

// setBodiesAside returns the commands that empty a body directory outside the data directory, and
// make the link in keptDataDir follow the files.
func setBodiesAside(dataDir, keptDataDir string, at time.Time, sudo string, quote func(string) string) []string {
	dir := identity.BodyDir(dataDir)
	if !identity.BodiesLinked(dataDir) || identity.FirstEntry(dir) == "" {
		return nil
	}
	command, kept := moveAside(dir, at, sudo, quote)
	return []string{command, fmt.Sprintf("%sln -sfn %s %s", sudo, quote(kept), quote(identity.Bodies(keptDataDir)))}
}

// moveAside returns the command that frees dir, and where its content is afterwards.
func moveAside(dir string, at time.Time, sudo string, quote func(string) string) (command, kept string) {
	suffix := ".before-restore-" + at.Format("20060102-150405")
	if movable(dir) {
		return fmt.Sprintf("%smv %s %s", sudo, quote(dir), quote(dir+suffix)), dir + suffix
	}
	inner := ".quorumail" + suffix // checkUnshared accepts this name, and * does not match it
	return sudo + "sh -c " + quote(fmt.Sprintf("cd %[1]s && mkdir %[2]s && mv -- * %[2]s/", quote(dir), inner)), filepath.Join(dir, inner)
}
