package lazy

import (
	"regexp"
	"sync"
	"testing"
)

// Regexp is regexp.MustCompile at the first call of the result. Tests compile it at once, so that
// a wrong expression is found even if no test uses it.
func Regexp(expr string) func() *regexp.Regexp {
	compiled := sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(expr) })
	if testing.Testing() {
		compiled()
	}
	return compiled
}
