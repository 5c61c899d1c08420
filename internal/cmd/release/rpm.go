package main

import (
	"archive/tar"
	"bytes"
	"cmp"
	"strings"

	"github.com/google/rpmpack"

	"github.com/quorumail/quorumail/internal/filetree"
)

const rpmRelease = "1"

// File types as in stat(2), which RPM stores in the mode.
const (
	modeDirectory = 0o040000
	modeSymlink   = 0o120000
)

func (b *build) rpmArch() string {
	return cmp.Or(map[string]string{"amd64": "x86_64", "arm64": "aarch64"}[b.arch], b.arch)
}

func (b *build) rpm() ([]byte, error) {
	r, err := rpmpack.NewRPM(rpmpack.RPMMetaData{
		Name: "quorumail", Version: b.packageVersion, Release: rpmRelease, Epoch: rpmpack.NoEpoch, Arch: b.rpmArch(),
		Summary: summary, Description: description, Licence: license, Packager: b.maintainer,
		BuildHost: "localhost", BuildTime: b.time, Compressor: "gzip:6",
		Requires: relations("ca-certificates", "/bin/sh", "/usr/sbin/useradd"),
		Provides: relations("MTA", "smtpdaemon", "smtp_daemon", "server(smtp)"),
		// These distributions have no virtual package by which mail servers exclude each other.
		Conflicts: relations("postfix", "sendmail", "exim", "opensmtpd"),
	})
	if err != nil {
		return nil, err
	}
	c := b.packageContents()
	for _, e := range filetree.WithParents(c.entries) {
		// An RPM package must not own the directories of other packages.
		if e.Typeflag != tar.TypeDir || strings.HasPrefix(e.Name, docDir) {
			r.AddFile(b.rpmFile(e))
		}
	}
	r.AddPostin(string(c.read("ops/packaging/postinst")))
	r.AddPreun(string(c.read("ops/packaging/prerm")))
	r.AddPostun(string(c.read("ops/packaging/postrm")))
	if c.err != nil {
		return nil, c.err
	}
	var buf bytes.Buffer
	err = r.Write(&buf)
	return buf.Bytes(), err
}

func (b *build) rpmFile(e filetree.Entry) rpmpack.RPMFile {
	f := rpmpack.RPMFile{Name: e.Name, Body: e.Content, Mode: uint(e.Mode), Owner: "root", Group: "root", MTime: uint32(b.time.Unix())}
	switch {
	case e.Typeflag == tar.TypeDir:
		f.Mode |= modeDirectory
	case e.Typeflag == tar.TypeSymlink:
		f.Mode |= modeSymlink
		f.Body = []byte(e.Linkname)
	case isConfiguration(e.Name):
		f.Type = rpmpack.ConfigFile | rpmpack.NoReplaceFile
	}
	return f
}

func relations(names ...string) (all rpmpack.Relations) {
	for _, name := range names {
		all = append(all, &rpmpack.Relation{Name: name})
	}
	return all
}
