package logging

import (
	"log/slog"
	"net/netip"
)

// AuthFailure logs that a client presented a wrong password, code, passkey or token. Call it once
// per attempt, and never for a temporary error: fail2ban bans addresses for this line.
//
// The address comes before any text that the client controls, so that the filter can match from the
// start of the line. For the same reason, log must have the attribute "pkg" and no others.
func AuthFailure(log *slog.Logger, remote netip.Addr, protocol string, err error) {
	log.Info("authentication failed", "remote", remote.Unmap().WithZone(""), "protocol", protocol, "err", err)
}
