package health

import (
	"strings"
	"testing"
)

func TestUpgradeFromFormat8SaysWhatItSwitchesOn(t *testing.T) {
	if len(WaitingFeatures(8)) == 0 {
		t.Error("no feature is named")
	}
}

func TestUpgradeThatStopsMailToOtherSitesIsCritical(t *testing.T) {
	for version, want := range map[uint32]Severity{1: Critical, 2: Warning} {
		found := Facts{Versions: Versions{Cluster: version, All: 8, Some: 8}}.unfinishedUpgrade()
		if len(found) != 1 || found[0].Severity != want || strings.Contains(found[0].Problem.EN, "outbound mail") != (want == Critical) {
			t.Errorf("version %d: %+v", version, found)
		}
	}
}
