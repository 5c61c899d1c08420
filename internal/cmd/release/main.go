package main

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
)

func main() {
	native := flag.String("native", "", "the quorumail binary for this machine")
	binary := flag.String("binary", "", "the quorumail binary to pack")
	out := flag.String("out", "", "the directory to write to")
	onlyDeb := flag.Bool("only-deb", false, "write only the Debian package")
	flag.Parse()
	if *native == "" || *binary == "" || *out == "" || flag.NArg() > 0 {
		flag.Usage()
		os.Exit(2)
	}
	b, err := loadBuild(*native, *binary)
	if err == nil {
		err = write(*out, b.artifacts(*onlyDeb))
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "release:", err)
		os.Exit(1)
	}
}

// artifact is one release file.
type artifact struct {
	name    string
	content func() ([]byte, error)
}

func (b *build) artifacts(onlyDeb bool) []artifact {
	deb := artifact{fmt.Sprintf("quorumail_%s_%s.deb", b.packageVersion, b.arch), b.deb}
	if onlyDeb {
		return []artifact{deb}
	}
	return []artifact{
		deb,
		{fmt.Sprintf("quorumail-%s-%s.%s.rpm", b.packageVersion, rpmRelease, b.rpmArch()), b.rpm},
		{b.baseName() + ".tar.gz", b.tarball},
		{b.baseName() + ".sbom.cdx.json", b.sbom},
		{b.baseName() + ".third-party-licenses.txt", func() ([]byte, error) { return licenseFile(b.components), nil }},
	}
}

func write(dir string, artifacts []artifact) error {
	for _, a := range artifacts {
		content, err := a.content()
		if err != nil {
			return fmt.Errorf("build %s: %w", a.name, err)
		}
		if err := os.WriteFile(filepath.Join(dir, a.name), content, 0o644); err != nil {
			return err
		}
		fmt.Println("wrote", a.name)
	}
	return nil
}
