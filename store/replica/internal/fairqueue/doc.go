// Package fairqueue admits work up to a budget of cost, and shares the budget fairly between keys.
//
// Requests are ordered by weighted fair queuing (Demers, Keshav and Shenker, 1989): by the virtual
// time at which each would end if all keys were served at an equal rate. A key with many requests
// gets no more than a key with one, and a cheap request overtakes expensive ones without starving
// them.
//
// There are no goroutines, and nothing is stored.
package fairqueue
