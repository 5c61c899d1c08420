package maildrop

import (
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"syscall"

	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/store/durable"
)

// SystemDir is the spool of an installed node. The package creates it.
const SystemDir = "/var/spool/quorumail"

// MaxMessageBytes is the highest value of smtp.max_message_bytes.
const MaxMessageBytes = 512 << 20

// Spool is a spool directory.
type Spool struct {
	Dir    string
	Shared bool // all users can write to it, not only root and the node's user
}

// Of returns the spools of a node. New mail goes to the first. The others may hold mail from before
// the first was set up.
func Of(c *config.Config, configFile string) (spools []Spool) {
	if c.SpoolDir != "" && filepath.Clean(c.SpoolDir) != SystemDir {
		spools = append(spools, Spool{Dir: c.SpoolDir, Shared: true})
	}
	path, _ := filepath.Abs(configFile) // on failure, the data directory decides
	installed := path == config.DefaultPath || filepath.Clean(c.DataDir) == config.DefaultDataDir
	system := Spool{Dir: SystemDir, Shared: true}
	if installed && system.Exists() || filepath.Clean(c.SpoolDir) == SystemDir {
		spools = append(spools, system)
	}
	return append(spools, Spool{Dir: filepath.Join(c.DataDir, "sendmail")})
}

// Path returns the path of a file in the maildrop directory.
func (s Spool) Path(name string) string { return filepath.Join(s.Dir, "maildrop", name) }

// Exists reports whether the spool has been created.
func (s Spool) Exists() bool {
	info, err := os.Lstat(s.Path(""))
	return err == nil && info.IsDir()
}

// Create creates the spool unless it exists. The caller must be the node's user.
func (s Spool) Create() error {
	if s.Exists() {
		return nil
	}
	_, missing := os.Stat(s.Dir)
	if err := durable.MkdirAll(s.Path(""), 0o700); err != nil || !s.Shared {
		return err
	}
	if missing != nil {
		if err := os.Chmod(s.Dir, 0o755); err != nil {
			return err
		}
	}
	return os.Chmod(s.Path(""), 0o777|fs.ModeSticky|fs.ModeSetgid)
}

func (s Spool) limitPath() string { return filepath.Join(s.Dir, "size-limit") }

// SizeLimit returns the limit that the node has published, or else MaxMessageBytes.
func (s Spool) SizeLimit() int64 {
	raw, _ := durable.OS.ReadFile(s.limitPath(), 32) // the node checks the size again
	if n, err := strconv.ParseInt(string(raw), 10, 64); err == nil && n > 0 {
		return min(n, MaxMessageBytes)
	}
	return MaxMessageBytes
}

// PublishSizeLimit lets sendmail reject an oversized message while the caller can still be told.
func (s Spool) PublishSizeLimit(limit int64) error {
	if !s.Exists() || s.SizeLimit() == limit {
		return nil
	}
	if err := durable.WriteFile(s.limitPath(), strconv.AppendInt(nil, limit, 10), 0o644); err != nil {
		return err
	}
	return os.Chmod(s.limitPath(), 0o644) // whatever the umask
}

func statOf(info fs.FileInfo) *syscall.Stat_t { return info.Sys().(*syscall.Stat_t) }
