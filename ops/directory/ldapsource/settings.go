package ldapsource

import (
	"cmp"
	"strings"

	"github.com/quorumail/quorumail/ops/admin"
)

// Presets. Samba speaks Active Directory's schema, and FreeIPA is built on 389 Directory Server.
const (
	activeDirectory = "ad"
	samba           = "samba"
	openLDAP        = "openldap"
	server389       = "389"
	freeIPA         = "freeipa"
)

// none is the value of a setting that names nothing.
const none = "none"

// Settings describes what can be set for a directory.
func Settings() []admin.DirectorySetting {
	windows := func(value string) map[string]string { return map[string]string{activeDirectory: value, samba: value} }
	each := func(ad, ds, ipa string) map[string]string {
		return map[string]string{activeDirectory: ad, samba: ad, server389: ds, freeIPA: ipa}
	}
	return []admin.DirectorySetting{
		{Name: "preset", Default: openLDAP, Doc: "server type: ad (Active Directory), samba, openldap, 389 or freeipa"},
		{Name: "domain", Doc: "comma-separated mail domains whose addresses are synced"},
		{Name: "url", Doc: "comma-separated servers in order of preference: ldaps://HOST[:PORT] or ldap://HOST[:PORT]"},
		{Name: "tls", Default: "starttls", Doc: "for ldap://: starttls, or none to send passwords unencrypted"},
		{Name: "ca", Doc: "CA certificate for the servers; if empty, the system trust store is used"},
		{Name: "fingerprint", Doc: "comma-separated SHA-256 fingerprints of the servers' certificates; if set, only these certificates are accepted"},
		{Name: "bind-dn", Doc: "service account used for searches; if empty, searches are anonymous"},
		{Name: "base-dn", Doc: "search base for users"},
		{Name: "user-filter", Default: "(objectClass=inetOrgPerson)", Doc: "LDAP filter that selects users",
			Presets: each("(&(objectClass=person)(|(sAMAccountName=*)(userPrincipalName=*))(!(sAMAccountName=*$)))", "(|(objectClass=inetOrgPerson)(objectClass=nsPerson))", "")},
		{Name: "group-base-dn", Doc: "search base for groups, if different from base-dn"},
		{Name: "group-filter", Default: "(|(objectClass=groupOfNames)(objectClass=groupOfUniqueNames)(objectClass=posixGroup))", Doc: "LDAP filter that selects groups, or none",
			Presets: windows("(|(objectClass=group)(objectClass=groupOfNames))")},
		{Name: "contact-filter", Default: none, Doc: "LDAP filter that selects external contacts, which can be members of groups, or none", Presets: windows("(objectClass=contact)")},
		{Name: "id-attribute", Default: "entryUUID", Doc: "attribute with a unique ID that does not change when a user is renamed", Presets: each("objectGUID,entryUUID", "nsUniqueId,entryUUID", "ipaUniqueID,entryUUID")},
		{Name: "login-attribute", Default: "uid", Doc: "attribute with a name that users can log in with; also resolves memberUid", Presets: windows("sAMAccountName,userPrincipalName")},
		{Name: "mail-attribute", Default: "mail", Doc: "attribute with the primary address, unless an alias is marked SMTP:"},
		{Name: "alias-attribute", Default: "mailLocalAddress,mailAlternateAddress", Doc: "attribute with additional addresses", Presets: windows("proxyAddresses")},
		{Name: "name-attribute", Default: "displayName,cn", Doc: "attribute with the display name of a user or group"},
		{Name: "quota-attribute", Default: "mailQuota", Doc: "attribute with the mailbox quota", Presets: windows("mDBOverHardQuotaLimit")},
		{Name: "disabled-attribute", Default: "pwdAccountLockedTime", Doc: "attribute that marks a user as disabled",
			Presets: each("userAccountControl,accountExpires", "nsAccountLock", "nsAccountLock")},
		{Name: "password-changed-attribute", Default: "pwdChangedTime", Doc: "attribute with the time of the last password change", Presets: each("pwdLastSet", "pwdUpdateTime", "krbLastPwdChange")},
		{Name: "member-attribute", Default: "member,uniqueMember,memberUid", Doc: "attribute with the members of a group", Presets: windows("member")},
		{Name: "recipient-type-attribute", Default: none, Doc: "attribute with the Exchange recipient type, which identifies shared and system mailboxes", Presets: windows("msExchRecipientTypeDetails")},
		{Name: "target-attribute", Default: none, Doc: "attribute with the external address that receives a user's mail instead of a mailbox", Presets: windows("targetAddress")},
		{Name: "remember", Default: "7d", Doc: "how long a cached password stays valid for offline login after the directory last confirmed it; 0 disables the cache"},
		{Name: "interval", Default: "30s", Doc: "interval between syncs"},
		{Name: "timeout", Default: "2s", Doc: "timeout per server for a login"},
		{Name: "page-size", Default: "500", Doc: "number of entries requested per page"},
		{Name: "max-drop", Default: "20", Doc: "maximum percentage of accounts, aliases or groups that a sync may remove unless it is forced"},
		{Name: "offer-scram", Default: "false", Doc: "whether to offer SCRAM to clients, although LDAP passwords do not work with it"},
	}
}

// effective are all settings: a directory's own, and its preset's for the rest.
func effective(own map[string]string) map[string]string {
	preset := strings.NewReplacer("-", "", " ", "").Replace(strings.ToLower(own["preset"]))
	preset = cmp.Or(map[string]string{"": openLDAP, "activedirectory": activeDirectory, "389ds": server389}[preset], preset)
	all := map[string]string{}
	for _, s := range Settings() {
		all[s.Name] = cmp.Or(own[s.Name], s.Presets[preset], s.Default)
	}
	all["preset"] = preset
	return all
}
