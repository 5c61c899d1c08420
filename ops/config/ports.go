package config

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"syscall"
)

// BadPort is an address of the configuration at which this process cannot listen.
type BadPort struct {
	Key         string
	Trouble     string // why, and what to do
	Forbidden   bool   // to this user
	Dispensable bool   // a node serves without it
}

// TryPorts opens each port for a moment.
func (c *Config) TryPorts() (bad []BadPort) {
	for _, f := range fields {
		address := c.listener(f.key)
		if _, _, err := splitAddress(address); address == "" || err != nil { // off, or a Unix socket
			continue
		}
		if err := tryPort(address, f.key == "cluster.gossip_listen" || f.key == "listeners.dns"); err != nil {
			bad = append(bad, BadPort{Key: f.key, Trouble: PortTrouble(address, err), Forbidden: errors.Is(err, syscall.EACCES), Dispensable: c.Dispensable(f.key)})
		}
	}
	return bad
}

// Dispensable tells whether a node serves without the listener of this key if another program has its port.
func (c *Config) Dispensable(key string) bool {
	return slices.Contains([]string{"pop3", "pop3s", "managesieve", "https"}, lastPart(key)) &&
		slices.ContainsFunc(fields, func(f field) bool { return f.key == key && f.value == c.listener(key) })
}

func tryPort(address string, alsoUDP bool) error {
	l, err := net.Listen("tcp", address)
	if err != nil {
		return err
	}
	defer l.Close()
	if !alsoUDP {
		return nil
	}
	c, err := net.ListenPacket("udp", address)
	if err != nil {
		return err
	}
	return c.Close()
}

// PortTrouble says why an address cannot be listened on.
func PortTrouble(address string, err error) string {
	switch {
	case errors.Is(err, syscall.EADDRINUSE):
		return fmt.Sprintf("%q is in use by another process: stop that process or choose another port", address)
	case errors.Is(err, syscall.EACCES) && !strings.HasPrefix(address, "unix:"):
		return fmt.Sprintf("%q cannot be bound by this user: ports below 1024 require CAP_NET_BIND_SERVICE, which root and the packaged systemd service have", address)
	case errors.Is(err, syscall.EADDRNOTAVAIL):
		return fmt.Sprintf("%q is not an address of this machine", address)
	}
	return fmt.Sprintf("%q cannot be used: %v", address, err)
}
