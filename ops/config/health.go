package config

import (
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/lazy"
)

// The settings of findings, alerts and the weekly report.
var (
	HealthAlertAfter = durationSetting("health.alert_after", 2*time.Minute, time.Second, day,
		"How long a problem must last before an alert is sent by mail and webhook. It is reported as resolved after it has been absent for three times as long.")
	HealthBackupAge = durationSetting("health.backup_age", 2*day, 0, 365*day,
		"Warn when the last backup is older than this. 0 disables backup monitoring.")
	HealthQueueDelayed = intSetting("health.queue_delayed", 50, 1, 10_000,
		"Warn when mail for at least this many recipients is delayed.")
	HealthRecoveryPoint = durationSetting("health.recovery_point", 5*time.Minute, 0, 30*day,
		"Warn when the recovery point of an off-site replica is older than this. 0 disables the warning.")
	HealthWitnessOutage = durationSetting("health.witness_outage", 3*day, 0, 365*day,
		"Warn when the disk of a witness would last for less than this with one store node down. 0 disables the warning.")
	HealthIgnore = newSetting("health.ignore", "findings", nil, noRange,
		"Findings to suppress, by topic, code, or code and subject: \"setup, dns.ptr, dns.mx:example.org\". Critical findings cannot be suppressed.",
		func(s string) ([]string, error) { return List(s), nil }, checkFindings, commas)
	HealthMailTo = newSetting("health.mail_to", "mail addresses", nil, noRange,
		"Addresses that receive alerts, in addition to the site administrators. Include one external address.", parseAccounts, checkReaders, commas)
	HealthReportTo = newSetting("health.report_to", "mail addresses", nil, noRange,
		"Addresses that receive the weekly report, in addition to those that receive alerts.", parseAccounts, checkReaders, commas)
	HealthWeeklyReport = boolSetting("health.weekly_report", true, "Whether to send the weekly report on Mondays at 07:00 in site.time_zone.")
)

func healthSettings() []Setting {
	return []Setting{HealthAlertAfter.Setting, HealthBackupAge.Setting, HealthQueueDelayed.Setting, HealthRecoveryPoint.Setting, HealthWitnessOutage.Setting,
		HealthIgnore.Setting, HealthMailTo.Setting,
		HealthReportTo.Setting, HealthWeeklyReport.Setting}
}

func commas(list []string) string { return strings.Join(list, ", ") }

var checkReaders = atMost[string](20)

var findingName = lazy.Regexp(`^[a-z-]+(\.[a-z-]+(:.+)?)?$`)

func checkFindings(list []string) error {
	for _, name := range list {
		if !findingName().MatchString(name) {
			return i18n.Errorf(nil, "config.bad-finding", "%q is not a finding code: use a code that \"quorumail doctor\" shows, such as dns.ptr", name)
		}
	}
	return nil
}
