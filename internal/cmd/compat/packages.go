package main

import (
	"regexp"
	"slices"
	"strings"
)

// librariesFile has the table of the packages that other programs may use.
const librariesFile = "docs/development.md"

var codeSpan = regexp.MustCompile("`([^`]+)`")

// publicPackages returns the directories of the packages that other modules can import.
func publicPackages(root string) (dirs []string, err error) {
	const importable = `{{if and .GoFiles (ne .Name "main")}}{{.ImportPath}}{{end}}`
	list, err := output(root, nil, "go", "list", "-find", "-f", importable, "./...")
	for path := range strings.FieldsSeq(string(list)) {
		if dir := strings.TrimPrefix(path, module+"/"); !slices.Contains(strings.Split(dir, "/"), "internal") {
			dirs = append(dirs, dir)
		}
	}
	return dirs, err
}

// libraries returns the packages in the first column of the manual's table of libraries.
func libraries(manual string) (dirs []string) {
	_, section, _ := strings.Cut(manual, "\n## Libraries\n")
	section, _, _ = strings.Cut(section, "\n## ")
	for line := range strings.Lines(section) {
		if row, ok := strings.CutPrefix(line, "|"); ok {
			cell, _, _ := strings.Cut(row, "|")
			for _, span := range codeSpan.FindAllStringSubmatch(cell, -1) {
				dirs = append(dirs, span[1])
			}
		}
	}
	return dirs
}

// undocumentedPackages reports the new public packages that are not libraries. The next release
// would freeze their API.
func undocumentedPackages(released, current []string, manual string) (problems []string) {
	allowed := slices.Concat(released, libraries(manual))
	for _, dir := range current {
		if !slices.Contains(allowed, dir) {
			problems = append(problems, "package "+dir+`: new and public; move it below an "internal" folder, or add it to the Libraries table of `+librariesFile)
		}
	}
	return problems
}
