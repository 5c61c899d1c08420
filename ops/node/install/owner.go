package install

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"strconv"
	"strings"

	"github.com/quorumail/quorumail/ops/node/identity"
)

// owner is the user that the node runs as, where root installs it.
type owner struct{ uid, gid int }

func serviceUser() (*owner, error) {
	u, err := user.Lookup("quorumail")
	if err != nil {
		return nil, fmt.Errorf("find the service user, which the package creates: %w", err)
	}
	uid, uerr := strconv.Atoi(u.Uid)
	gid, gerr := strconv.Atoi(u.Gid)
	return &owner{uid, gid}, errors.Join(uerr, gerr)
}

// take gives the folder and all in it to the owner. No link leads it elsewhere.
func (o *owner) take(dataDir string) error {
	root, err := os.OpenRoot(dataDir)
	if err != nil {
		return err
	}
	defer root.Close()
	return fs.WalkDir(root.FS(), ".", func(path string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		return root.Lchown(path, o.uid, o.gid)
	})
}

// checkUnshared refuses a folder such as /srv, whose other content would change its owner.
func checkUnshared(dataDir string) error {
	if identity.Exists(dataDir) || identity.Joining(dataDir) {
		return nil
	}
	entries, _ := os.ReadDir(dataDir) // the look at the disk tells why it cannot be read
	other := ""
	for _, e := range entries {
		switch name := e.Name(); {
		case strings.Contains(name, identity.CAKeyFile), strings.Contains(name, identity.JoiningFile): // a first start that was cut off
			return nil
		case name != "lost+found" && !strings.HasPrefix(name, ".quorumail"):
			other = name
		}
	}
	if other != "" {
		return fmt.Errorf("%s contains other files, such as %s: choose a new or empty directory with --data-dir", dataDir, other)
	}
	return nil
}
