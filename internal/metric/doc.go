// Package metric groups the Prometheus metrics of a component into one collector, so that a metric
// is exported as soon as it is created.
package metric
