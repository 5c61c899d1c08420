package maildrop

import (
	"os/user"
	"strconv"
)

// LookupUser returns a user's login name and full name. A user who is not in /etc/passwd, as in many
// containers, gets a name such as "uid1234".
func LookupUser(uid int) (login, fullName string) {
	if u, err := user.LookupId(strconv.Itoa(uid)); err == nil {
		if _, err := ParseAddress(u.Username); err == nil {
			return u.Username, u.Name
		}
	}
	return "uid" + strconv.Itoa(uid), ""
}
