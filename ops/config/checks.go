package config

import (
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/queue/filter"
	"github.com/quorumail/quorumail/queue/filter/clamd"
	"github.com/quorumail/quorumail/queue/filter/milter"
	"github.com/quorumail/quorumail/queue/filter/rspamd"
	"github.com/quorumail/quorumail/queue/filter/spamd"
)

// everyNode ends the description of each scanner's address.
const everyNode = " Each node connects directly, so 127.0.0.1 is the scanner on that node. Further comma-separated addresses are fallbacks. " +
	"An address with its own name (\"second=ADDRESS\") is an additional scanner. Empty disables the scanner."

// The settings of what checks mail.
var (
	ChecksClamd = checkerSetting("checks.clamd", "clamd", clamd.Port,
		"Address of the ClamAV virus scanner (clamd): \"127.0.0.1:3310\" or a socket path."+everyNode)
	ChecksRspamd = checkerSetting("checks.rspamd", "rspamd", rspamd.WorkerPort,
		"Address of Rspamd's normal worker: \"127.0.0.1:11333\"."+everyNode)
	ChecksSpamd = checkerSetting("checks.spamd", "spamd", spamd.Port,
		"Address of SpamAssassin's spamd: \"127.0.0.1:783\"."+everyNode)
	ChecksMilters = checkerSetting("checks.milters", "", milter.Port,
		"Milters, as NAME=ADDRESS: \"opendkim=127.0.0.1:8891, other=/run/other.sock\". Addresses with the same name belong to one milter, and the first that responds is used.")
	ChecksAbsence = perCheckerSetting(choiceSetting("checks.absence", string(filter.PutOff), []string{string(filter.PutOff), string(filter.LetThrough), string(filter.Keep)},
		"What to do with mail when a scanner is unavailable. defer: reply with a temporary error, and keep already accepted mail in the queue. "+
			"fail-open: deliver it with a header field that names the skipped scanner. hold: hold it for an administrator. "+
			"Per-scanner overrides follow the default: \"defer, rspamd=fail-open\"."),
		"rspamd=let-through, spamd=let-through")
	ChecksTime = perCheckerSetting(durationSetting("checks.time", time.Minute, time.Second, 10*time.Minute,
		"How long a scanner may take per message and address before it counts as unavailable. Per-scanner overrides follow the default. "+
			"An SMTP client waits at most 10 seconds; after that, the message is accepted and scanned before delivery."),
		"rspamd=20s, spamd=30s")
	ChecksClamdLarge = choiceSetting("checks.clamd_large", string(clamd.Parts), []string{string(clamd.Parts), string(clamd.Beginning)},
		"How to scan a message that exceeds clamd's StreamMaxLength. split: scan each attachment separately, in pieces if necessary. "+
			"truncate: scan only the beginning of the message.")
	ChecksVirus = choiceSetting("checks.virus", "reject", []string{"reject", "quarantine"},
		"What to do with a message that contains a virus. Quarantined messages are kept for 30 days; see \"quorumail quarantine\".")
	ChecksRelease = choiceSetting("checks.release", "administrator", []string{"administrator", "recipient"},
		"Who may release quarantined mail. administrator: users can only request a release in webmail. recipient: users can release their own mail, unless it contains a virus.")
	ChecksAttachments = newSetting("checks.attachments", "endings", nil, noRange,
		"File extensions to block in mail from external senders, including inside archives. Such mail is treated like a virus. "+
			"The word \"executables\" stands for programs, scripts, installers and disk images. If exe is listed, renamed executables are detected too. "+
			"Empty allows all attachments.",
		parseEndings, func([]string) error { return nil }, func(list []string) string { return strings.Join(list, ", ") })
	ChecksMacros = boolSetting("checks.macros", false,
		"Whether to block documents that contain macros, in the same way as filtering.blocked_extensions.")
	ChecksForged = choiceSetting("checks.forged", "junk", []string{"reject", "junk", "mark", "off"},
		"What to do with external mail that fails DMARC when the sender's domain asks for rejection. mark only records the results in a header field. off skips the DNS lookups.")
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
			return nil, i18n.Errorf(nil, "config.bad-extension", "%q contains an invalid file extension: give extensions such as exe, js", s)
		}
		if !slices.Contains(list, one) {
			list = append(list, one)
		}
	}
	return list, nil
}

// choiceSetting is a setting whose value is one of words.
func choiceSetting(name, value string, words []string, doc string) SettingOf[string] {
	choices := strings.Join(words, ", ")
	parse := func(s string) (string, error) {
		if s = strings.ToLower(s); !slices.Contains(words, s) {
			return "", i18n.Errorf(nil, "config.bad-choice", "%q is not one of %s", s, Setting{Name: name}.StandardValue(choices))
		}
		return s, nil
	}
	return newSetting(name, "choice", value, i18n.Literal(choices), doc, parse, func(string) error { return nil }, func(s string) string { return s })
}
