package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// server is the package that whole-binary tests build and run, without importing it.
const server = "cmd/quorumail"

// A pkg is what "go list" says about a package.
type pkg struct {
	ImportPath                         string
	Imports, TestImports, XTestImports []string
	TestGoFiles, XTestGoFiles          []string
	EmbedFiles                         []string
}

func (p pkg) dir() string { return strings.TrimPrefix(p.ImportPath, module) }

// testSource returns the text of all test files of the package.
func (p pkg) testSource() (source []byte) {
	for _, name := range slices.Concat(p.TestGoFiles, p.XTestGoFiles) {
		text, _ := os.ReadFile(filepath.Join(p.dir(), name)) // go test reports an unreadable file
		source = append(source, text...)
	}
	return source
}

// changedFiles returns the files that differ from a commit, including untracked files.
func changedFiles(commit string) ([]string, error) {
	changed, err := output("git", "diff", "--name-only", "--no-renames", "-z", commit, "--")
	if err != nil {
		return nil, err
	}
	untracked, err := output("git", "ls-files", "--others", "--exclude-standard", "-z")
	return strings.FieldsFunc(string(changed)+string(untracked), func(r rune) bool { return r == 0 }), err
}

func loadPackages() (all []pkg, err error) {
	out, err := output("go", "list", "-json=ImportPath,Imports,TestImports,XTestImports,TestGoFiles,XTestGoFiles,EmbedFiles", "./...")
	for decoder := json.NewDecoder(bytes.NewReader(out)); err == nil && decoder.More(); {
		var p pkg
		err = decoder.Decode(&p)
		all = append(all, p)
	}
	return all, err
}

// affected returns the directories of the packages whose tests a change of files can affect:
// those that contain a file, import or run changed code, or name the file's place in their tests.
func affected(all []pkg, files []string) map[string]bool {
	rebuilt := rebuiltPackages(all, files)
	isRebuilt := func(importPath string) bool { return rebuilt[importPath] }
	named := namePattern(all, files)
	dirs := map[string]bool{}
	for _, file := range files {
		if p, ok := owner(all, file); ok {
			dirs[p.dir()] = true
		}
	}
	for _, p := range all {
		source := p.testSource()
		if rebuilt[p.ImportPath] || slices.ContainsFunc(slices.Concat(p.TestImports, p.XTestImports), isRebuilt) ||
			rebuilt[module+server] && runsServer(source) || named != nil && named.Match(source) {
			dirs[p.dir()] = true
		}
	}
	return dirs
}

func runsServer(testSource []byte) bool {
	return bytes.Contains(testSource, []byte("clustertest.BuildServer("))
}

// rebuiltPackages returns the import paths of the packages whose compiled code can differ.
func rebuiltPackages(all []pkg, files []string) map[string]bool {
	rebuilt := map[string]bool{}
	for _, p := range all {
		rebuilt[p.ImportPath] = slices.ContainsFunc(files, p.compiles)
	}
	for grown := true; grown; {
		grown = false
		for _, p := range all {
			if !rebuilt[p.ImportPath] && slices.ContainsFunc(p.Imports, func(i string) bool { return rebuilt[i] }) {
				rebuilt[p.ImportPath], grown = true, true
			}
		}
	}
	return rebuilt
}

// compiles reports whether file is an input of the package's compiled code.
func (p pkg) compiles(file string) bool {
	name, inside := strings.CutPrefix(file, p.dir()+"/")
	isSource := path.Dir(name) == "." && path.Ext(name) == ".go" && !strings.HasSuffix(name, "_test.go")
	return file == "go.mod" || file == "go.sum" || inside && (isSource || slices.Contains(p.EmbedFiles, name))
}

// owner returns the innermost package whose directory contains file.
func owner(all []pkg, file string) (pkg, bool) {
	for dir := path.Dir(file); dir != "."; dir = path.Dir(dir) {
		if i := slices.IndexFunc(all, func(p pkg) bool { return p.dir() == dir }); i >= 0 {
			return all[i], true
		}
	}
	return pkg{}, false
}

// namePattern matches the paths by which a test could read one of the files that are not Go source,
// such as a page of the manual. A file outside all packages is known by its top directory, and any
// other by its name. It returns nil if there is no such file.
func namePattern(all []pkg, files []string) *regexp.Regexp {
	var names []string
	for _, file := range files {
		name, _, _ := strings.Cut(file, "/")
		if _, owned := owner(all, file); owned {
			name = path.Base(file)
		}
		if path.Ext(file) != ".go" {
			names = append(names, regexp.QuoteMeta(name))
		}
	}
	if names == nil {
		return nil
	}
	return regexp.MustCompile(`["/](` + strings.Join(names, "|") + `)["/]`)
}

// selectAffected keeps the packages that the change since a commit can affect, and takes the
// change's own long tests off the list.
func selectAffected(commit string, packages []string, long longTests) ([]string, error) {
	files, err := changedFiles(commit)
	if err != nil {
		return nil, err
	}
	all, err := loadPackages()
	if err != nil {
		return nil, err
	}
	includeLongTests(all, files, long)
	dirs := affected(all, files)
	packages = slices.DeleteFunc(packages, func(p string) bool { return !dirs[strings.TrimPrefix(p, "./")] })
	fmt.Printf("%d changed files can affect the tests of %d packages.\n", len(files), len(packages))
	return packages, nil
}

// includeLongTests selects all tests of the changed packages. The long tests of a package that runs
// the server take many minutes, so there it selects only those in the changed files.
func includeLongTests(all []pkg, files []string, long longTests) {
	for _, file := range files {
		p, ok := owner(all, file)
		if !ok || long[p.dir()] == nil {
			continue
		}
		if !runsServer(p.testSource()) {
			delete(long, p.dir())
			continue
		}
		source, _ := os.ReadFile(file) // it may have been deleted
		for _, m := range testFunc.FindAllSubmatch(source, -1) {
			long[p.dir()][string(m[1])] = ""
		}
	}
}

// output runs a program and returns its standard output.
func output(program string, args ...string) ([]byte, error) {
	cmd := exec.Command(program, args...)
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("%s %s: %w", program, args[0], err)
	}
	return out, nil
}
