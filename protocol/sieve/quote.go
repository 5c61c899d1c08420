package sieve

import "strings"

// Quote writes a text as a string of Sieve (RFC 5228 §2.4.2). In a script that requires "variables" or "encoded-character", "${" keeps its meaning.
func Quote(s string) string {
	return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\x00", "", "\r\n", "\r\n", "\r", "\r\n", "\n", "\r\n").Replace(s) + `"`
}
