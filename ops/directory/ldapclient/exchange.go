package ldapclient

import (
	"slices"
	"strconv"
	"strings"

	"github.com/go-ldap/ldap/v3"

	"github.com/quorumail/quorumail/internal/lazy"
)

// Kind says what sort of recipient a Person is.
type Kind int

// Kinds of recipients.
const (
	User          Kind = iota // has a mailbox, unless Person.Target sends the mail elsewhere
	SharedMailbox             // a mailbox whose user is disabled by design: shared, room, equipment
	NoMailbox                 // a contact or a mail user, whose mailbox is on another system
	SystemMailbox             // internal to Exchange or to the domain controller
)

// Bits of msExchRecipientTypeDetails.
const (
	sharedTypes = 1<<1 | // LinkedMailbox, whose owner is in another forest
		1<<2 | 1<<4 | 1<<5 | // SharedMailbox, RoomMailbox, EquipmentMailbox
		1<<33 | 1<<34 | 1<<35 | // RemoteRoomMailbox, RemoteEquipmentMailbox, RemoteSharedMailbox
		1<<37 | 1<<38 | // TeamMailbox, RemoteTeamMailbox
		1<<40 | 1<<41 | 1<<43 | 1<<44 // GroupMailbox, LinkedRoomMailbox, RemoteGroupMailbox, SchedulingMailbox
	noMailboxTypes = 1<<6 | 1<<7 | 1<<15 | 1<<45 // MailContact, MailUser, MailForestContact, GuestMailUser
	systemTypes    = 1<<13 | 1<<14 | 1<<22 |     // SystemAttendantMailbox, SystemMailbox, MicrosoftExchange
		1<<23 | 1<<24 | 1<<29 | // ArbitrationMailbox, MailboxPlan, DiscoveryMailbox
		1<<36 | 1<<39 | // PublicFolderMailbox, MonitoringMailbox
		1<<42 | 1<<46 | 1<<47 // AuditLogMailbox, AuxAuditLogMailbox, SupervisoryReviewPolicyMailbox
)

// systemDN matches the entries that Exchange and the KDC create. Their names identify them where the
// schema has no recipient types, as in a Samba domain that was copied from Windows.
var systemDN = lazy.Regexp(`(?i)^cn=(krbtgt(_\w+)?,|(SystemMailbox|DiscoverySearchMailbox|CAS_) ?\{|` +
	`HealthMailbox[0-9a-f{-]|(FederatedEmail\.|Migration\.)[0-9a-f]{8}|Exchange Online-ApplicationAccount,)|,cn=Microsoft Exchange System Objects,`)

// kind classifies an entry. A shared mailbox whose user was enabled is an ordinary user, because
// the administrator wants logins to it.
func (s Schema) kind(e *ldap.Entry, p Person) Kind {
	if len(s.RecipientType) == 0 {
		return User
	}
	_, value := first(e, s.RecipientType)
	bits, _ := strconv.ParseUint(value, 10, 64)
	switch {
	case bits&systemTypes != 0 || systemDN().MatchString(e.DN):
		return SystemMailbox
	case bits&sharedTypes != 0 && p.Disabled != "":
		return SharedMailbox
	case bits&noMailboxTypes != 0 && p.Target != "":
		return NoMailbox
	}
	return User
}

// target returns an entry's external address. Other types than SMTP keep their prefix, so that they
// are reported as invalid.
func (s Schema) target(e *ldap.Entry) string {
	_, value := first(e, s.Target)
	value = strings.TrimSpace(value)
	if kind, address, typed := strings.Cut(value, ":"); typed && strings.EqualFold(kind, "smtp") {
		return address
	}
	return value
}

// contact reads a contact. Without Exchange, its external address is in the mail attribute.
func (s Schema) contact(e *ldap.Entry) Person {
	p := Person{Entry: s.entry(e), Kind: NoMailbox, Target: s.target(e)}
	if p.Target == "" {
		_, p.Target = first(e, s.Mail)
	}
	if p.Target == "" && len(p.Main) > 0 {
		p.Target = p.Main[0]
	}
	return p
}

// useDefaults says whether the limits of the Exchange database apply instead of the user's own.
const useDefaults = "mDBUseDefaults"

// quota returns a user's quota, or "" for the site's default. Exchange keeps a user's own limits in
// the entry while they are not in force, and stores "unlimited" by omitting the attribute.
func (s Schema) quota(e *ldap.Entry) string {
	_, defaults := first(e, []string{useDefaults})
	attributes := s.Quota
	if strings.EqualFold(defaults, "true") {
		attributes = slices.DeleteFunc(slices.Clone(attributes), isExchangeLimit)
	}
	switch attribute, value := first(e, attributes); {
	case isExchangeLimit(attribute):
		return value + "KiB"
	case attribute == "" && strings.EqualFold(defaults, "false") && slices.ContainsFunc(attributes, isExchangeLimit):
		return "0"
	default:
		return value
	}
}

func isExchangeLimit(attribute string) bool {
	return strings.HasPrefix(strings.ToLower(attribute), "mdb")
}
