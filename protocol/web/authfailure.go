package web

import (
	"errors"
	"net/netip"

	"github.com/quorumail/quorumail/internal/logging"
	"github.com/quorumail/quorumail/protocol/sasl"
	"github.com/quorumail/quorumail/store"
)

// logAuthFailure logs err if it means a wrong token or passkey. The directory logs wrong passwords
// and codes.
func (s *Server) logAuthFailure(remote netip.Addr, protocol string, err error) {
	if errors.Is(err, store.ErrDenied) && !errors.Is(err, sasl.ErrRestricted) {
		logging.AuthFailure(s.cfg.Logger, remote, protocol, err)
	}
}
