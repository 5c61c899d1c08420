package main

import (
	"bytes"
	"cmp"
	"debug/buildinfo"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"time"
)

const (
	license     = "Apache-2.0"
	summary     = "highly available mail server with Raft replication"
	description = `Every node serves SMTP, IMAP, POP3, JMAP and webmail. In a cluster of three
nodes, any one node can fail without losing an acknowledged message.`
)

// build holds the inputs for the release files of one architecture.
type build struct {
	version        string // as the binary prints it: 0.3.0-dev+1a2b3c4d
	packageVersion string // 0.3.0~dev+20261230120000
	arch           string // GOARCH
	maintainer     string
	time           time.Time

	binary, manPage, completion []byte
	components                  []component
}

var versionLine = regexp.MustCompile(`^quorumail version (\d\S*)`)

func loadBuild(native, binary string) (*build, error) {
	seconds, err := strconv.ParseUint(os.Getenv("SOURCE_DATE_EPOCH"), 10, 32)
	if err != nil {
		return nil, fmt.Errorf("SOURCE_DATE_EPOCH must be a number of seconds since 1970: %w", err)
	}
	b := &build{
		time:       time.Unix(int64(seconds), 0).UTC(),
		maintainer: cmp.Or(os.Getenv("DEB_MAINTAINER"), "Quorumail <root@localhost>"),
	}
	if err := b.queryNative(native); err != nil {
		return nil, err
	}
	b.packageVersion = cmp.Or(os.Getenv("DEB_VERSION"), packageVersion(b.release(), b.time))
	return b, b.readBinary(binary)
}

func (b *build) queryNative(native string) error {
	out, err := output(exec.Command(native, "--version"))
	if err != nil {
		return err
	}
	match := versionLine.FindSubmatch(out)
	if match == nil {
		return fmt.Errorf("%s --version does not print a release number", native)
	}
	b.version = string(match[1])
	if b.manPage, err = output(exec.Command(native, "manual")); err != nil {
		return err
	}
	b.completion, err = output(exec.Command(native, "completion", "bash"))
	return err
}

func (b *build) readBinary(name string) (err error) {
	if b.binary, err = os.ReadFile(name); err != nil {
		return err
	}
	info, err := buildinfo.Read(bytes.NewReader(b.binary))
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	for _, s := range info.Settings {
		if s.Key == "GOARCH" {
			b.arch = s.Value
		}
	}
	b.components, err = listComponents(b.arch, info.GoVersion)
	return err
}

// packageVersion appends the commit time to the release number, because package managers need
// increasing versions and commit hashes do not increase. The "~" sorts 0.3.0~dev before 0.3.0.
func packageVersion(release string, commit time.Time) string {
	return strings.ReplaceAll(release, "-", "~") + "+" + commit.Format("20060102150405")
}

// release returns the version without the commit.
func (b *build) release() string {
	release, _, _ := strings.Cut(b.version, "+")
	return release
}

func (b *build) baseName() string { return "quorumail_" + b.release() + "_" + b.arch }

func output(cmd *exec.Cmd) ([]byte, error) {
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("run %s: %w", cmd, err)
	}
	return out, nil
}
