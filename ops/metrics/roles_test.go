package metrics

import (
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/health"
)

func TestMetricsOfRoles(t *testing.T) {
	s := admin.Status{Role: "witness", Witness: &health.Witness{OutageSeconds: 7200}, SingleCopy: 12, Members: []admin.Member{
		{Name: "r1", Role: "replica", RecoveryPointSeconds: new(2.5)}, {Name: "r1", Role: "replica"}, {Name: "r2", Role: "replica"}, {Name: "n1", Role: "store"}}}
	address := serve(t, Config{Ready: func() error { return nil }, Collectors: []prometheus.Collector{Status(func() (admin.Status, error) { return s, nil })}})
	_, body := get(t, "http://"+address+"/metrics")
	for _, want := range []string{`role{role="witness"} 1`, `replica_recovery_point_seconds{replica="r1"} 2.5`, `replica_complete{replica="r1"} 1`,
		`replica_complete{replica="r2"} 0`, "witness_outage_seconds 7200", "single_copy_messages 12"} {
		if !strings.Contains(body, "quorumail_"+want+"\n") {
			t.Errorf("the metrics lack %s", want)
		}
	}
	if strings.Contains(body, `seconds{replica="r2"}`) || strings.Contains(body, `replica="n1"`) {
		t.Errorf("a node without a recovery point has one:\n%s", body)
	}
}
