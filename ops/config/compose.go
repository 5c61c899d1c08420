package config

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
)

// Where a node's things are unless somebody says otherwise.
const (
	DefaultPath    = "/etc/quorumail/node.toml"
	DefaultDataDir = "/var/lib/quorumail"
)

// Values are keys of the file, with their tables, and values as a command line has them: without quotes.
type Values map[string]string

// ListeningAt has all listeners that are by default open at every address of the machine listen at this one alone.
func ListeningAt(host string) Values {
	v := Values{}
	for _, f := range fields {
		address, _ := f.value.(string)
		if port, ok := strings.CutPrefix(address, ":"); ok {
			v[f.key] = net.JoinHostPort(host, port)
		}
	}
	return v
}

// Compose makes the text of a file that is to lie at path, and says what it means. It writes nothing.
func (v Values) Compose(path string) (string, *Config, error) {
	typed, err := v.typed()
	if err != nil {
		return "", nil, err
	}
	text := fileWith(typed)
	c, _, err := parse(path, []byte(text))
	if wrong, ok := errors.AsType[Errors](err); ok { // without file and line, which nobody has seen
		err = nil
		for _, e := range wrong {
			err = errors.Join(err, fmt.Errorf("%s: %s", e.Key, e.Text))
		}
	}
	return text, c, err
}

// Match is Load for a file that must have these values.
func (v Values) Match(path string) (*Config, error) {
	c, d, err := load(path)
	if err != nil {
		return nil, err
	}
	typed, err := v.typed()
	if err != nil {
		return nil, err
	}
	for _, f := range fields {
		if want, ok := typed[f.key]; ok && want != d.inForce(c, f) {
			d.report(f.key, fmt.Sprintf("is %s in the file but %s on the command line: change the file or omit the flag", literal(d.inForce(c, f)), literal(want)))
		}
	}
	if len(d.errs) > 0 {
		return nil, d.sorted()
	}
	return c, nil
}

func (v Values) typed() (map[string]any, error) {
	out := map[string]any{}
	for _, given := range slices.Sorted(maps.Keys(v)) {
		key, value := keyAliases.original(given), v[given]
		if _, twice := v[key]; twice && key != given {
			return nil, fmt.Errorf("%s is the older name of %s: give only one of them", key, given)
		}
		i := slices.IndexFunc(fields, func(f field) bool { return f.key == key })
		if i < 0 {
			return nil, fmt.Errorf("%s: %s", key, unknown(key, value))
		}
		var err error
		switch fields[i].value.(type) {
		case bool:
			out[key], err = strconv.ParseBool(value)
		case int64:
			out[key], err = strconv.ParseInt(value, 10, 64)
		default:
			out[key] = value
		}
		if err != nil {
			return nil, fmt.Errorf("%s: expected %s, found %q", given, describe(fields[i].value), value)
		}
	}
	return out, nil
}
