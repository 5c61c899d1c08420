package milter

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"time"

	wire "github.com/d--j/go-milter"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/queue/filter"
	"github.com/quorumail/quorumail/queue/filter/reach"
)

// Port is that of addresses without one; milters have none of their own.
const Port = 8891

// Client is a filter.Checker that asks one milter.
type Client struct {
	name     string // in notes
	hostname string // of this node
	dialer   *reach.Dialer
}

var _ filter.Checker = (*Client)(nil)

// New makes a Client of a milter at addresses as reach.Parse makes them. name is for people; hostname is this node's.
func New(name, hostname string, addresses []string) *Client {
	return &Client{name, hostname, reach.NewDialer(addresses)}
}

// NeedsContent implements filter.Checker.
func (c *Client) NeedsContent(filter.Direction) bool { return true }

// silence bounds how long a milter says nothing; the context usually ends sooner.
const silence = 5 * time.Minute

// offered is what a milter may ask for: all, for many break off without what they hardly ever use. See changed.
const offered = wire.AllClientSupportedActionMasks

// dialed makes a connection that is closed when the context ends: the library sets deadlines of its own.
type dialed struct {
	ctx    context.Context
	dialer *reach.Dialer
	stop   func() bool
}

// Dial implements wire.Dialer.
func (d *dialed) Dial(string, string) (net.Conn, error) {
	c, err := d.dialer.Dial(d.ctx)
	if err == nil {
		d.stop = context.AfterFunc(d.ctx, func() { _ = c.Close() }) // whoever reads or writes is told
	}
	return c, err
}

// begin opens a conversation.
func (c *Client) begin(ctx context.Context, macros wire.Macros) (s *wire.ClientSession, end func(), err error) {
	d := &dialed{ctx: ctx, dialer: c.dialer, stop: func() bool { return true }}
	s, err = wire.NewClient("tcp", c.name, wire.WithDialer(d), wire.WithActions(offered), wire.WithReadTimeout(silence), wire.WithWriteTimeout(silence),
		wire.WithMacroRequest(wire.StageConnect, []wire.MacroName{wire.MacroMTAFQDN, wire.MacroDaemonName, wire.MacroClientAddr, wire.MacroClientName})).Session(macros)
	if err != nil {
		d.stop()
		return nil, nil, err
	}
	return s, func() { d.stop(); _ = s.Close() }, nil // it has said all that it had to say
}

// Probe asks whether it is a milter that answers.
func (c *Client) Probe(ctx context.Context) error {
	_, end, err := c.begin(ctx, nil)
	if op := (*net.OpError)(nil); errors.As(err, &op) && op.Op == "dial" {
		return op
	}
	if err != nil {
		return i18n.Errorf(nil, "scan.not-milter", "the service at this address is not a milter: %w", err)
	}
	end()
	return nil
}

// Check implements filter.Checker.
func (c *Client) Check(ctx context.Context, m *filter.Message) (filter.Verdict, error) {
	if m.Open == nil {
		return filter.Verdict{}, filter.ErrNoContent
	}
	macros := wire.NewMacroBag()
	talk, end, err := c.begin(ctx, macros)
	if err != nil {
		return filter.Verdict{}, fmt.Errorf("communicate with milter %s: %w", c.name, err)
	}
	defer end()
	t := &conversation{Client: c, ClientSession: talk, macros: macros, m: m, fields: map[string]int{}}
	v, err := t.run()
	if err != nil && !errors.Is(err, filter.ErrField) {
		err = fmt.Errorf("communicate with milter %s: %w", c.name, err)
	}
	return v, err
}

// family is how a milter is told of an address.
func family(a netip.Addr) (wire.ProtoFamily, string) {
	switch {
	case !a.IsValid():
		return wire.FamilyUnknown, ""
	case a.Unmap().Is4():
		return wire.FamilyInet, a.Unmap().String()
	}
	return wire.FamilyInet6, a.String()
}
