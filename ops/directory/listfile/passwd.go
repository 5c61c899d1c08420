package listfile

import (
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/input"
	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/protocol/sasl/foreign"
)

var (
	passwdForm   = lazy.Regexp(`^[^\s:,;"|]+:([{$!*]|[^\s:]*:)`)
	quotaField   = lazy.Regexp(`userdb_quota_(?:rule\d*=\*:(\S+)|(\S+))`)
	nologinField = lazy.Regexp(`(^|\s)nologin(=y(es)?)?(\s|$)`)
	daysForm     = lazy.Regexp(`^\d+$`)
)

// readPasswd reads Dovecot's passwd-file: user:password:uid:gid:gecos:home:shell:extra fields.
func readPasswd(text string, trustNames bool) List[Account] {
	l := List[Account]{Format: "passwd"}
	for i, line := range strings.Split(text, "\n") {
		if !isNote(line) {
			l.Entries = append(l.Entries, passwdAccount(i+1, input.Trim(line), trustNames))
		}
	}
	return l
}

func passwdAccount(number int, line string, trustName bool) Account {
	var fields [8]string
	copy(fields[:], strings.SplitN(line, ":", len(fields)))
	a := Account{Entry: Entry{Line: number, Address: fields[0]}}
	if !daysForm().MatchString(fields[4]) { // shadow(5) has the password's greatest age there
		a.Name, _, _ = strings.Cut(fields[4], ",")
	}
	password := lockPrefix().ReplaceAllString(fields[1], "")
	if password != fields[1] || nologinField().MatchString(fields[7]) {
		a.Suspended = new(true)
	}
	switch plain, ok := foreign.Plain(password); {
	case !strings.Contains(line, ":"):
		a.fail(i18n.Errorf(nil, "lists.passwd-syntax", "the line is not in the form user:password"))
	case ok:
		a.setPlain(plain)
	case password == "x" || password == "*" || password == "" && fields[1] != "":
		a.fail(i18n.Errorf(nil, "lists.system-account", "the entry has no password: it is a system account, or its hash is in /etc/shadow"))
	case password != "":
		a.setHash(password, "")
	}
	a.fail(checkName(a.Name, trustName))
	for _, m := range quotaField().FindAllStringSubmatch(fields[7], -1) {
		for limit := range strings.SplitSeq(m[1]+m[2], ":") {
			a.fail(a.setDovecotLimit(limit))
		}
	}
	return a
}

// setDovecotLimit reads a limit of Dovecot 2.3's quota_rule, or a setting of 2.4. Its units are all powers of 1024.
func (a *Account) setDovecotLimit(limit string) (err error) {
	name, value, _ := strings.Cut(strings.ToLower(limit), "=")
	value = binaryUnits.Replace(value)
	switch name {
	case "storage":
		a.QuotaBytes, err = parseLimit(value, sizeIn("k"))
	case "bytes", "storage_size":
		a.QuotaBytes, err = parseLimit(value, sizeIn("b"))
	case "messages", "message_count":
		a.QuotaMessages, err = parseLimit(value, parseCount)
	}
	return err
}
