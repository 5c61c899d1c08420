package main

import (
	"bytes"
	"os"
	"strings"
	"testing"
)

// Templates call methods by name. If the binary can execute one, the linker keeps every exported method.
func TestBinaryExecutesNoTemplates(t *testing.T) {
	bin, err := binary()
	if err != nil {
		t.Fatal(err)
	}
	content, err := os.ReadFile(bin)
	if err != nil {
		t.Fatal(err)
	}
	if bytes.Contains(content, []byte("text/template.(*state).evalField")) {
		t.Error(`the binary executes a text/template or html/template; find the caller with "go build -ldflags=-dumpdep"`)
	}
}

func TestHelpWrapsLongFlagDescriptions(t *testing.T) {
	help, err := execute("dev --help")
	if err != nil || !strings.Contains(help, "--accounts") || !strings.Contains(help, "--admin-url") {
		t.Fatalf("the help lacks local or global flags: %v\n%s", err, help)
	}
	for line := range strings.Lines(help) {
		if len(strings.TrimRight(line, "\n")) > 100 {
			t.Errorf("longer than 100 columns: %s", line)
		}
	}
}
