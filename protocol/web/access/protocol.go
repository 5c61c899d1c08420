package access

import "context"

type protocolKey struct{}

// WithProtocol returns a context in which ByPassword logs in for another protocol than JMAP. The name
// appears in the log and as the account's last login.
func WithProtocol(ctx context.Context, name string) context.Context {
	return context.WithValue(ctx, protocolKey{}, name)
}

// Protocol returns the name that WithProtocol has set, or "jmap".
func Protocol(ctx context.Context) string {
	if name, ok := ctx.Value(protocolKey{}).(string); ok {
		return name
	}
	return "jmap"
}
