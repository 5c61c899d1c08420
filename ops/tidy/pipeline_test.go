package tidy

import (
	"go/ast"
	"slices"
)

// checkPipeline keeps a new way of sending mail from bypassing internal/pipeline. Such mail needs an
// origin or a queue entry, so only the pipeline and Apply may build them.
func checkPipeline(f *goFile) (found []finding) {
	if f.test || under(f.dir, "internal/pipeline") || under(f.dir, "store") {
		return nil
	}
	guarded := f.uses(module+"/store/storepb", "QueueEntry", "Origin")
	ast.Inspect(f.ast, func(n ast.Node) bool {
		if sel := builtType(n); slices.Contains(guarded, sel) {
			found = append(found, f.finding("pipeline", n.Pos(), sel.Sel.Name+": declare a source in internal/pipeline, and use its builders"))
		}
		return true
	})
	return found
}

// builtType returns the imported type that a literal fills, directly or as the element of a slice.
func builtType(n ast.Node) *ast.SelectorExpr {
	literal, ok := n.(*ast.CompositeLit)
	if !ok || len(literal.Elts) == 0 {
		return nil
	}
	built := literal.Type
	if slice, ok := built.(*ast.ArrayType); ok {
		_, isNested := literal.Elts[0].(*ast.CompositeLit)
		if pointer, ok := slice.Elt.(*ast.StarExpr); ok && isNested {
			built = pointer.X
		}
	}
	sel, _ := built.(*ast.SelectorExpr)
	return sel
}
