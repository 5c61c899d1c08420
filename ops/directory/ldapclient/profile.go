package ldapclient

import (
	"strings"

	"github.com/go-ldap/ldap/v3"

	"github.com/quorumail/quorumail/ops/internal/people/profile"
)

func profileAttributes() (names []string) {
	for _, f := range profile.Fields() {
		names = append(names, f.LDAP...)
	}
	return names
}

// profileOf returns the directory fields of an entry, or nil if it has none.
func profileOf(e *ldap.Entry) (fields map[string]string) {
	for _, f := range profile.Fields() {
		_, value := first(e, f.LDAP)
		if value = profile.Clean(value); value == "" {
			continue
		}
		if fields == nil {
			fields = map[string]string{}
		}
		fields[f.Name] = strings.ToValidUTF8(value[:min(len(value), profile.MaxValueBytes)], "")
	}
	return fields
}
