// Package plaintext checks and cleans up strings before they go into a protocol line, a header
// field or a bounded record.
package plaintext
