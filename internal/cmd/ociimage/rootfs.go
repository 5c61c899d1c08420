package main

import (
	"encoding/pem"
	"fmt"

	"golang.org/x/crypto/x509roots/fallback/bundle"

	"github.com/quorumail/quorumail/internal/filetree"
)

const (
	userID     = 65532 // also the group; the usual one for images without a distribution
	binaryPath = "/usr/bin/quorumail"
	volume     = "/var/lib/quorumail"
)

// rootFS lists the files of the image. The binary contains the time zones.
func (im image) rootFS() []filetree.Entry {
	passwd := fmt.Appendf(nil, "root:x:0:0::/:/sbin/nologin\nquorumail:x:%[1]d:%[1]d::%s:/sbin/nologin\n", userID, volume)
	return []filetree.Entry{
		filetree.Directory("/dev", 0o755, 0),
		filetree.File("/etc/group", 0o644, fmt.Appendf(nil, "root:x:0:\nquorumail:x:%d:\n", userID)),
		filetree.File("/etc/hosts", 0o644, []byte("127.0.0.1 localhost\n::1 localhost\n")),
		filetree.File("/etc/nsswitch.conf", 0o644, []byte("hosts: files dns\n")),
		filetree.File("/etc/passwd", 0o644, passwd),
		// The entry point writes the configuration to the volume, and every command finds it here.
		filetree.Symlink("/etc/quorumail/node.toml", volume+"/node.toml"),
		filetree.File("/etc/resolv.conf", 0o644, nil),
		filetree.File("/etc/ssl/certs/ca-certificates.crt", 0o644, caRoots()),
		filetree.Directory("/proc", 0o755, 0),
		filetree.Directory("/run/secrets", 0o755, 0),
		filetree.Directory("/sys", 0o755, 0),
		filetree.Directory("/tmp", 0o1777, 0),
		filetree.Symlink("/usr/bin/mailq", "quorumail"),
		filetree.File(binaryPath, 0o755, im.binary),
		filetree.Symlink("/usr/sbin/sendmail", "../bin/quorumail"),
		filetree.File("/usr/share/doc/quorumail/LICENSES", 0o644, im.licenses),
		// A new named volume inherits the owner of its mount point.
		filetree.Directory("/var/backups/quorumail", 0o700, userID),
		filetree.Directory(volume, 0o700, userID),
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
