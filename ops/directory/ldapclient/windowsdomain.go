package ldapclient

import (
	"context"
	"encoding/binary"
	"errors"
	"strconv"
	"strings"

	"github.com/go-ldap/ldap/v3"
)

const (
	accountName    = "sAMAccountName"
	objectSID      = "objectSid"
	primaryGroupID = "primaryGroupID"
)

// netBIOSNames returns the NetBIOS names of a forest's domains by their DNS names. The map is empty
// if the server does not have them or does not show them.
func (c *Client) netBIOSNames(ctx context.Context, l *conn) (map[string]string, error) {
	const configuration = "configurationNamingContext"
	names := map[string]string{}
	if !c.cfg.Schema.ActiveDirectory {
		return names, nil
	}
	root, err := l.entry("", configuration)
	var partitions []*ldap.Entry
	if err == nil && len(values(root, configuration)) > 0 {
		partitions, err = c.search(ctx, l, "CN=Partitions,"+values(root, configuration)[0], "(nETBIOSName=*)", []string{"nCName", "nETBIOSName"})
	}
	if errors.Is(err, errBroken) || errors.Is(err, errSlow) {
		return nil, err
	}
	for _, e := range partitions {
		_, dn := first(e, []string{"nCName"})
		_, names[dnsDomain(dn)] = first(e, []string{"nETBIOSName"})
	}
	return names, nil
}

// dnsDomain joins the dc components of a DN (RFC 2247).
func dnsDomain(text string) string {
	dn, err := ldap.ParseDN(text)
	if err != nil {
		return ""
	}
	var labels []string
	for _, rdn := range dn.RDNs {
		if len(rdn.Attributes) == 1 && strings.EqualFold(rdn.Attributes[0].Type, "dc") {
			labels = append(labels, strings.ToLower(rdn.Attributes[0].Value))
		}
	}
	return strings.Join(labels, ".")
}

// qualifiedLogins returns the names that Windows derives from a user's sAMAccountName and domain.
func (p Person) qualifiedLogins(netBIOS map[string]string) []string {
	domain := dnsDomain(p.DN)
	if p.accountName == "" || domain == "" {
		return nil
	}
	short := netBIOS[domain]
	if short == "" {
		short, _, _ = strings.Cut(domain, ".") // the default when a domain is created
	}
	return []string{short + `\` + p.accountName, domain + `\` + p.accountName, p.accountName + "@" + domain}
}

// primaryGroup returns the binary SID of a user's primary group, or "". The group does not list such
// members: the user's entry has its RID, which replaces the last four bytes of the user's own SID.
func primaryGroup(e *ldap.Entry) string {
	const headerBytes, ridBytes = 8, 4
	_, sid := first(e, []string{objectSID})
	_, text := first(e, []string{primaryGroupID})
	rid, err := strconv.ParseUint(text, 10, 32)
	if err != nil || len(sid) < headerBytes+ridBytes {
		return ""
	}
	return string(binary.LittleEndian.AppendUint32([]byte(sid[:len(sid)-ridBytes]), uint32(rid)))
}
