package main

import (
	"bytes"
	"crypto/x509"
	"strings"
	"testing"
	"time"
)

// ops/packaging/internal/containertest loads and runs the archive with real tools.

func TestArchiveIsReproducible(t *testing.T) {
	im := image{binary: []byte("binary"), version: "1.0.0~rc1+5", platform: platform{"arm64", "linux"}, created: time.Unix(86400, 0).UTC()}
	first, err := im.archive()
	if err != nil {
		t.Fatal(err)
	}
	if second, _ := im.archive(); !bytes.Equal(first, second) {
		t.Error("two archives of the same inputs differ")
	}
	for _, want := range []string{`"RepoTags":["localhost/quorumail:1.0.0-rc1_5"]`, `"architecture":"arm64"`, `"User":"65532:65532"`, `"created":"1970-01-02T00:00:00Z"`} {
		if !bytes.Contains(first, []byte(want)) {
			t.Errorf("the archive lacks %s", want)
		}
	}
}

func TestBadInputIsRejected(t *testing.T) {
	if _, err := (image{version: "a/b"}).archive(); err == nil || !strings.Contains(err.Error(), "image tag") {
		t.Errorf("invalid version: %v", err)
	}
	if _, err := platformOf([]byte("#!/bin/sh\n")); err == nil {
		t.Error("a script was accepted as the binary")
	}
}

func TestCARootsParse(t *testing.T) {
	roots := caRoots()
	if n := bytes.Count(roots, []byte("-BEGIN")); n < 50 || !x509.NewCertPool().AppendCertsFromPEM(roots) {
		t.Errorf("%d roots, or none is valid", n)
	}
}
