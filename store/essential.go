package store

import "context"

type essentialKey struct{}

// Essential marks work that may store its records although the disk is low: logging in,
// administration, and jobs that delete mail. It does not admit mail, calendars or contacts.
func Essential(ctx context.Context) context.Context {
	return context.WithValue(ctx, essentialKey{}, true)
}

// IsEssential reports whether ctx derives from Essential.
func IsEssential(ctx context.Context) bool { return ctx.Value(essentialKey{}) != nil }
