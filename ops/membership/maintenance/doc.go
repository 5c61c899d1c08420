// Package maintenance carries out planned work on the members of a cluster: a drain, an upgrade, a replacement, a role change.
//
// Data flow: an administrator's wish is checked against what each member says of itself just then, and written into the plan, one record of the
// replicated state that changes only if nobody changed it meanwhile. That is all that is durable, and all that the administrator's command does:
// afterwards it only watches. Each node reads the plan, and serves or rests as it says (Duty); each takes the next step of every replacement, all
// steps being harmless when taken twice. A store node that becomes a witness takes those steps itself. Who votes is changed by package membership alone, which keeps every message on a majority.
//
// Goroutines: Service.Run and Duty.Run, which end with their contexts.
package maintenance
