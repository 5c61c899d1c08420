package sambatest

import (
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/go-ldap/ldap/v3"
	"golang.org/x/text/encoding/unicode"
)

// DN returns the DN of an entry in the Users container.
func DN(name string) string { return "CN=" + name + ",CN=Users," + BaseDN }

// AddUser adds an enabled user with the password Password. The attributes are names and values in turn.
func (s *Server) AddUser(name string, attributes ...string) {
	s.t.Helper()
	password, err := unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM).NewEncoder().String(`"` + Password + `"`)
	s.must(err)
	s.Add("user", name, append(attributes, "sAMAccountName", name, "userAccountControl", "512", "unicodePwd", password)...)
}

// Add adds an entry of any class. A user without further attributes is disabled.
func (s *Server) Add(class, name string, attributes ...string) {
	s.t.Helper()
	s.add(DN(name), append(attributes, "objectClass", class)...)
}

// Replace gives an entry's attribute other values, or none.
func (s *Server) Replace(name, attribute string, values ...string) {
	s.t.Helper()
	s.replace(DN(name), attribute, values...)
}

// SetPrimaryGroup makes a group the primary one of its member, whom it then no longer lists.
func (s *Server) SetPrimaryGroup(user, group string) {
	s.t.Helper()
	found, err := s.admin.Search(ldap.NewSearchRequest(DN(group), ldap.ScopeBaseObject, ldap.NeverDerefAliases, 1, 0, false,
		"(objectClass=*)", []string{"objectSid"}, nil))
	s.must(err)
	sid := found.Entries[0].GetRawAttributeValue("objectSid")
	s.Replace(user, "primaryGroupID", fmt.Sprint(binary.LittleEndian.Uint32(sid[len(sid)-4:])))
}

func (s *Server) add(dn string, attributes ...string) {
	s.t.Helper()
	values := map[string][]string{}
	for pair := range slices.Chunk(attributes, 2) {
		values[pair[0]] = append(values[pair[0]], pair[1])
	}
	request := ldap.NewAddRequest(dn, nil)
	for name, list := range values {
		request.Attribute(name, list)
	}
	s.must(s.admin.Add(request))
}

func (s *Server) replace(dn, attribute string, values ...string) {
	s.t.Helper()
	change := ldap.NewModifyRequest(dn, nil)
	change.Replace(attribute, values)
	s.must(s.admin.Modify(change))
}
