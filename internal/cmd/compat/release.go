package main

import (
	"crypto/sha256"
	"embed"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// sources are the files that decide which facts are found.
//
//go:embed binary.go goapi.go metrics.go openapi.go packages.go release.go testdata/*.go
var sources embed.FS

// The files of a release's directory in the cache.
const (
	releaseFile = "release.json"
	exportFile  = "api"
)

// release describes the interfaces of a release.
type release struct {
	Facts    facts
	Packages []string // the public ones
	export   string   // the file with its Go API
}

// loadRelease returns the interfaces of a commit. It builds the commit only if they are not cached.
func loadRelease(commit string) (*release, error) {
	hash, err := output(".", nil, "git", "rev-parse", "--verify", commit+"^{commit}")
	if err != nil {
		return nil, err
	}
	method, err := methodHash()
	if err != nil {
		return nil, err
	}
	dir, err := cached(filepath.Join(strings.TrimSpace(string(hash)), "compat-"+method), func(dir string) error {
		return describeRelease(commit, dir)
	})
	if err != nil {
		return nil, err
	}
	raw, err := os.ReadFile(filepath.Join(dir, releaseFile))
	if err != nil {
		return nil, err
	}
	r := &release{export: filepath.Join(dir, exportFile)}
	return r, json.Unmarshal(raw, r)
}

// methodHash identifies everything except the commit that a release's description depends on. The
// version of apidiff is part of the sources.
func methodHash() (string, error) {
	toolchain, err := output(".", nil, "go", "env", "GOVERSION", "GOOS", "GOARCH")
	if err != nil {
		return "", err
	}
	h := sha256.New()
	h.Write(toolchain)
	err = fs.WalkDir(sources, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := sources.ReadFile(name)
		h.Write(content)
		return err
	})
	return fmt.Sprintf("%x", h.Sum(nil)[:8]), err
}

// describeRelease builds a commit, and writes its interfaces into dir.
func describeRelease(commit, dir string) error {
	scratch, err := os.MkdirTemp("", "compat")
	if err != nil {
		return err
	}
	defer os.RemoveAll(scratch)
	root := filepath.Join(scratch, "source")
	if _, err := output(".", nil, ".ci/old-release", "source", commit, root); err != nil {
		return err
	}
	var r release
	if r.Facts, err = inspect(root, nil); err != nil {
		return err
	}
	if r.Packages, err = publicPackages(root); err != nil {
		return err
	}
	raw, _ := json.Marshal(r)
	return errors.Join(os.WriteFile(filepath.Join(dir, releaseFile), raw, 0o600), exportGoAPI(root, filepath.Join(dir, exportFile)))
}

// cached returns a directory of the cache that .ci/old-release also uses. If it is missing, fill
// creates its content. The directory appears only when it is complete.
func cached(name string, fill func(dir string) error) (string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	dir := filepath.Join(cache, "quorumail", name)
	if _, err := os.Stat(dir); err == nil {
		return dir, nil
	}
	if err := os.MkdirAll(filepath.Dir(dir), 0o755); err != nil {
		return "", err
	}
	partial, err := os.MkdirTemp(filepath.Dir(dir), "partial-")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(partial)
	if err := fill(partial); err != nil {
		return "", err
	}
	if err := os.Rename(partial, dir); err != nil && !errors.Is(err, fs.ErrExist) { // another run was faster
		return "", err
	}
	return dir, nil
}
