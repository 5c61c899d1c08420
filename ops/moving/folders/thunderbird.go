package folders

import (
	"slices"
	"strings"
)

// isThunderbirdAccount reports whether a directory holds the top-level folders of an account.
func isThunderbirdAccount(dir *entry, files listing) bool {
	return !strings.HasSuffix(dir.name, ".sbd") && slices.ContainsFunc(files, func(e *entry) bool {
		return strings.HasSuffix(e.name, ".msf") || e.name == "popstate.dat" || e.name == "msgFilterRules.dat"
	})
}

func isThunderbirdProfile(files listing) bool {
	return files.find("prefs.js") != nil && (files.find("Mail") != nil || files.find("ImapMail") != nil)
}

// isIndexWithoutMail reports whether a file is the index of a folder that was never downloaded.
func isIndexWithoutMail(e *entry, siblings listing) bool {
	name, isIndex := strings.CutSuffix(e.name, ".msf")
	return isIndex && siblings.find(name) == nil && siblings.find(name+".sbd") == nil
}
