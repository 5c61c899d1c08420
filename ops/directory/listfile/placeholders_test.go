package listfile

import "testing"

func TestPhrasesAndRareHashesDoNotBecomePasswords(t *testing.T) {
	for cell, isPassword := range map[string]bool{
		"REDACTED-FOR-PRIVACY": false, "Password is set": false, "NOT_SPECIFIED": false, "Auto Generated": false,
		"Password not exported": false, "Cannot be exported": false, "Hidden for security": false, "_SAME_PASSWORD_": false,
		"Mật khẩu đã ẩn": false, "Không có mật khẩu": false, "Đã được mã hóa": false, "nicht verfügbar": false,
		"~~~~~~~~~~~~": false, "${PASSWORD}": false, "%PASSWORD%": false, "_J9..rasmBYk8r9AiWNc": false,
		"SCRAM-SHA-256$4096:c2FsdHNhbHQ=$abcdefghijkl:mnopqrstuv": false,
		"hidden valley ranch": true, "password is long": true, "Security-Password": true, "Hidden-Password-7": true,
	} {
		l, err := ReadAccounts([]byte("email,password\nan@example.org,"+cell+"\n"), "")
		if err != nil {
			t.Fatal(err)
		}
		if got := l.Entries[0].Password; (got == cell) != isPassword {
			t.Errorf("%q gives the password %q", cell, got)
		}
	}
}

func TestBlockedUserIsSuspendedOrReported(t *testing.T) {
	for _, tc := range []struct {
		heading, cell     string
		suspended, warned bool
	}{
		{"Login allowed", "No", true, false}, {"Status", "Sign-in blocked", true, false},
		{"Bloqué", "Oui", false, true}, {"Blocked by admin", "TRUE", false, true}, {"Blocked by admin", "FALSE", false, false},
		{"Block", "1", false, false},
	} {
		l, err := ReadAccounts([]byte("email,"+tc.heading+"\nan@example.org,"+tc.cell+"\n"), "")
		if err != nil {
			t.Fatal(err)
		}
		if s := l.Entries[0].Suspended; (s != nil && *s) != tc.suspended || (len(l.Warnings) > 0) != tc.warned {
			t.Errorf("%+v: got %+v", tc, l)
		}
	}
}
