// Package plaintext checks and cleans up strings before they go into a protocol line, a header
// field or a bounded record. It also has fast scans of a message's bytes.
package plaintext
