package main

import (
	"fmt"
	"path"
	"path/filepath"
	"strings"
	"testing"
)

// ownVersion is the version of the client's own objects in each phase.
var ownVersion = map[string]int{"before": 1, "after": 2}

// davScript is a client library with a script that uses it. The script gets the phase as its argument.
func davScript(interpreter, name string) func(*testing.T, *davDesk) func(*testing.T, string) string {
	return func(t *testing.T, d *davDesk) func(*testing.T, string) string {
		needTool(t, interpreter)
		script, err := filepath.Abs(davScripts + name)
		if err != nil {
			t.Fatal(err)
		}
		return func(t *testing.T, phase string) string { return d.run(t, "", interpreter, script, phase) }
	}
}

const vdirsyncerPair = `
[pair %[1]s]
a = "%[1]s_local"
b = "%[1]s_remote"
collections = ["from b"]
metadata = ["displayname"]

[storage %[1]s_local]
type = "filesystem"
path = "~/%[1]s"
fileext = %[2]q

[storage %[1]s_remote]
type = %[3]q
url = %[4]q
username = %[5]q
password = %[6]q
`

func startVdirsyncer(t *testing.T, d *davDesk) func(*testing.T, string) string {
	config := "[general]\nstatus_path = \"~/status\"\n"
	for i, protocol := range []string{"caldav", "carddav"} {
		config += fmt.Sprintf(vdirsyncerPair, d.kinds[i].name, d.kinds[i].extension, protocol, d.url, d.Address, d.Password) + fmt.Sprintf("verify = %q\n", d.ca)
	}
	d.write(t, ".vdirsyncer/config", config)
	d.run(t, strings.Repeat("y\n", 10), "vdirsyncer", "discover")
	d.run(t, "", "vdirsyncer", "metasync")
	return func(t *testing.T, phase string) string {
		for _, k := range d.kinds {
			d.write(t, filepath.Join(k.name, path.Base(k.path), "own"+k.extension), k.object("own", ownVersion[phase]))
		}
		d.run(t, "", "vdirsyncer", "sync")
		return d.read(t, "event/*/*.ics") + d.read(t, "contact/*/*.vcf")
	}
}

// startCadaver runs cadaver on a terminal, because only there can its user accept a certificate.
func startCadaver(t *testing.T, d *davDesk) func(*testing.T, string) string {
	d.write(t, ".netrc", fmt.Sprintf("machine localhost login %s password %q\n", d.Address, d.Password))
	return func(t *testing.T, phase string) string {
		typed := "y\nls\n"
		for _, k := range d.kinds {
			own := "own" + k.extension
			d.write(t, own, k.object("own", ownVersion[phase]))
			d.write(t, phase+"/empty", "")
			typed += fmt.Sprintf("cd %s\nput %s\nls\npropget %[2]s\nlcd %s\nmget *%s\nlcd ..\n", strings.ReplaceAll(k.path, "%40", "@"), own, phase, k.extension)
		}
		screen := d.run(t, typed+"quit\n", "script", "--quiet", "--return", "--command", "cadaver "+d.url+"/dav/", "/dev/null")
		if strings.Contains(screen, "failed") || strings.Contains(screen, "Could not") {
			t.Errorf("cadaver reports an error:\n%s", screen)
		}
		return d.read(t, phase+"/*") + screen
	}
}
