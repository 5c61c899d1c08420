package ui_test

import (
	"io/fs"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var relativeImport = regexp.MustCompile(`(?:from|import) '(\.[^']*)';`)

// moduleImports returns the imports of each TypeScript module, including imports of types.
func moduleImports(t *testing.T) map[string][]string {
	imports, src := map[string][]string{}, os.DirFS("src")
	must(t, fs.WalkDir(src, ".", func(file string, _ fs.DirEntry, err error) error {
		extension := path.Ext(file)
		if err != nil || extension != ".ts" && extension != ".tsx" {
			return err
		}
		source, err := fs.ReadFile(src, file)
		module := strings.TrimSuffix(strings.TrimSuffix(file, extension), "/index")
		for _, match := range relativeImport.FindAllSubmatch(source, -1) {
			imports[module] = append(imports[module], path.Join(path.Dir(file), string(match[1])))
		}
		return err
	}))
	return imports
}

func TestNoImportCycles(t *testing.T) {
	imports, done := moduleImports(t), map[string]bool{}
	var visit func(chain []string, module string)
	visit = func(chain []string, module string) {
		if start := slices.Index(chain, module); start >= 0 {
			t.Errorf("import cycle: %s -> %s", strings.Join(chain[start:], " -> "), module)
		} else if !done[module] {
			for _, imported := range imports[module] {
				visit(append(chain, module), imported)
			}
			done[module] = true
		}
	}
	for _, module := range slices.Sorted(maps.Keys(imports)) {
		visit(nil, module)
	}
}
