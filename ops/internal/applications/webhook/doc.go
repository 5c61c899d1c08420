// Package webhook posts mail events to applications, signed as the Standard Webhooks specification
// describes.
//
// # Data flow
//
//	a command delivers, defers or bounces mail ─► Apply adds events to the backlogs (store/state)
//	the leader reads a batch of due events (worker.go) ─► one signed POST for each (endpoint.go)
//	  ─► one command removes the sent events and reschedules the others (retry.go)
//
// An event is durable together with what it reports, and leaves the backlog only after the endpoint's
// answer. If the leader fails in between, the next leader repeats that batch with the same ids.
//
// methods.go and settings.go implement the admin API. monitor.go derives health findings and metrics
// from the replicated counters, so all nodes report the same.
//
// # Goroutines
//
// On the leader, Run starts one worker for each webhook, and a worker makes up to parallelRequests
// requests at a time. All end before Run returns.
package webhook
