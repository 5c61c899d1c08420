package sieve

import "slices"

// Extensions are the names that a script may require.
func Extensions() []string { return slices.Clone(extensions) }

var extensions = []string{
	"body", "comparator-i;ascii-casemap", "comparator-i;ascii-numeric", "comparator-i;octet", "comparator-i;unicode-casemap", "copy", "date", "duplicate",
	"editheader", "encoded-character", "enotify", "envelope", "environment", "ereject", "extracttext", "fcc", "fileinto", "foreverypart", "ihave",
	"imap4flags", "include", "index", "mailbox", "mailboxid", "mime", "regex", "reject", "relational", "spamtest", "spamtestplus", "special-use", "subaddress",
	"vacation", "vacation-seconds", "variables", "virustest",
}

// implied are the extensions that come with another (RFC 6131 §2, RFC 5235 §3.2).
var implied = map[string]string{"vacation-seconds": "vacation", "spamtestplus": "spamtest"}

// definition says how a command or a test is written, and what it does.
type definition struct {
	needs      string      // the extension, if any
	tags       []parameter // in any order, before the others
	positional []parameter
	tests      int // how many it takes: 0, 1 or manyTests
	block      bool
	check      func(*compiler, *node) error // what the parameters cannot say

	do    func(*run, *node)      // of a command
	holds func(*run, *node) bool // of a test
}

const manyTests = -1

var commands = map[string]*definition{
	"require": requireCommand, "if": ifCommand, "elsif": elsifCommand, "else": elseCommand, "stop": stopCommand, "error": errorCommand,
	"include": includeCommand, "return": returnCommand, "global": globalCommand, "set": setCommand,
	"keep": keepCommand, "discard": discardCommand, "fileinto": fileintoCommand, "redirect": redirectCommand,
	"reject": refusal(Reject), "ereject": refusal(Ereject), "vacation": vacationCommand, "notify": notifyCommand,
	"setflag": flagCommand, "addflag": flagCommand, "removeflag": flagCommand,
	"addheader": addheaderCommand, "deleteheader": deleteheaderCommand,
	"foreverypart": foreverypartCommand, "break": breakCommand, "extracttext": extracttextCommand,
}

var tests = map[string]*definition{
	"true": constantTest, "false": constantTest, "not": notTest, "allof": allofTest, "anyof": anyofTest, "ihave": ihaveTest,
	"header": headerTest, "exists": existsTest, "address": addressTest, "envelope": envelopeTest, "size": sizeTest, "body": bodyTest,
	"date": dateTest, "currentdate": currentdateTest, "string": stringTest, "hasflag": hasflagTest,
	"mailboxexists": mailboxexistsTest, "mailboxidexists": mailboxidTest, "specialuse_exists": specialuseTest, "duplicate": duplicateTest,
	"environment": environmentTest, "spamtest": spamTest, "virustest": virusTest,
	"valid_notify_method": validMethodTest, "notify_method_capability": methodCapabilityTest,
}
