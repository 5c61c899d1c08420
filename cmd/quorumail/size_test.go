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
	const maxPackageKiB, maxOwnKiB, maxOthersKiB = 224, 1100, 3100
	version := exec.Command(needBinary(t), "--version")
	version.Env = append(os.Environ(), "GODEBUG=inittrace=1", "GOGC=off", "GOMAXPROCS=1") // so that pools keep their content
	trace, err := version.CombinedOutput()
	packages := regexp.MustCompile(`(?m)^init (\S+) .* (\d+) bytes`).FindAllStringSubmatch(string(trace), -1)
	if err != nil || len(packages) == 0 {
		t.Fatalf("no trace: %v\n%s", err, trace)
	}
	var own, others int
	for _, p := range packages {
		allocated, _ := strconv.Atoi(p[2])
		if p[1] != "main" && !strings.HasPrefix(p[1], "github.com/quorumail/") {
			others += allocated
		} else if own += allocated; allocated>>10 > maxPackageKiB {
			t.Errorf("%s allocates %d KiB at every start, the limit is %d: see internal/lazy", p[1], allocated>>10, maxPackageKiB)
		}
	}
	if own>>10 > maxOwnKiB || others>>10 > maxOthersKiB {
		t.Errorf("at every start, our packages allocate %d KiB (limit %d) and dependencies %d KiB (limit %d):\n%s",
			own>>10, maxOwnKiB, others>>10, maxOthersKiB, trace)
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
