package config

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/queue/filter"
	"github.com/quorumail/quorumail/queue/filter/clamd"
	"github.com/quorumail/quorumail/queue/filter/milter"
	"github.com/quorumail/quorumail/queue/filter/rspamd"
	"github.com/quorumail/quorumail/queue/filter/spamd"
)

// everyNode is said of each address of a checker.
const everyNode = " Each node asks it by itself, so 127.0.0.1 is the one beside each node. Further addresses, behind commas, are asked when the first does not answer; " +
	"one with a name of its own (\"second=ADDRESS\") is asked as well. Empty: nobody is asked."

// The settings of what checks mail.
var (
	ChecksClamd = checkerSetting("checks.clamd", "clamd", clamd.Port,
		"Where clamd looks for viruses: \"127.0.0.1:3310\" or the path of its socket."+everyNode)
	ChecksRspamd = checkerSetting("checks.rspamd", "rspamd", rspamd.WorkerPort,
		"Where rspamd judges mail: its normal worker, \"127.0.0.1:11333\"."+everyNode)
	ChecksSpamd = checkerSetting("checks.spamd", "spamd", spamd.Port,
		"Where SpamAssassin's spamd judges mail: \"127.0.0.1:783\"."+everyNode)
	ChecksMilters = checkerSetting("checks.milters", "", milter.Port,
		"Other programs that judge mail as milters: \"opendkim=127.0.0.1:8891, other=/run/other.sock\". Two addresses with the same name are one milter, at the first address that answers.")
	ChecksAbsence = perCheckerSetting(choiceSetting("checks.absence", string(filter.PutOff), []string{string(filter.PutOff), string(filter.LetThrough), string(filter.Keep)},
		"What becomes of mail when one of these programs does not answer. put-off: other servers are asked to try again, and what was taken already waits. let-through: it is delivered, "+
			"with a field that names the check that was not made. hold: it waits for you. One checker's own answer stands behind that for all: \"put-off, rspamd=let-through\"."),
		"rspamd=let-through, spamd=let-through")
	ChecksTime = perCheckerSetting(durationSetting("checks.time", time.Minute, time.Second, 10*time.Minute,
		"How long one of these programs may take for a message, at one address, before it counts as away. One checker's own time stands behind that for all. "+
			"Clients of SMTP wait for 10 seconds; what takes longer is taken, and judged before it is delivered."),
		"rspamd=20s, spamd=30s")
	ChecksClamdLarge = choiceSetting("checks.clamd_large", string(clamd.Parts), []string{string(clamd.Parts), string(clamd.Beginning)},
		"How a message is scanned that is longer than clamd's StreamMaxLength. parts: each attachment by itself, and in pieces if it is still too long. beginning: only its beginning.")
	ChecksVirus = choiceSetting("checks.virus", "reject", []string{"reject", "quarantine"},
		"What becomes of a message with a virus. quarantine keeps it for 30 days; see \"quorumail quarantine\".")
	ChecksRelease = choiceSetting("checks.release", "administrator", []string{"administrator", "recipient"},
		"Who releases mail from the quarantine. administrator: users can ask for it on the mail page. recipient: they release their own, unless its reason names a virus.")
	ChecksAttachments = newSetting("checks.attachments", "endings", nil, "",
		"Endings of files that nobody here wants from strangers, also within archives: their mail is treated as one with a virus. "+
			"The word programs stands for those of programs, scripts, installers and disk images. With exe among them, programs are known under other names, too. Empty: all are welcome.",
		parseEndings, func([]string) error { return nil }, func(list []string) string { return strings.Join(list, ", ") })
	ChecksMacros = boolSetting("checks.macros", false,
		"Whether documents with macros are unwanted as well.")
	ChecksForged = choiceSetting("checks.forged", "junk", []string{"reject", "junk", "mark", "off"},
		"What becomes of mail from strangers whose sender's domain says that it is not from there (DMARC), and asks to refuse it. mark only writes into the message what was found; off asks the DNS nothing.")
)

// checksSettings are all of them.
func checksSettings() []Setting {
	return []Setting{ChecksClamd.Setting, ChecksClamdLarge.Setting, ChecksRspamd.Setting, ChecksSpamd.Setting, ChecksMilters.Setting, ChecksAbsence.Setting, ChecksTime.Setting, ChecksVirus.Setting,
		ChecksRelease.Setting, ChecksAttachments.Setting, ChecksMacros.Setting, ChecksForged.Setting}
}

// programEndings are programs, scripts, installers, and the images of disks by which they are sent.
var programEndings = strings.Fields("ade adp apk appx appxbundle bat cab chm cmd com cpl dll exe hta ins iso isp jar js jse lnk mde msc msi msix msp mst nsh pif ps1 reg scr sct shb sys vb vbe vbs vhd vhdx wsc wsf wsh xll")

func parseEndings(s string) (list []string, err error) {
	for _, one := range List(strings.ReplaceAll(strings.ToLower(s), "programs", strings.Join(programEndings, ","))) {
		one = strings.TrimLeft(one, "*.")
		if one == "" || strings.ContainsAny(one, "./\\*?") {
			return nil, fmt.Errorf("%q has something that is no ending of a file's name: write endings such as exe, js", s)
		}
		if !slices.Contains(list, one) {
			list = append(list, one)
		}
	}
	return list, nil
}

// choiceSetting is one of some words.
func choiceSetting(name, value string, words []string, doc string) SettingOf[string] {
	parse := func(s string) (string, error) {
		if s = strings.ToLower(s); !slices.Contains(words, s) {
			return "", fmt.Errorf("%q is none of %s", s, strings.Join(words, ", "))
		}
		return s, nil
	}
	return newSetting(name, "choice", value, strings.Join(words, ", "), doc, parse, func(string) error { return nil }, func(s string) string { return s })
}
