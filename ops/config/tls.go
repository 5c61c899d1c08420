package config

import (
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/smtp"
)

// The settings of the certificate by ACME, and of the site's own MTA-STS policy.
var (
	TLSACMESkip = hostsSetting("tls.acme_skip",
		"Comma-separated names to omit from the ACME certificate, such as internal names or names that point to other servers.")
	MTASTSMode = choiceSetting("mta_sts.mode", "testing", []string{"off", "none", "testing", "enforce"},
		"Mode of your own MTA-STS policy (RFC 8461), which tells senders what to do when TLS to a node fails. testing: deliver and report. "+
			"enforce: do not deliver. none: withdraw the policy. off: serve no policy.")
	MTASTSMaxAge = durationSetting("mta_sts.max_age", 7*day, time.Hour, 365*day,
		"How long senders may cache the policy in enforce mode. In other modes, the maximum is one day.")
	MTASTSMoreMX = newSetting("mta_sts.more_mx", "names", nil, noRange,
		"Comma-separated MX hosts that the policy allows in addition to the nodes: a gateway, a future node, or a pattern such as \"*.mx.example.org\".",
		parseMXPatterns, atMost[string](100), commas)
)

func tlsSettings() []Setting {
	return []Setting{TLSACMESkip.Setting, MTASTSMode.Setting, MTASTSMaxAge.Setting, MTASTSMoreMX.Setting}
}

// parseMXPatterns gives them as a policy has them: in ASCII, and with a star only for the first label (RFC 8461 §4.1).
func parseMXPatterns(s string) (list []string, err error) {
	for _, one := range List(s) {
		rest, wild := strings.CutPrefix(strings.TrimSuffix(one, "."), "*.")
		name, err := smtp.ParseDomain(rest)
		if err == nil {
			name, err = smtp.ASCIIDomain(name)
		}
		if err != nil || strings.HasPrefix(name, "[") || !strings.Contains(name, ".") {
			return nil, i18n.Errorf(nil, "config.bad-mx", "%q is not a valid MX host: use a form such as \"mx.example.org\" or \"*.mx.example.org\"", one)
		}
		if wild {
			name = "*." + name
		}
		if !slices.Contains(list, name) {
			list = append(list, name)
		}
	}
	return list, nil
}
