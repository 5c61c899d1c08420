package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// component is third-party code that the release files contain.
type component struct {
	ecosystem     string // the package URL type: "golang" or "npm"
	name, version string
	license       string // an SPDX expression
	notices       string // the text of its licence and notice files
}

// listComponents returns the Go standard library, the linked Go modules and the web UI's libraries.
func listComponents(arch, goVersion string) ([]component, error) {
	all, err := goModules(arch)
	if err != nil {
		return nil, err
	}
	// Distributions remove LICENSE from GOROOT. The golang.org/x modules have the same file.
	stdlib := all[slices.IndexFunc(all, func(c component) bool { return c.name == "golang.org/x/sys" })]
	stdlib.name, stdlib.version = "stdlib", strings.TrimPrefix(goVersion, "go")
	all = append(all, stdlib)

	for dir, notices := range map[string]string{"protocol/web/ui": "licenses.txt", "protocol/web/ui/pdf": "pdf-licenses.txt"} {
		packages, err := npmPackages(filepath.Join(dir, "package-lock.json"), filepath.Join(dir, "dist", notices))
		if err != nil {
			return nil, err
		}
		all = append(all, packages...)
	}
	slices.SortFunc(all, func(a, b component) int { return cmp.Compare(a.packageURL(), b.packageURL()) })
	return all, nil
}

// goModule is a module in the output of "go list -json".
type goModule struct {
	Path, Version, Dir string
	Main               bool
}

func goModules(arch string) (all []component, err error) {
	modules, err := linkedDirectories(arch)
	if err != nil {
		return nil, err
	}
	for m, dirs := range modules {
		c := component{ecosystem: "golang", name: m.Path, version: m.Version}
		if c.notices, err = readNotices(m.Dir, slices.Sorted(maps.Keys(dirs))); err != nil {
			return nil, err
		}
		if c.license = identifyLicenses(c.notices); c.license == "" {
			return nil, fmt.Errorf("%s has no known licence: review it, and add it to knownLicenses", m.Path)
		}
		all = append(all, c)
	}
	return all, nil
}

// linkedDirectories returns, for each module, the directories of its linked packages and their
// parents. A licence file in any of them applies.
func linkedDirectories(arch string) (map[goModule]map[string]bool, error) {
	// The image contains the CA roots that ociimage imports.
	list := exec.Command("go", "list", "-deps", "-json=Dir,Module", "./cmd/quorumail", "./internal/cmd/ociimage")
	list.Env = append(os.Environ(), "GOOS=linux", "GOARCH="+arch, "CGO_ENABLED=0")
	out, err := output(list)
	if err != nil {
		return nil, err
	}
	modules := map[goModule]map[string]bool{}
	for d := json.NewDecoder(bytes.NewReader(out)); d.More(); {
		var p struct {
			Dir    string
			Module goModule
		}
		if err := d.Decode(&p); err != nil {
			return nil, fmt.Errorf("parse the output of go list: %w", err)
		}
		if p.Module.Path == "" || p.Module.Main {
			continue
		}
		if p.Module.Dir == "" {
			return nil, fmt.Errorf("%s is vendored: remove the vendor directory", p.Module.Path)
		}
		if modules[p.Module] == nil {
			modules[p.Module] = map[string]bool{}
		}
		for dir := p.Dir; strings.HasPrefix(dir, p.Module.Dir); dir = filepath.Dir(dir) {
			modules[p.Module][dir] = true
		}
	}
	return modules, nil
}

// npmPackages returns the packages of a lock file that are bundled. The web UI's build has collected
// their licences in one committed file, so a release needs no Node.js.
func npmPackages(lockFile, noticesFile string) (all []component, err error) {
	notices, err := os.ReadFile(noticesFile)
	if err != nil {
		return nil, err
	}
	raw, err := os.ReadFile(lockFile)
	if err != nil {
		return nil, err
	}
	var lock struct {
		Packages map[string]struct {
			Version, License string
			Dev, Optional    bool
		}
	}
	if err := json.Unmarshal(raw, &lock); err != nil {
		return nil, fmt.Errorf("parse %s: %w", lockFile, err)
	}
	for dir, p := range lock.Packages {
		if name, ok := strings.CutPrefix(dir, "node_modules/"); ok && !p.Dev && !p.Optional {
			all = append(all, component{ecosystem: "npm", name: name, version: p.Version, license: p.License, notices: string(notices)})
		}
	}
	return all, nil
}

// packageURL returns the identifier by which vulnerability scanners look a component up.
func (c component) packageURL() string {
	escape := strings.NewReplacer("@", "%40", "+", "%2B").Replace
	return "pkg:" + c.ecosystem + "/" + escape(c.name) + "@" + escape(c.version)
}
