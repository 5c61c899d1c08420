package main

import (
	"bytes"
	"cmp"
	"debug/buildinfo"
	"debug/elf"
	"errors"
	"flag"
	"fmt"
	"os"
	"strconv"
	"time"
)

func main() {
	binary := flag.String("binary", "", "the quorumail binary")
	version := flag.String("version", "", "the version, which is also the image's tag")
	licenses := flag.String("licenses", "", "the file with the licences")
	out := flag.String("out", "", "the archive to write")
	flag.Parse()
	if *binary == "" || *version == "" || *licenses == "" || *out == "" || flag.NArg() > 0 {
		flag.Usage()
		os.Exit(2)
	}
	if err := run(*binary, *version, *licenses, *out); err != nil {
		fmt.Fprintln(os.Stderr, "ociimage:", err)
		os.Exit(1)
	}
}

func run(binary, version, licenses, out string) error {
	seconds, err := strconv.ParseInt(cmp.Or(os.Getenv("SOURCE_DATE_EPOCH"), "0"), 10, 64)
	if err != nil {
		return fmt.Errorf("SOURCE_DATE_EPOCH: %w", err)
	}
	im := image{version: version, created: time.Unix(seconds, 0).UTC()}
	if im.binary, err = os.ReadFile(binary); err != nil {
		return err
	}
	if im.platform, err = platformOf(im.binary); err != nil {
		return fmt.Errorf("%s: %w", binary, err)
	}
	if im.licenses, err = os.ReadFile(licenses); err != nil {
		return err
	}
	archive, err := im.archive()
	if err != nil {
		return err
	}
	return os.WriteFile(out, archive, 0o644)
}

// platformOf rejects a binary that could not run in an image without a C library.
func platformOf(binary []byte) (p platform, err error) {
	info, err := buildinfo.Read(bytes.NewReader(binary))
	if err != nil {
		return p, err
	}
	for _, s := range info.Settings {
		switch s.Key {
		case "GOOS":
			p.OS = s.Value
		case "GOARCH":
			p.Architecture = s.Value
		}
	}
	if p.OS != "linux" {
		return p, fmt.Errorf("built for %q: build it with GOOS=linux", p.OS)
	}
	f, err := elf.NewFile(bytes.NewReader(binary))
	if err != nil {
		return p, err
	}
	if f.Section(".interp") != nil {
		return p, errors.New("dynamically linked: build it with CGO_ENABLED=0")
	}
	return p, nil
}
