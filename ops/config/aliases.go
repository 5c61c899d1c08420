package config

import (
	"cmp"
	"strings"

	"github.com/quorumail/quorumail/internal/lazy"
)

// Some settings, values and keys have a standard spelling that was added after their first release.
// Users may write either spelling. Only the original one is stored, replicated and written to
// files, because older versions know no other.

// spellings maps original spellings to standard ones.
type spellings map[string]string

var settingAliases = spellings{
	"auth.free_failures":         "auth.failures_before_delay",
	"auth.remember_logins":       "auth.cache_ttl",
	"checks.absence":             "filtering.on_failure",
	"checks.attachments":         "filtering.blocked_extensions",
	"checks.clamd":               "filtering.clamd",
	"checks.clamd_large":         "filtering.clamd_oversize",
	"checks.forged":              "filtering.dmarc_action",
	"checks.forwarders":          "filtering.trusted_arc_sealers",
	"checks.macros":              "filtering.block_macros",
	"checks.milters":             "filtering.milters",
	"checks.release":             "filtering.quarantine_release",
	"checks.rspamd":              "filtering.rspamd",
	"checks.spamd":               "filtering.spamd",
	"checks.time":                "filtering.timeout",
	"checks.virus":               "filtering.virus_action",
	"cluster.drain_notice":       "cluster.drain_delay",
	"delivery.plus_separator":    "delivery.recipient_delimiter",
	"frontends.refuse_networks":  "frontends.blocked_networks",
	"imap.idle_time":             "imap.idle_timeout",
	"imap.write_time":            "imap.write_timeout",
	"mta_sts.more_mx":            "mta_sts.extra_mx",
	"notice.languages":           "notifications.languages",
	"notice.languages_elsewhere": "notifications.external_languages",
	"queue.answer_wait":          "queue.shutdown_timeout",
	"queue.retry_steps":          "queue.retry_intervals",
	"smtp.max_unrecognised":      "smtp.max_unknown_commands",
	"spam.put_off_score":         "spam.greylist_score",
	"spam.refuse_score":          "spam.reject_score",
	"spam.teach_spamd":           "spam.train_spamd",
}

// valueAliases are the words within the values of a setting, by its original name.
var valueAliases = map[string]spellings{
	"checks.absence":     {"put-off": "defer", "let-through": "fail-open"},
	"checks.attachments": {"programs": "executables"},
	"checks.clamd_large": {"parts": "split", "beginning": "truncate"},
}

// keyAliases are keys of node.toml. Both spellings are in the same table.
var keyAliases = spellings{
	"dns.validating":       "dns.dnssec_servers",
	"limits.dns_answers":   "limits.dns_response_rate",
	"listeners.proxy_from": "listeners.trusted_proxies",
}

// typeAliases are values of Setting.Type.
var typeAliases = spellings{
	"choice for each checker":   "choice per scanner",
	"duration for each checker": "duration per scanner",
	"endings":                   "file extensions",
	"names":                     "host names",
	"steps":                     "durations",
}

func (s spellings) standard(word string) string { return cmp.Or(s[word], word) }

func (s spellings) original(word string) string {
	for original, standard := range s {
		if standard == word {
			return original
		}
	}
	return word
}

// valueWord matches one word of a value. It includes the "=" after a scanner's name, so that a
// name is never mistaken for a value.
var valueWord = lazy.Regexp(`[^\s,=]+=?`)

// StoredSpelling returns the name and value of a setting as every version understands them.
// It leaves unknown names and invalid values as they are.
func StoredSpelling(name, value string) (storedName, storedValue string) {
	name = settingAliases.original(name)
	if aliases := valueAliases[name]; aliases != nil {
		value = valueWord().ReplaceAllStringFunc(strings.ToLower(value), aliases.original)
	}
	return name, value
}

// StandardValue returns a stored value of the setting in its standard spelling.
func (s Setting) StandardValue(stored string) string {
	return valueWord().ReplaceAllStringFunc(stored, valueAliases[s.Name].standard)
}

// StandardType returns the standard term for Type.
func (s Setting) StandardType() string { return typeAliases.standard(s.Type) }
