package health

import "github.com/quorumail/quorumail/internal/i18n"

// AlertsLocalOnly is the finding of a site whose alerts go only to its own mailboxes.
func AlertsLocalOnly() Finding {
	return NewFinding(Advice, "alerts.local-only", "",
		i18n.New("health.alerts-local-only", "nobody can be told of an outage: all alert recipients have their mailboxes on this cluster, and there is no webhook"),
		i18n.New("health.alerts-local-only-remedy", "add an external address with `quorumail set health.mail_to ADDRESS`, or run `quorumail alert webhook`"))
}

// StoppedOnFullDisk is the last finding of a node that exits because it cannot write.
func StoppedOnFullDisk(name, dataDir string) Finding {
	return NewFinding(Critical, "disk.full", name,
		i18n.New("health.stopped-disk-full", "%s has stopped because the disk of %s is completely full", name, dataDir),
		i18n.New("health.stopped-disk-full-remedy", "enlarge the disk or delete other files on it, but nothing in the data directory; then start the node and run `quorumail status`"))
}
