package main

import (
	"archive/tar"
	"bytes"
	"encoding/pem"
	"fmt"
	"path"
	"time"

	"golang.org/x/crypto/x509roots/fallback/bundle"
)

const (
	userID     = 65532 // also the group; the usual one for images without a distribution
	binaryPath = "/usr/bin/quorumail"
	volume     = "/var/lib/quorumail"
)

// rootFS lists the files of the image. The binary contains the time zones.
func (im image) rootFS() []entry {
	passwd := fmt.Appendf(nil, "root:x:0:0::/:/sbin/nologin\nquorumail:x:%[1]d:%[1]d::%s:/sbin/nologin\n", userID, volume)
	return []entry{
		directory("/dev", 0o755, 0),
		file("/etc/group", 0o644, fmt.Appendf(nil, "root:x:0:\nquorumail:x:%d:\n", userID)),
		file("/etc/hosts", 0o644, []byte("127.0.0.1 localhost\n::1 localhost\n")),
		file("/etc/nsswitch.conf", 0o644, []byte("hosts: files dns\n")),
		file("/etc/passwd", 0o644, passwd),
		// The entry point writes the configuration to the volume, and every command finds it here.
		symlink("/etc/quorumail/node.toml", volume+"/node.toml"),
		file("/etc/resolv.conf", 0o644, nil),
		file("/etc/ssl/certs/ca-certificates.crt", 0o644, caRoots()),
		directory("/proc", 0o755, 0),
		directory("/run/secrets", 0o755, 0),
		directory("/sys", 0o755, 0),
		directory("/tmp", 0o1777, 0),
		symlink("/usr/bin/mailq", "quorumail"),
		file(binaryPath, 0o755, im.binary),
		symlink("/usr/sbin/sendmail", "../bin/quorumail"),
		file("/usr/share/doc/quorumail/LICENSES", 0o644, im.licenses),
		// A new named volume inherits the owner of its mount point.
		directory("/var/backups/quorumail", 0o700, userID),
		directory(volume, 0o700, userID),
	}
}

// caRoots returns Mozilla's roots. It omits those with constraints, which PEM cannot express.
func caRoots() (roots []byte) {
	for root := range bundle.Roots() {
		if root.Constraint == nil {
			roots = append(roots, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: root.Certificate})...)
		}
	}
	return roots
}

// entry is a member of a tar archive. Its name is an absolute path.
type entry struct {
	tar.Header
	content []byte
}

func file(name string, mode int64, content []byte) entry {
	return entry{tar.Header{Typeflag: tar.TypeReg, Name: name, Mode: mode, Size: int64(len(content))}, content}
}

func directory(name string, mode int64, owner int) entry {
	return entry{Header: tar.Header{Typeflag: tar.TypeDir, Name: name, Mode: mode, Uid: owner, Gid: owner}}
}

func symlink(name, target string) entry {
	return entry{Header: tar.Header{Typeflag: tar.TypeSymlink, Name: name, Mode: 0o777, Linkname: target}}
}

// withParents inserts the missing parent directories before each entry.
func withParents(entries []entry) (all []entry) {
	seen := map[string]bool{"/": true}
	var add func(entry)
	add = func(e entry) {
		if parent := path.Dir(e.Name); !seen[parent] {
			add(directory(parent, 0o755, 0))
		}
		seen[e.Name] = true
		all = append(all, e)
	}
	for _, e := range entries {
		add(e)
	}
	return all
}

func tarOf(entries []entry, modified time.Time) ([]byte, error) {
	var buf bytes.Buffer
	w := tar.NewWriter(&buf)
	for _, e := range withParents(entries) {
		e.Name, e.ModTime = e.Name[1:], modified
		if e.Typeflag == tar.TypeDir {
			e.Name += "/"
		}
		if err := w.WriteHeader(&e.Header); err != nil {
			return nil, err
		}
		if _, err := w.Write(e.content); err != nil {
			return nil, err
		}
	}
	err := w.Close()
	return buf.Bytes(), err
}
