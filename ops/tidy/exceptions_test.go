package tidy

// exceptions explains each finding that is right all the same. A path that ends in a slash is a folder with all below it. Text is a part of
// the finding's; "" is any.
var exceptions = []struct{ rule, path, text, reason string }{
	{"init", "ops/config/zone.go", "side effects", "Go has no other way to embed the time zones, and every node must know that of the site"},
	{"init", "protocol/calendar/zone.go", "side effects", "Go has no other way to embed the time zones, and events can be in any of them"},
	{"imports", "store/blob/", "store/kv", "the index of bodies is a local Pebble store, and kv is what opens one"},
	{"imports", "store/state/", "store/durable", "a restored checkpoint is put in place by a CURRENT file, which must be durable"},
	{"pipeline", "protocol/smtp/smtpd/envelope.go", "Origin", "the sources that smtpd runs"},
	{"pipeline", "ops/moving/fetching/deliver.go", "Origin", "the source Fetch"},
	{"pipeline", "queue/lists/distribute.go", "Origin", "the source List"},
	{"pipeline", "queue/rewrite.go", "Origin", "a queued message that the filters have changed"},
	{"pipeline", "ops/merge/", "Origin", "merged mail has passed the pipeline at the old site"},
	{"pipeline", "ops/internal/calendars/imip/queued.go", "QueueEntry", "these entries are only displayed"},
	{"composer", "jepsen/", "", "the fault harness shares no code with the server"},
	{"composer", "ops/bench/", "", "the load generator imitates other programs' mail"},
	{"composer", "ops/drill/probe.go", "Subject", "this format reads a probe"},
	{"composer", "protocol/mime/unwraptnef.go", "", "IMAP clients have cached these bytes, so they must not change"},
	{"composer", "ops/moving/folders/readpst.go", "", "a repeated import recognises a message by its bytes, so they must not change"},
	{"durable", "jepsen/", "", "a file system renames when it is told to, and the tool keeps nothing that must outlast a loss of power"},
	{"durable", "internal/cmd/compat/release.go", "", "it completes an entry of a development cache, which can be deleted at any time"},
	{"context", "store/state/", "", "Apply cannot be cancelled: half a batch is no state"},
	{"context", "ops/moving/folders/tree.go", "", "Open is an exported function without a context; OpenContext takes one"},
	{"context", "ops/node/lastalert.go", "", "a fatal error is reported by a callback without a context, and the last alert must outlive the node's"},
	{"context", "ops/node/listen/backlog.go", "", "it stands in for net.Listen, which takes no context"},
}
