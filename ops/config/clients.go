package config

import (
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
)

// The settings of what mail programs are told.
var (
	ClientsHostname = newSetting("clients.hostname", "text", "", noRange,
		"Host name that resolves to all nodes, such as \"mail.example.org\". Autoconfiguration gives it to mail clients. "+
			"Empty means the first name in tls.client_names, or else the node's hostname.",
		parseClientsHostname, func(string) error { return nil }, func(s string) string { return s })
	ClientsPorts = newSetting("clients.ports", "text", nil, noRange,
		"Ports that autoconfiguration gives to mail clients, if a router or load balancer uses different ports than the listeners: \"imaps=993, https=443, pop3=off\". "+
			"A service that is off is not advertised.",
		parseClientPorts, func(map[string]uint16) error { return nil }, formatClientPorts)
)

// ClientNames are all names and addresses under which mail programs reach the nodes, besides each node's own.
func ClientNames(lookup Lookup) []string {
	return slices.Concat(List(ClientsHostname.From(lookup)), TLSClientNames.From(lookup))
}

// ClientName is the name that leads to all nodes; "": the site has none.
func ClientName(lookup Lookup) string {
	for _, name := range ClientNames(lookup) {
		if _, err := netip.ParseAddr(name); err != nil {
			return name
		}
	}
	return ""
}

// ClientPorts are the ports at which mail programs reach the listeners, by their keys; 0: not at all.
func (l Listeners) ClientPorts(lookup Lookup) map[string]uint16 {
	ports, addresses := map[string]uint16{}, l.ByName()
	for _, name := range toldListeners() {
		_, port, _ := net.SplitHostPort(addresses[name])
		n, _ := strconv.ParseUint(port, 10, 16)
		ports[name] = uint16(n)
	}
	maps.Copy(ports, ClientsPorts.From(lookup))
	return ports
}

func toldListeners() []string {
	return []string{"imaps", "imap", "submissions", "submission", "pop3s", "pop3", "managesieve", "https"}
}

func parseClientsHostname(s string) (string, error) {
	if s == "" {
		return "", nil
	}
	list, err := parseHosts(strings.TrimSuffix(s, "."))
	if err != nil || len(list) != 1 || net.ParseIP(list[0]) != nil {
		return "", i18n.Errorf(nil, "config.bad-host-name", "%q is not a valid host name: give one name such as \"mail.example.org\", without a port", s)
	}
	return list[0], nil
}

func parseClientPorts(s string) (map[string]uint16, error) {
	ports := map[string]uint16{}
	for part := range strings.SplitSeq(strings.ToLower(s), ",") {
		if strings.TrimSpace(part) == "" {
			continue
		}
		name, value, _ := strings.Cut(part, "=")
		name, value = strings.TrimSpace(name), strings.TrimSpace(value)
		if !slices.Contains(toldListeners(), name) {
			return nil, i18n.Errorf(nil, "config.bad-client-listener", "%q is not a listener for mail clients: choose %s", name, strings.Join(toldListeners(), ", "))
		}
		n, err := strconv.ParseUint(value, 10, 16)
		if err != nil && value != "off" {
			return nil, i18n.Errorf(nil, "config.bad-port", "%q is not a valid port for %s: give a number up to 65535, or \"off\"", value, name)
		}
		ports[name] = uint16(n)
	}
	return ports, nil
}

func formatClientPorts(ports map[string]uint16) string {
	var parts []string
	for _, name := range toldListeners() {
		if port, ok := ports[name]; port != 0 {
			parts = append(parts, fmt.Sprintf("%s=%d", name, port))
		} else if ok {
			parts = append(parts, name+"=off")
		}
	}
	return strings.Join(parts, ", ")
}
