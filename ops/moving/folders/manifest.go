package folders

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/moving"
	"github.com/quorumail/quorumail/protocol/imap"
)

// manifestFile lies beside an export, and says what its folders were called and used for: not all names can be those of files.
const manifestFile = "quorumail-folders.json"

// manifest is its content.
type manifest struct {
	Account string           `json:"account"`
	Folders []manifestFolder `json:"folders"`
}

type manifestFolder struct {
	Path       string `json:"path"`
	Name       string `json:"name"`
	Use        string `json:"use,omitempty"`
	Subscribed bool   `json:"subscribed"`
}

// exportedAs is a folder of an export.
type exportedAs struct {
	manifestFolder
	under folder // the folder that the export's directory stands for
}

// readManifest remembers the folders of an export, if a directory is one.
func (w *walker) readManifest(dir *entry, files listing, in folder) error {
	e := files.find(manifestFile)
	if e == nil {
		return nil
	}
	raw, err := readIndex(e)
	var m manifest
	if err == nil {
		err = json.Unmarshal(raw, &m)
	}
	if err != nil {
		return fmt.Errorf("read %s (remove the file to use the directory names as folder names): %w", e.path, err)
	}
	for _, f := range m.Folders {
		w.exported[filepath.Join(dir.path, filepath.FromSlash(f.Path))] = exportedAs{f, in}
	}
	return nil
}

// nameExported gives the folders of an export the names that they had. An export among other mail
// stays below the name of its directory.
func (w *walker) nameExported() {
	roots := map[string]bool{}
	for _, b := range w.boxes {
		f, ok := w.exported[b.source.path]
		roots[f.under.name], b.exact = true, ok
	}
	for _, b := range w.boxes {
		if f := w.exported[b.source.path]; b.exact && (f.under.name == "" || len(roots) == 1) {
			b.name, b.original, b.use, b.subscribed, b.labelled = f.Name, "", f.Use, f.Subscribed, false
			if filepath.Join(w.root, filepath.FromSlash(f.Path)) == b.source.path || b.source.unpacked && f.under.name == "" {
				b.key = f.Name
			}
		}
	}
}

// export is what both formats share.
type export struct {
	dir      string
	manifest manifest
	taken    map[string]bool // paths
	problems []moving.Problem
}

// newExport begins an export in a folder that is new or empty.
func newExport(dir, account string) (*export, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	if len(entries) > 0 {
		return nil, fmt.Errorf("%s is not empty: choose a new directory", dir)
	}
	return &export{dir: dir, manifest: manifest{Account: account, Folders: []manifestFolder{}}, taken: map[string]bool{}}, nil
}

// place finds a free path for a folder. free makes one from a number, which is 0 at first.
func (e *export) place(f admin.MovedFolder, free func(n int) string) string {
	n := 0
	for len(filepath.Base(free(n))) > maxFileName || e.taken[strings.ToLower(free(n))] { // some disks take "a" and "A" for one
		n++
	}
	path := free(n)
	e.taken[strings.ToLower(path)] = true
	e.manifest.Folders = append(e.manifest.Folders, manifestFolder{Path: filepath.ToSlash(path), Name: f.Name, Use: f.Use, Subscribed: f.Subscribed})
	return filepath.Join(e.dir, path)
}

// maxFileName is the longest name of a file on most disks.
const maxFileName = 240

// Close writes the list of folders.
func (e *export) Close() ([]moving.Problem, error) {
	raw, err := json.MarshalIndent(e.manifest, "", "  ")
	if err != nil {
		return e.problems, err
	}
	return e.problems, os.WriteFile(filepath.Join(e.dir, manifestFile), append(raw, '\n'), 0o600)
}

// diskName makes a name of a file of one level of a mailbox's name.
func diskName(level string, encode bool) string {
	if encode {
		level = imap.EncodeMailbox(level)
	}
	if strings.HasPrefix(level, ".") {
		level = "_" + level[1:]
	}
	return strings.Map(func(r rune) rune {
		if strings.ContainsRune(`\:*?"<>|`, r) { // Windows has no such files
			return '_'
		}
		return r
	}, level)
}
