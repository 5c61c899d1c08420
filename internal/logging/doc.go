// Package logging defines the parts of the log that other programs parse: the JSON format, and the
// line for a failed login that deploy/fail2ban matches. docs/logs.md describes both.
//
// It starts no goroutines and stores nothing.
package logging
