// Package unit chooses the commands that messages advise for running a node.
//
// A node that the packaged systemd unit manages must not be started with "quorumail serve": that
// process would run as the wrong user, end with the terminal, and lock the unit out of the data
// directory. Every message that says how to start a node therefore asks [For].
//
// Goroutines: none.
package unit

import (
	"cmp"
	"os"
	"path/filepath"
	"strings"
)

// configFile is the configuration that the packaged unit reads.
const configFile = "/etc/quorumail/node.toml"

// unitDirs are where systemd looks for the unit, in order of precedence (systemd.unit(5)).
var unitDirs = []string{"/etc/systemd/system", "/run/systemd/system", "/usr/local/lib/systemd/system", "/usr/lib/systemd/system", "/lib/systemd/system"}

// Advice holds the commands for one node.
type Advice struct {
	Managed bool   // the packaged unit runs the node
	Start   string // starts an existing node
	Join    string // joins an empty data directory to a cluster
	Init    string // creates a new cluster
	Log     string // shows the node's log; "" if its location is unknown
}

// For returns the advice for the node with the given configuration file. "" is the default file.
func For(config string) Advice { return adviceIn("/", config) }

// ContainerHeader starts the configuration file that the image's entry point generates.
const ContainerHeader = "# Generated from the container's environment at each start. Changes are overwritten.\n\n"

// InContainer reports whether the image's entry point runs the node with the given configuration
// file. The commands of [For] do not apply to such a node.
func InContainer(config string) bool {
	text, _ := os.ReadFile(cmp.Or(config, configFile)) // the command reports an unreadable file
	return strings.HasPrefix(string(text), ContainerHeader)
}

// adviceIn is For on the file system below root.
func adviceIn(root, config string) Advice {
	flag := ""
	if !isDefault(root, config) {
		flag = " --config " + quote(config)
	} else if installed(root) {
		return Advice{Managed: true, Start: "sudo systemctl start quorumail", Join: "sudo quorumail join TOKEN",
			Init: "sudo quorumail init ADDRESS", Log: "sudo journalctl -u quorumail"}
	}
	return Advice{Start: "quorumail serve" + flag, Join: "quorumail serve --join TOKEN" + flag, Init: "quorumail serve --init" + flag}
}

// isDefault reports whether config names the unit's configuration, by any path.
func isDefault(root, config string) bool {
	if abs, _ := filepath.Abs(config); config == "" || abs == configFile {
		return true
	}
	given, err := os.Stat(config)
	if err != nil {
		return false
	}
	packaged, err := os.Stat(filepath.Join(root, configFile))
	return err == nil && os.SameFile(given, packaged)
}

// installed reports whether systemd runs this machine and has the unit. It does not call systemctl,
// which can hang and is not available inside the unit's sandbox.
func installed(root string) bool {
	if _, err := os.Stat(filepath.Join(root, "/run/systemd/system")); err != nil { // sd_booted(3)
		return false
	}
	for _, dir := range unitDirs {
		if info, err := os.Stat(filepath.Join(root, dir, "quorumail.service")); err == nil {
			return info.Size() > 0 // a masked unit is empty or a link to /dev/null
		}
	}
	return false
}

// quote makes a path one word for a shell.
func quote(path string) string {
	if !strings.ContainsAny(path, " \t\n\"'\\$`&;|<>()*?[]{}#!~") {
		return path
	}
	return "'" + strings.ReplaceAll(path, "'", `'\''`) + "'"
}
