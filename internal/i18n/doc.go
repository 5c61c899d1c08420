// Package i18n translates the text that administrators and users read.
//
// A Message has a stable code and arguments. Its English text stands at the call site, so that a
// search for the text finds the code that says it. Rewording the English does not affect the
// translations:
//
//	i18n.New("quota.full", "The mailbox of %s is full.", address).In(language)
//	i18n.Errorf(store.ErrNotFound, "account.not-found", "account %s does not exist", address)
//
// A code is "topic.name" in lower case. Code and format must be string literals, and a code always
// has the same format. Arguments are formatted by their verbs; an argument that is a Message, or an
// error, is translated too. Never rename a code or reorder its arguments: the admin API returns
// both, and clients may rely on them.
//
// # Catalogues
//
// locales/LANGUAGE/TOPIC.json maps codes to translations, in which {1} is the first argument, {2}
// the second, and so on. A missing translation falls back to English. The folders webmail and
// adminui below a language hold the labels of the web UI, whose build also reads these catalogues.
// To add a language, copy locales/vi and translate it.
//
// # Stored text
//
// Queue reasons, traces and similar data are stored as plain English. Create such text with Stored;
// Recognize later turns it back into a Message. For that, stored/TOPIC.json lists every English
// format that a code has had, newest first. Entries are never removed, because stored data
// outlives a release. A format may also be listed for text that another package, the kernel or an
// older node produces.
//
// # Checks
//
// The tests of this package read all calls in the source tree. They fail on a code without a
// translation, a translation without a call, and a placeholder without an argument.
// "go test ./internal/i18n -update" adds the current formats of Stored calls to stored/.
//
// Goroutines: none. Catalogues are embedded and parsed on first use.
package i18n
