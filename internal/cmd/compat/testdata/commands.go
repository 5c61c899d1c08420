package main

import (
	"encoding/json"
	"fmt"
	"os"
	"reflect"
	"regexp"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/quorumail/quorumail/ops/config"
)

// probeFacts is the type facts of internal/cmd/compat.
type probeFacts map[string]string

// "quorumail compat-probe" reads the release's facts, or null, and prints those of this binary.
func init() {
	if len(os.Args) != 2 || os.Args[1] != "compat-probe" {
		return
	}
	var released probeFacts
	if err := json.NewDecoder(os.Stdin).Decode(&released); err != nil {
		panic(err)
	}
	root, found := rootCommand(), probeFacts{}
	found.listCommands(root, root.Name())
	for _, s := range config.Settings() {
		found.lookUp(root, "setting "+s.Name)
		// Words that the range names and the setting accepts are its enumerated values.
		for _, word := range regexp.MustCompile(`[a-z][a-z-]+`).FindAllString(s.Range, -1) {
			if _, err := s.Normalize("no-such-value"); err != nil {
				found.lookUp(root, "value "+s.Name+" "+word)
			}
		}
	}
	found.listConfig()
	for key := range released {
		found.lookUp(root, key)
	}
	if err := json.NewEncoder(os.Stdout).Encode(found); err != nil {
		panic(err)
	}
	os.Exit(0)
}

func (f probeFacts) listCommands(cmd *cobra.Command, path string) {
	f.lookUp(cmd.Root(), "command "+path)
	cmd.LocalFlags().VisitAll(func(flag *pflag.Flag) { f.lookUp(cmd.Root(), "flag "+path+" --"+flag.Name) })
	for _, sub := range cmd.Commands() {
		for _, name := range append([]string{sub.Name()}, sub.Aliases...) {
			f.listCommands(sub, path+" "+name)
		}
	}
}

// lookUp adds the fact with this key if the binary accepts the name in it.
func (f probeFacts) lookUp(root *cobra.Command, key string) {
	switch kind, name, _ := strings.Cut(key, " "); kind {
	case "command", "flag":
		path, flagName, _ := strings.Cut(name, " --")
		cmd, rest, err := root.Find(strings.Fields(path)[1:])
		if err != nil || len(rest) > 0 {
			return
		}
		if kind == "command" {
			f[key] = ""
		} else if flag := cmd.Flag(flagName); flag != nil {
			f[key] = fmt.Sprintf("%s, default %s", flag.Value.Type(), flag.DefValue)
			if flag.Shorthand != "" {
				f["shorthand "+path+" -"+flag.Shorthand+" for --"+flagName] = ""
			}
		}
	case "setting":
		if s, err := config.FindSetting(name); err == nil {
			f[key] = fmt.Sprintf("%s, default %s", s.Type, s.Default)
		}
	case "value":
		name, word, _ := strings.Cut(name, " ")
		if s, err := config.FindSetting(name); err == nil {
			if stored, err := s.Normalize(word); err == nil {
				f[key] = stored
			}
		}
	case "node.toml":
		if _, err := probeLoad(name); err == nil {
			f[key] = ""
		}
	}
}

const probeRequiredKeys = "name = \"n1\"\nhostname = \"mail.example.org\"\ndata_dir = \"/var/lib/quorumail\"\n"

// probeLoad loads a configuration of the required keys and one more line.
func probeLoad(line string) (*config.Config, error) {
	if err := os.WriteFile("probe.toml", []byte(probeRequiredKeys+line+"\n"), 0o600); err != nil {
		panic(err)
	}
	return config.Load("probe.toml")
}

// listConfig adds each optional key with its default as a line that must load, and the defaults.
func (f probeFacts) listConfig() {
	table := ""
	for _, m := range regexp.MustCompile(`(?m)^(?:\[(\w+)\]|# ?(\w+ = .*))$`).FindAllStringSubmatch(config.Defaults(), -1) {
		if m[1] != "" {
			table = m[1] + "."
		} else {
			f.lookUp(nil, "node.toml "+table+m[2])
		}
	}
	c, err := probeLoad("")
	if err != nil {
		panic(err)
	}
	f.listDefaults("default of config.Config", reflect.ValueOf(*c))
}

func (f probeFacts) listDefaults(key string, v reflect.Value) {
	if v.Kind() != reflect.Struct {
		f[key] = fmt.Sprint(v)
		return
	}
	for field, value := range v.Fields() {
		if field.IsExported() {
			f.listDefaults(key+"."+field.Name, value)
		}
	}
}
