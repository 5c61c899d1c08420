package managesieved

import (
	"strings"
	"testing"
)

// What the client says here is quoted from RFC 5804 (Copyright (c) 2010 IETF Trust and its authors, A. Melnikov and T. Martin).

// RFC 5804 §1.7 and §2.1 to §2.4
func TestExamplesOfLoggingIn(t *testing.T) {
	r := newRig(t, Config{TLS: selfSigned(t)})
	c := r.connect("192.0.2.1")
	greeting := c.capabilities(`"IMPLEMENTATION" "Quorumail"`, `"VERSION" "1.0"`, `"SASL" ""`, `"STARTTLS"`, `"NOTIFY" "mailto"`, `"MAXREDIRECTS" "10"`)
	if c.do("CAPABILITY"); c.capabilities() != greeting || strings.Contains(greeting, "OWNER") || !strings.Contains(greeting, " fileinto ") {
		t.Errorf("the greeting is\n%s", greeting)
	}
	c.do("StartTls", "OK")
	c.beginTLS()
	c.capabilities(`"SASL" "PLAIN LOGIN SCRAM-SHA-256"`)
	c.do(`Authenticate "DIGEST-MD5"`, "NO") // neither this nor the next is offered
	c.do(`AUTHENTICATE "GSSAPI" {1488+}`+"\r\nYIIE"+strings.Repeat("A", 1480)+"dA==", "NO")
	c.do(`Authenticate "PLAIN" "QJIrweAPyo6Q1T9xu"`, "NO")
	c.do(`Authenticate "PLAIN" "QJIrweAPyo6Q1T9xz"`, "NO")
	c.do(`Authenticate "PLAIN" "QJIrweAPyo6Q1T9xy"`)
	c.ends("BYE")

	c = r.loggedIn()
	c.do("CAPABILITY")
	c.capabilities(`"OWNER" "an@example.org"`)
	c.do("Logout\r\nNOOP")
	c.ends("OK")
}

// RFC 5804 §2.5, §2.6, §2.9 and §2.12
func TestExamplesOfPuttingScripts(t *testing.T) {
	c := newRig(t, Config{}).loggedIn()
	c.do(`HAVESPACE "myscript" 999999`, "NO (QUOTA/MAXSIZE)")
	c.do(`HAVESPACE "foobar" 435`, "OK")
	for _, command := range []string{`Putscript "foo"`, "CheckScript"} {
		c.do(command+" {31+}\r\n#comment\r\nInvalidSieveCommand\r\n", "NO {", "line 2: ")
	}
	// These lack a require, so RFC 5228 §2.10.5 has them refused as they are printed. Three redirects are no cause for a warning here.
	for _, example := range []struct{ name, mistake, script string }{
		{"mysievescript", "line 3: envelope: needs require", `require ["fileinto"];

if envelope :contains "to" "tmartin+sent" {
  fileinto "INBOX.sent";
}`},
		{"myforwards", "line 7: envelope: needs require", `redirect "111@example.net";

if size :under 10k {
    redirect "mobile@cell.example.com";
}

if envelope :contains "to" "tmartin+lists" {
    redirect "lists@groups.example.com";
}`},
		{"myscript", "line 2: reject: needs require", "#this is my wonderful script\nreject \"I reject all\";\n"},
	} {
		name, script := quoted(example.name), strings.ReplaceAll(example.script, "\n", "\r\n")
		mended := literal(`require ["envelope", "reject"];` + script)
		c.do("Putscript "+name+" "+mended, "OK")
		c.do("Putscript "+name+" "+literal(script), "NO {", example.mistake)
		c.do("Getscript "+name, strings.SplitAfter(mended+"\r\nOK", "\n")...)
	}
}

// RFC 5804 §2.7, §2.8, §2.10, §2.11 and §2.13
func TestExamplesOfManagingScripts(t *testing.T) {
	c := newRig(t, Config{}).loggedIn()
	put := func(names ...string) {
		for _, name := range names {
			c.do("Putscript "+literal(name)+` "keep;"`, "OK")
		}
	}
	put("main_script", "summer_script")
	c.do(`Setactive "main_script"`, "OK")
	c.do("listscripts", `"main_script" ACTIVE`, "\"summer_script\"\r\n", "OK")
	put("vacation_script", `clever"script`)
	c.do("Listscripts", `"clever\"script"`, `"main_script" ACTIVE`, `"summer_script"`, `"vacation_script"`, "OK")

	put("vacationscript")
	c.do(`Setactive "vacationscript"`, "OK")
	c.do(`Setactive ""`, "OK")
	c.do(`Setactive ""`, "OK")
	c.do(`Setactive "baz"`, "NO (NONEXISTENT)")

	put("foo", "baz")
	c.do(`Setactive "baz"`, "OK")
	c.do(`Deletescript "foo"`, "OK")
	c.do(`Deletescript "baz"`, "NO (ACTIVE)")

	put("foo")
	c.do(`Renamescript "foo" "bar"`, "OK")
	c.do(`Renamescript "baz" "bar"`, "NO (ALREADYEXISTS)")

	c.do("NOOP", `OK "`)
	c.do(`NOOP "STARTTLS-SYNC-42"`, `OK (TAG "STARTTLS-SYNC-42")`)
}
