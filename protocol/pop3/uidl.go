package pop3

import "strings"

// maxUIDLBytes is the longest unique-id that ValidUIDL accepts. RFC 1939 §7 allows 70 characters,
// but servers that use Maildir file names exceed that, and their clients remember those ids.
const maxUIDLBytes = 255

// ValidUIDL reports whether id can be sent as a unique-id in a reply to UIDL.
func ValidUIDL(id string) bool {
	return id != "" && len(id) <= maxUIDLBytes && !strings.ContainsFunc(id, func(r rune) bool { return r <= ' ' || r > '~' })
}
