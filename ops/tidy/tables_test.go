package tidy

import (
	"go/ast"
	"slices"
	"strings"
	"testing"
)

const recordPackage = module + "/store/record"

// TestEveryTableIsDeclared follows each table from its declaration to the list of features. The
// compiler cannot enforce this, because the literal record.Table is a released interface.
func TestEveryTableIsDeclared(t *testing.T) {
	files := slices.DeleteFunc(parseAll(t, root(t)), func(f *goFile) bool { return f.test })
	features := files[slices.IndexFunc(files, func(f *goFile) bool { return f.path == "ops/node/features.go" })]
	listed := map[string]bool{} // by directory and name
	for _, f := range files {
		if list := f.variables()["Tables"]; list != nil {
			if features.uses(module+"/"+f.dir, "Tables") == nil {
				t.Errorf("%s: add Tables to a feature in %s", f.path, features.path)
			}
			ast.Inspect(list, func(n ast.Node) bool {
				switch n := n.(type) {
				case *ast.Ident:
					listed[f.dir+"."+n.Name] = true
				case *ast.SelectorExpr:
					listed[f.source(n)] = true
				}
				return true
			})
		}
	}
	for _, f := range files {
		name := f.localName(recordPackage)
		if name == "" || f == features {
			continue
		}
		for variable, value := range f.variables() {
			if strings.HasPrefix(f.source(value), name+".Declare") && variable != "Tables" && !listed[f.dir+"."+variable] && !listed[f.ast.Name.Name+"."+variable] {
				t.Errorf("%s: add %s to the package's Tables", f.path, variable)
			}
		}
		ast.Inspect(f.ast, func(n ast.Node) bool {
			switch n.(type) {
			case *ast.CompositeLit, *ast.CallExpr:
				if text := f.source(n); strings.HasPrefix(text, name+".Table[") || strings.HasPrefix(text, name+".Strings(") {
					t.Errorf("%s:%d: create the table with record.Declare", f.path, f.line(n.Pos()))
				}
			}
			return true
		})
	}
}

// variables returns the values of a file's package-level variables.
func (f *goFile) variables() map[string]ast.Expr {
	values := map[string]ast.Expr{}
	ast.Inspect(f.ast, func(n ast.Node) bool {
		if spec, ok := n.(*ast.ValueSpec); ok {
			for i, value := range spec.Values {
				values[spec.Names[i].Name] = value
			}
		}
		_, function := n.(*ast.FuncDecl)
		return !function
	})
	return values
}

func (f *goFile) source(n ast.Node) string {
	return f.text[f.fset.Position(n.Pos()).Offset:f.fset.Position(n.End()).Offset]
}
