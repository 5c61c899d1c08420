package main

import (
	"bytes"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/klauspost/compress/gzip"

	"github.com/quorumail/quorumail/internal/filetree"
)

const (
	docDir       = "/usr/share/doc/quorumail"
	unitFile     = "ops/packaging/quorumail.service"
	licensesName = "THIRD-PARTY-LICENSES"
)

// contents collects the files of an archive, and keeps the first error.
type contents struct {
	entries []filetree.Entry
	err     error
}

// packageContents returns the files of the Debian and RPM packages.
func (b *build) packageContents() *contents {
	c := new(contents)
	c.add("/usr/bin/quorumail", 0o755, b.binary)
	c.add("/usr/share/man/man1/quorumail.1.gz", 0o644, gzipped(b.manPage))
	c.add("/usr/share/bash-completion/completions/quorumail", 0o644, b.completion)
	c.copy("/usr/lib/systemd/system/quorumail.service", unitFile)
	c.copy("/etc/fail2ban/filter.d/quorumail.conf", "deploy/fail2ban/filter.d/quorumail.conf")

	// Debian Policy §11.6 and FHS §4.6.2 name the commands of a mail transport agent.
	c.link("/usr/sbin/sendmail", "../bin/quorumail")
	c.link("/usr/lib/sendmail", "../bin/quorumail")
	c.link("/usr/bin/mailq", "quorumail")
	c.link("/usr/bin/newaliases", "quorumail")
	for _, page := range []string{"man8/sendmail.8", "man1/mailq.1", "man1/newaliases.1"} {
		c.link("/usr/share/man/"+page+".gz", "../man1/quorumail.1.gz")
	}

	c.copy(docDir+"/copyright", "LICENSE")
	c.addDocuments(docDir, b.components)
	return c
}

func (b *build) tarball() ([]byte, error) {
	dir := "/" + b.baseName()
	c := new(contents)
	c.add(dir+"/quorumail", 0o755, b.binary)
	for _, name := range []string{"sendmail", "mailq", "newaliases"} {
		c.link(dir+"/"+name, "quorumail")
	}
	c.add(dir+"/quorumail.1", 0o644, b.manPage)
	c.add(dir+"/quorumail.bash", 0o644, b.completion)
	c.copy(dir+"/quorumail.service", unitFile)
	c.copy(dir+"/LICENSE", "LICENSE")
	c.addDocuments(dir, b.components)
	return b.tarGz(c, "")
}

func (b *build) tarGz(c *contents, prefix string) ([]byte, error) {
	if c.err != nil {
		return nil, c.err
	}
	archive, err := filetree.Tar(c.entries, prefix, b.time)
	return gzipped(archive), err
}

// addDocuments keeps the layout of the source tree, so that the manual's links work.
func (c *contents) addDocuments(dir string, components []component) {
	c.add(path.Join(dir, licensesName), 0o644, licenseFile(components))
	names, err := sourceFiles("README.md", "CHANGELOG.md", "SECURITY.md", "docs", "deploy")
	c.fail(err)
	for _, name := range names {
		c.copy(path.Join(dir, name), name)
	}
}

// sourceFiles lists the files under roots. In a Git checkout it omits untracked files: trying the
// examples in deploy leaves inventories and secrets there, which must not be shipped.
func sourceFiles(roots ...string) (names []string, err error) {
	if _, err := os.Stat(".git"); err == nil {
		out, err := output(exec.Command("git", append([]string{"ls-files", "-z", "--"}, roots...)...))
		return strings.FieldsFunc(string(out), func(r rune) bool { return r == 0 }), err
	}
	for _, root := range roots {
		err := filepath.WalkDir(root, func(name string, d fs.DirEntry, err error) error {
			if err == nil && !d.IsDir() {
				names = append(names, name)
			}
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	slices.Sort(names)
	return names, nil
}

func (c *contents) add(name string, mode int64, content []byte) {
	c.entries = append(c.entries, filetree.File(name, mode, content))
}

func (c *contents) link(name, target string) {
	c.entries = append(c.entries, filetree.Symlink(name, target))
}

func (c *contents) copy(name, source string) { c.add(name, 0o644, c.read(source)) }

func (c *contents) read(source string) []byte {
	content, err := os.ReadFile(source)
	c.fail(err)
	return content
}

func (c *contents) fail(err error) {
	if c.err == nil {
		c.err = err
	}
}

// isConfiguration reports whether an upgrade must keep the administrator's changes to a file.
func isConfiguration(name string) bool { return strings.HasPrefix(name, "/etc/") }

func gzipped(content []byte) []byte {
	var buf bytes.Buffer // writes to it cannot fail
	w := gzip.NewWriter(&buf)
	w.ModTime = time.Unix(0, 0) // which gzip reads as "no timestamp"
	w.Write(content)
	w.Close()
	return buf.Bytes()
}
