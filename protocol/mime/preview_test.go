package mime

import (
	"strings"
	"testing"
)

func TestPreviewDoesNotDependOnWhereReadingStops(t *testing.T) {
	p := &Part{Type: "text", Subtype: "plain"}
	start := strings.Repeat("a", PreviewRunes-1)
	for blanks := range 11 * PreviewRunes {
		if got := makePreview(p, []byte(strings.Repeat(" ", blanks)+start+"e\u0323\u0302 more")); got != start+"ệ" {
			t.Fatalf("after %d blanks: %q", blanks, got)
		}
	}
}
