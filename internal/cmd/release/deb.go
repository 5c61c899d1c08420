package main

import (
	"archive/tar"
	"crypto/md5"
	"fmt"
	"strings"
)

// debControl is the control file; see deb-control(5).
//
// Without ca-certificates every verified TLS connection fails: MTA-STS, relay hosts, ACME and S3. The
// maintainer scripts need the other two dependencies. A time daemon is only suggested, because apt
// insists on fetching recommended packages even without Internet access.
const debControl = `Package: quorumail
Version: %s
Architecture: %s
Maintainer: %s
Installed-Size: %d
Section: mail
Priority: optional
Depends: ca-certificates, init-system-helpers, passwd
Suggests: systemd-timesyncd | time-daemon, bash-completion
Provides: mail-transport-agent
Conflicts: mail-transport-agent
Replaces: mail-transport-agent
Description: %s
 %s
`

// deb returns the Debian package, an ar archive as deb(5) describes it. Using dpkg-deb instead would
// make the bytes depend on the build host's dpkg and compression libraries.
func (b *build) deb() ([]byte, error) {
	files := b.packageContents()
	data, err := b.tarGz(files, "./")
	if err != nil {
		return nil, err
	}
	control, err := b.tarGz(b.debMetadata(files), "./")
	if err != nil {
		return nil, err
	}
	ar := b.appendArMember([]byte("!<arch>\n"), "debian-binary", []byte("2.0\n"))
	ar = b.appendArMember(ar, "control.tar.gz", control)
	return b.appendArMember(ar, "data.tar.gz", data), nil
}

func (b *build) debMetadata(files *contents) *contents {
	var sizeKiB int64
	var sums, conffiles []byte
	for _, e := range files.entries {
		sizeKiB += (e.Size + 1023) / 1024
		if isConfiguration(e.Name) {
			conffiles = fmt.Appendln(conffiles, e.Name)
		} else if e.Typeflag == tar.TypeReg {
			sums = fmt.Appendf(sums, "%x  %s\n", md5.Sum(e.Content), e.Name[1:])
		}
	}
	c := new(contents)
	c.add("/control", 0o644, fmt.Appendf(nil, debControl,
		b.packageVersion, b.arch, b.maintainer, sizeKiB, summary, strings.ReplaceAll(description, "\n", "\n ")))
	c.add("/conffiles", 0o644, conffiles)
	c.add("/md5sums", 0o644, sums)
	for _, script := range []string{"postinst", "prerm", "postrm"} {
		c.add("/"+script, 0o755, c.read("ops/packaging/"+script))
	}
	return c
}

func (b *build) appendArMember(ar []byte, name string, content []byte) []byte {
	ar = fmt.Appendf(ar, "%-16s%-12d%-6d%-6d%-8o%-10d`\n", name, b.time.Unix(), 0, 0, 0o100644, len(content))
	ar = append(ar, content...)
	if len(content)%2 == 1 {
		ar = append(ar, '\n')
	}
	return ar
}
