package container

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"os"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/protocol/textfile"
)

// The variables that are not keys of node.toml.
const (
	varControlListen = "QUORUMAIL_CONTROL_LISTEN"
	varInit          = "QUORUMAIL_INIT"
	varInitAddress   = "QUORUMAIL_INIT_ADDRESS"
	varInitPassword  = "QUORUMAIL_INIT_PASSWORD"
	varJoinSecret    = "QUORUMAIL_JOIN_SECRET"
	varJoinToken     = "QUORUMAIL_JOIN_TOKEN"
	varPeers         = "QUORUMAIL_PEERS"
)

const (
	prefix       = "QUORUMAIL_"
	fileSuffix   = "_FILE"
	controlPort  = "7403"
	maxFileBytes = 64 << 10
)

var (
	ownVariables = []string{varControlListen, varInit, varInitAddress, varInitPassword, varJoinSecret, varJoinToken, varPeers}
	// readElsewhere matches the variables of other commands and packages.
	readElsewhere = lazy.Regexp(`^QUORUMAIL_(ADMIN_URL|ADMIN_TOKEN|ADMIN_CA|CONFIG|DRILL_PAUSE|LOCAL_SCANNERS)=`)
	// serviceLink matches the variables that Kubernetes sets for a service named quorumail or quorumail-*.
	serviceLink = lazy.Regexp(`^\w+_((SERVICE_HOST|SERVICE_PORT\w*|PORT_\d+_(TCP|UDP|SCTP)\w*)=|PORT=(tcp|udp|sctp)://)`)
	peerSyntax  = lazy.Regexp(`^([\w.-]+|\[[\da-f:.]+\]):\d{1,5}$`)
)

// environment holds the variables that configure the container, by name in upper case.
type environment map[string]string

func readEnvironment(environ []string) environment {
	env := environment{}
	for _, pair := range environ {
		name, value, _ := strings.Cut(pair, "=")
		name = strings.ToUpper(name)
		if strings.HasPrefix(name, prefix) && !readElsewhere().MatchString(pair) && !serviceLink().MatchString(pair) {
			env[name] = value
		}
	}
	return env
}

// get returns a variable, or the content of the file that its _FILE variant names. It reads the file
// each time, so a secret can be rotated, or deleted once it is no longer needed.
func (env environment) get(name string) (string, error) {
	value, path := env[name], strings.TrimSpace(env[name+fileSuffix])
	if path != "" {
		if value != "" {
			return "", fmt.Errorf("both %[1]s and %[1]s_FILE are set: use only one", name)
		}
		var err error
		if value, err = readValue(path); err != nil {
			return "", fmt.Errorf("%s_FILE: %w", name, err)
		}
	}
	if name == varInitPassword { // spaces are part of a password
		return strings.TrimRight(value, "\r\n"), nil
	}
	return strings.TrimSpace(value), nil
}

// readValue keeps the path out of its errors: it may be a secret that was put in the wrong variable.
func readValue(path string) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", fmt.Errorf("user %d cannot open the file: %w", os.Getuid(), errors.Unwrap(err))
	}
	defer f.Close()
	raw, err := io.ReadAll(io.LimitReader(f, maxFileBytes+1))
	if err != nil {
		return "", err
	}
	if len(raw) > maxFileBytes {
		return "", fmt.Errorf("the file is larger than %d bytes", maxFileBytes)
	}
	text, err := textfile.Decode(raw)
	if err == nil && strings.TrimSpace(string(text)) == "" {
		err = errors.New("the file is empty")
	}
	return string(text), err
}

// values returns the keys of node.toml that the environment sets. Package config rejects unknown ones.
func (env environment) values() (v config.Values, err error) {
	v = config.Values{}
	defaults := config.Defaults()
	for _, name := range slices.Sorted(maps.Keys(env)) {
		if name = strings.TrimSuffix(name, fileSuffix); slices.Contains(ownVariables, name) {
			continue
		}
		key := strings.ToLower(strings.TrimPrefix(name, prefix))
		if table, rest, ok := strings.Cut(key, "_"); ok && strings.Contains(defaults, "\n["+table+"]\n") {
			key = table + "." + rest
		}
		if v[key], err = env.get(name); err != nil {
			return nil, err
		}
	}
	return v, nil
}

var leadingKey = lazy.Regexp(`(?m)^[\w.]+: `)

// nameVariables rewrites an error of package config to name variables instead of keys.
func nameVariables(err error) error {
	text := leadingKey().ReplaceAllStringFunc(err.Error(), func(key string) string {
		return prefix + strings.ToUpper(strings.ReplaceAll(key, ".", "_"))
	})
	if strings.Contains(text, "unknown key") {
		text += "\nBesides the keys of node.toml, the container accepts " + strings.Join(ownVariables, ", ")
	}
	return errors.New(text)
}

// peers returns the addresses of the peers' control ports.
func (env environment) peers() (addresses []string, err error) {
	list, err := env.get(varPeers)
	for given := range strings.FieldsSeq(strings.ReplaceAll(list, ",", " ")) {
		address := strings.ToLower(given)
		if _, _, err := net.SplitHostPort(address); err != nil {
			address = net.JoinHostPort(strings.Trim(address, "[]"), controlPort)
		}
		if !peerSyntax().MatchString(address) {
			return nil, fmt.Errorf("%s: %q is not HOST or HOST:PORT", varPeers, given)
		}
		addresses = append(addresses, address)
	}
	return addresses, err
}

// controlAddress returns where the control port listens. Without peers, only the health check needs it.
func (env environment) controlAddress() (string, error) {
	address, err := env.get(varControlListen)
	if env[varPeers] == "" && env[varPeers+fileSuffix] == "" {
		return cmp.Or(address, "127.0.0.1:"+controlPort), err
	}
	return cmp.Or(address, ":"+controlPort), err
}

func hostOf(address string) string {
	host, _, _ := net.SplitHostPort(address) // the address was checked
	return host
}
