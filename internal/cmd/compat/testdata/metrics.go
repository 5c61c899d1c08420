package metrics

import (
	"fmt"
	"os"

	"github.com/prometheus/client_golang/prometheus"
)

// probeRegister registers a collector and appends its descriptors to $COMPAT_METRICS. A scrape would
// not show the metrics that have no sample yet.
func probeRegister(registry *prometheus.Registry, c prometheus.Collector) error {
	file, err := os.OpenFile(os.Getenv("COMPAT_METRICS"), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	defer file.Close()
	descriptors := make(chan *prometheus.Desc)
	go func() {
		c.Describe(descriptors)
		close(descriptors)
	}()
	for d := range descriptors {
		fmt.Fprintln(file, d)
	}
	return registry.Register(c)
}
