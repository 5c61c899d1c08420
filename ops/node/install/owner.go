package install

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/quorumail/quorumail/internal/runas"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/node/identity"
	"github.com/quorumail/quorumail/ops/node/offline"
	"github.com/quorumail/quorumail/ops/seal"
)

func serviceUser() (runas.User, error) {
	u, err := runas.Lookup("quorumail")
	if err != nil {
		return u, fmt.Errorf("find the service user, which the package creates: %w", err)
	}
	return u, nil
}

// packageUser returns the service user if root is setting up the package's node.
func packageUser(configFile string) (u runas.User, ok bool) {
	u, err := serviceUser()
	return u, err == nil && os.Geteuid() == 0 && configFile == config.DefaultPath
}

// checkUnshared refuses a folder such as /srv, whose other content would change its owner.
func checkUnshared(dataDir string) error {
	if identity.Exists(dataDir) || identity.Joining(dataDir) || offline.Restoring(dataDir) {
		return nil
	}
	entries, _ := os.ReadDir(dataDir) // the look at the disk tells why it cannot be read
	other := ""
	for _, e := range entries {
		switch name := e.Name(); {
		case strings.Contains(name, identity.CAKeyFile), strings.Contains(name, identity.JoiningFile): // a first start that was cut off
			return nil
		case strings.HasPrefix(name, "restoring."), name == seal.File: // before a restore has begun
		case name == filepath.Base(identity.Bodies(dataDir)) && identity.BodiesLinked(dataDir): // the first thing that a new node gets
		case name != "lost+found" && !strings.HasPrefix(name, ".quorumail"):
			other = name
		}
	}
	if other != "" {
		return fmt.Errorf("%s contains other files, such as %s: choose a new or empty directory with --data-dir", dataDir, other)
	}
	return nil
}
