// Package health says how a site is.
//
// Data flow: [Facts] ─► [Judge] ─► a [Report]: one sentence, and a [Finding] for each thing that somebody should act on. The first screen of the
// administrators' pages, "quorumail status", "quorumail doctor", letters and the webhook all show that report. Package survey gathers the facts.
//
// A finding comes about in one of two ways. What takes the whole cluster to see is a field of [Facts] or [Vitals] with a rule in [Judge]. What a part
// of one node knows by itself is worded by a function in parts.go, and travels ready-made in [Examination]. Every code has a row in docs/troubleshooting.md.
//
// Goroutines: none. Nothing here reads a clock, a disk or the network.
package health
