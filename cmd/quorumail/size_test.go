package main

import (
	"bytes"
	"os"
	"os/exec"
	"regexp"
	"strconv"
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

// Every admin command, sendmail call and attachment worker pays for the initialization of all
// packages. Allocated bytes stand in for time, because they are the same on every machine.
func TestPackagesInitializeCheaply(t *testing.T) {
	const maxBytes = 512 << 10
	version := exec.Command(needBinary(t), "--version")
	version.Env = append(os.Environ(), "GODEBUG=inittrace=1")
	trace, err := version.CombinedOutput()
	packages := regexp.MustCompile(`(?m)^init github.com/quorumail/quorumail/(\S+) .* (\d+) bytes`).FindAllStringSubmatch(string(trace), -1)
	if err != nil || len(packages) == 0 {
		t.Fatalf("no trace: %v\n%s", err, trace)
	}
	for _, p := range packages {
		if allocated, _ := strconv.Atoi(p[2]); allocated > maxBytes {
			t.Errorf("%s allocates %d KiB at every start, the limit is %d: see internal/lazy", p[1], allocated>>10, maxBytes>>10)
		}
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
