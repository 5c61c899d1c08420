package ldapclient

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/go-ldap/ldap/v3"
)

// Schema says where a directory keeps what. Each list names attributes; where one value is wanted, the first attribute that an entry has counts.
type Schema struct {
	BaseDN, UserFilter       string
	GroupBaseDN, GroupFilter string // no filter: no groups
	PageSize                 uint32

	ID, Login, Mail, Aliases, Name, Quota, Disabled, PasswordChanged, Members []string

	ActiveDirectory       bool   // the server has Windows domain names and primary groups
	ContactFilter         string // no filter: no contacts
	RecipientType, Target []string
}

// Entry is what people and groups have in common. Addresses are as the directory has them, unchecked.
type Entry struct {
	DN      string
	Name    string
	Main    []string // each could be the main address: LDAP keeps values in no order
	Aliases []string // the further ones
}

// Person is a user.
type Person struct {
	Entry
	ID        string // outlives renames. It is a filter without its brackets, "entryuuid=…"; "" if the entry has none.
	Logins    []string
	Quota     string // a size, with or without a unit
	Disabled  string // the attribute that says so; "": not disabled
	LockedOut bool   // locked, but not for good. Where wrong passwords did it, which anybody can send, Disabled is "".

	PasswordChanged string // when, in the directory's own notation; "": it does not tell
	Revision        string // changes whenever the entry does
	FirstPassword   bool   // it is certain that the password was never changed under the server's policy

	Kind            Kind
	Target          string   // the address to which the directory sends this person's mail, unchecked
	QualifiedLogins []string // DOMAIN\name and the implicit UPN; only Read sets them

	Profile map[string]string // directory fields, such as the job title

	accountName  string // sAMAccountName, if it is a login attribute
	primaryGroup string // a SID
}

// Group is a group, with an address or without.
type Group struct {
	Entry
	Members []string // DNs, or login names
	ID      string   // outlives renames; any bytes, and "" if the entry has none

	sid string
}

func revisionAttributes() []string { return []string{"entryCSN", "modifyTimestamp"} }

// What OpenLDAP's password policy notes in an entry (slapo-ppolicy(5)).
const (
	policyFailures = "pwdFailureTime"
	policyChanged  = "pwdChangedTime"
)

// secondsLayout is how a GeneralizedTime (RFC 4517 §3.3.13) begins.
const secondsLayout = "20060102150405"

func (s Schema) person(e *ldap.Entry, now time.Time) Person {
	p := Person{Entry: s.entry(e), Logins: values(e, s.Login...), Profile: profileOf(e)}
	if attribute, id := first(e, s.ID); id != "" {
		p.ID = attribute + "=" + ldap.EscapeFilter(id)
	}
	p.Quota, p.Target, p.primaryGroup = s.quota(e), s.target(e), primaryGroup(e)
	if s.ActiveDirectory {
		_, p.accountName = first(e, []string{accountName})
	}
	_, p.PasswordChanged = first(e, s.PasswordChanged)
	_, p.Revision = first(e, revisionAttributes())
	p.FirstPassword = len(values(e, policyFailures)) > 0 && len(values(e, policyChanged)) == 0
	for _, attribute := range s.Disabled {
		name, value := first(e, []string{attribute})
		if value == "" || !disables(name, value, now) {
			continue
		}
		p.Disabled, p.LockedOut = attribute, name == "pwdaccountlockedtime" && !strings.HasPrefix(value, "0000") // the year 0 means for good
		if !p.LockedOut {
			break
		}
		if failedAt(e, value) {
			p.Disabled = ""
		}
	}
	p.Kind = s.kind(e, p)
	return p
}

// failedAt tells whether a bind failed in a second. The policy gives a lock the time of the failure that caused it.
func failedAt(e *ldap.Entry, when string) bool {
	second := when[:min(len(when), len(secondsLayout))]
	return slices.ContainsFunc(values(e, policyFailures), func(failure string) bool { return strings.HasPrefix(failure, second) })
}

func (s Schema) group(e *ldap.Entry) Group {
	_, sid := first(e, []string{objectSID})
	_, id := first(e, s.ID)
	return Group{Entry: s.entry(e), Members: values(e, s.Members...), ID: id, sid: sid}
}

// entry reads addresses in both notations: plain, and with a type as in proxyAddresses, where "SMTP:" in capitals marks the main one.
func (s Schema) entry(e *ldap.Entry) Entry {
	var marked, main, further []string
	for i, attribute := range slices.Concat(s.Mail, s.Aliases) {
		isMain := i < len(s.Mail) && len(main) == 0
		for _, value := range values(e, attribute) {
			switch kind, address, typed := strings.Cut(value, ":"); {
			case !typed && isMain:
				main = append(main, value)
			case !typed:
				further = append(further, value)
			case kind == "SMTP":
				marked = append(marked, address)
			case strings.EqualFold(kind, "smtp"):
				further = append(further, address)
			}
		}
	}
	if len(marked) > 0 {
		main, further = marked, append(main, further...)
	}
	_, name := first(e, s.Name)
	return Entry{DN: e.DN, Name: name, Main: main, Aliases: further}
}

// disables tells whether a value of an attribute, named in lower case, says that the person is disabled.
func disables(attribute, value string, now time.Time) bool {
	n, _ := strconv.ParseInt(value, 10, 64)
	switch attribute {
	case "useraccountcontrol":
		const accountDisable = 2
		return n&accountDisable != 0
	case "accountexpires": // 0: never
		return n > 0 && windowsTime(n).Before(now)
	}
	return !slices.Contains([]string{"false", "no", "0", "active", "enabled"}, strings.ToLower(value))
}

// windowsTime reads tenths of microseconds since 1601.
func windowsTime(n int64) time.Time {
	const secondsTo1970 = 11_644_473_600
	return time.Unix(n/1e7-secondsTo1970, 0)
}

func values(e *ldap.Entry, attributes ...string) (list []string) {
	for _, name := range attributes {
		for _, a := range e.Attributes {
			if strings.EqualFold(a.Name, name) {
				list = append(list, a.Values...)
			}
		}
	}
	return list
}

// first is the first of the attributes that the entry has, in lower case, with its first value.
func first(e *ldap.Entry, attributes []string) (attribute, value string) {
	for _, name := range attributes {
		if list := values(e, name); len(list) > 0 {
			return strings.ToLower(name), list[0]
		}
	}
	return "", ""
}

// PasswordChangedSince tells whether the password is newer than one with an earlier PasswordChanged. A server that lags behind the others tells an
// older time, which is no change. Active Directory says 0 after an administrator's reset.
func (p Person) PasswordChangedSince(known string) bool {
	now := p.PasswordChanged
	return now != "" && now != known && (len(now) != len(known) || now > known)
}

// MissedChange is the time of a known PasswordChanged if the server still has a password from before it, and zero otherwise.
func (p Person) MissedChange(known string) time.Time {
	if len(p.PasswordChanged) != len(known) || p.PasswordChanged >= known {
		return time.Time{}
	}
	if n, err := strconv.ParseInt(known, 10, 64); err == nil {
		return windowsTime(n)
	}
	when, _ := time.Parse(secondsLayout+"Z0700", known) // zero for any other notation
	return when
}
